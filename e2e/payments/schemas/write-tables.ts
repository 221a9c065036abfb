/** `node e2e/payments/schemas/write-tables.ts`: generates the gateway's tables from the official schemas. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { renderTables, tablesFile } from "./table-generator.ts";

writeFileSync(join(import.meta.dirname, "../../..", tablesFile), renderTables());
