/** `node e2e/chaos/write-schemas.ts`: updates chaos/schemas.json from the Chaos Mesh CRDs. Needs Go. */
import { checkSchemas } from "./schemas.ts";

process.exitCode = checkSchemas(true) ? 0 : 1;
