/** Builds the prover with Go. The result is static and reproducible. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";

export const proverSources = join(import.meta.dirname, "prover");

/** Writes the executable to an absolute path. Rejects without Go. The first build takes about a minute. */
export async function buildProver(program: string, sources = proverSources): Promise<void> {
  const args = ["build", "-trimpath", "-buildvcs=false", "-o", program, "."];
  await promisify(execFile)("go", args, { cwd: sources, env: { ...process.env, CGO_ENABLED: "0" } }).catch((error) => {
    throw error.code === "ENOENT" ? new Error("Building the netting prover needs Go 1.27 on the PATH.") : error;
  });
}
