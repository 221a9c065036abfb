import { join } from "node:path";
import { startStopwatch } from "../../../lib/testing/cpu-speed-clock.ts";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { recordBound } from "../../../testkit/bounds.ts";

const program = join(import.meta.dirname, "../../../cli/main.ts");

/** Returns the line with the verdict and how long it took. Throws if the program reports something else. */
export async function expectVerdict(folders: readonly string[], genesis: string, verdict: string): Promise<string> {
  const watch = startStopwatch();
  const args = [program, "audit", "verify", ...folders, "--genesis", genesis];
  const { code, stdout, stderr } = await runProcess(process.execPath, args);
  const { ms, scaledMs } = watch();
  const verdictLine = stdout.split("\n").find((line) => line.includes(verdict));
  if (verdictLine === undefined || (code === 0) !== (verdict === "INTACT"))
    throw new Error(`${code}: ${stdout}${stderr}`);
  recordBound("retention/audit-verify", scaledMs);
  return `${(ms / 1_000).toFixed(1)} s: ${verdictLine.replaceAll(/validator-swarm\/\w+\//g, "")}`;
}
