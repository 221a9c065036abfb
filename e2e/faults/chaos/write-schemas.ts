/** `node e2e/faults/chaos/write-schemas.ts`: updates chaos/schemas.json from the Chaos Mesh CRDs. Needs Go. */
import { checkSchemas } from "./chaos-mesh-schema-generator.ts";

process.exitCode = checkSchemas(true) ? 0 : 1;
