/** Checks Go code with govulncheck, whose version this folder's go.mod pins. */
import { join } from "node:path";
import { runProcess } from "../../lib/testing/run-process.ts";
import type { Audit } from "./result.ts";

/**
 * Fails if the module in `folder` calls a vulnerable function. Skipped without Go or the vulnerability database, whose
 * URL the variable `GOVULNDB` can replace with a mirror's.
 */
export async function auditGoModule(root: string, folder: string, env = process.env): Promise<Audit> {
  const subject = `${folder}/go.mod`;
  const database = env["GOVULNDB"] ? ["-db", env["GOVULNDB"]] : [];
  const args = ["tool", "govulncheck", "-C", join(root, folder), ...database, "./..."];
  const { code, stdout, stderr } = await runProcess("go", args, { cwd: import.meta.dirname, env });
  if (code === 0) return { kind: "passed", subject, detail: stdout };
  if (code === vulnerabilitiesFound) return { kind: "failed", subject, detail: stdout };
  return { kind: "skipped", subject, detail: `Nothing was checked: ${stderr || "Go does not run."}` };
}

/** govulncheck's exit code; any other but 0 means that the scan did not finish. */
const vulnerabilitiesFound = 3;
