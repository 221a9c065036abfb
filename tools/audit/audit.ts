import { auditGoModule } from "./go.ts";
import { auditPackages } from "./npm.ts";
import type { Audit } from "./result.ts";

/** Our own Go programs. The other modules only pin third-party programs for tests, and nothing of them is shipped. */
const goModules = ["netting/prover", "testkit/verifier"];

/** Checks the dependencies of the repository at `root` for known vulnerabilities. */
export async function auditDependencies(root: string): Promise<readonly Audit[]> {
  const audits = [await auditPackages(root)];
  for (const folder of goModules) audits.push(await auditGoModule(root, folder));
  return audits;
}
