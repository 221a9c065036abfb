/** Builds and runs the Go program in this folder. */
import { execFile, spawnSync } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";

/** Returns the program's path. Rejects when Go is missing or fails. */
export async function buildVerifier(directory: string): Promise<string> {
  const program = join(directory, "verifier");
  await promisify(execFile)("go", ["build", "-trimpath", "-buildvcs=false", "-o", program, "."], {
    cwd: import.meta.dirname,
    env: { ...process.env, CGO_ENABLED: "0", GOTOOLCHAIN: "local", GOFLAGS: "-mod=readonly" },
  });
  return program;
}

/** Returns a verdict for each proof. Throws if the program crashes, or its exit code contradicts them. */
export function runVerifier(program: string, args: readonly string[]): { payment?: object; refused?: string }[] {
  const { status, stdout, stderr } = spawnSync(program, args, { encoding: "utf8" });
  const verdicts = stdout.split("\n").flatMap((line) => (line === "" ? [] : JSON.parse(line)));
  if (status !== Number(verdicts.some(({ refused }) => refused))) throw new Error(`exit code ${status}: ${stderr}`);
  return verdicts;
}
