/** The nightly dependency audit. Exit code: 0 all passed, 1 something is vulnerable, 77 something was skipped. */
import { join } from "node:path";
import { auditDependencies } from "./audit.ts";
import { formatAudit } from "./result.ts";

const counts = { passed: 0, failed: 0, skipped: 0 };
for (const audit of await auditDependencies(join(import.meta.dirname, "../.."))) {
  console.log(formatAudit(audit));
  counts[audit.kind] += 1;
}
console.log(
  `${counts.passed} passed, ${counts.failed} failed${counts.skipped > 0 ? `, ${counts.skipped} skipped` : ""}`,
);
if (counts.failed > 0) process.exitCode = 1;
else if (counts.skipped > 0) process.exitCode = 77;
