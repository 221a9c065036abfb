/** A user's shell, for the commands of the documentation. */
import { delimiter } from "node:path";
import { scaleInterval } from "../../../lib/testing/cpu-speed-clock.ts";
import { runProcess } from "../../../lib/testing/run-process.ts";

/** Time after which a run counts as hanging. */
const timeoutSeconds = scaleInterval(120_000) / 1_000;

export const env = withoutNpmEnv(process.env);

/** Runs the commands; throws the last lines of output when one fails. */
export async function runShell(commands: string, directory: string): Promise<void> {
  const shell = ["bash", "-euxo", "pipefail", "-c", `exec 2>&1\n${commands}`];
  // `timeout` also ends the processes that a hanging command started.
  const { code, stdout } = await runProcess("timeout", ["--kill-after=10", String(timeoutSeconds), ...shell], {
    cwd: directory,
    env,
  });
  if (code !== 0) throw new Error(`exit code ${code}:\n${stdout.split("\n").slice(-40).join("\n")}`);
}

/** A user's shell environment, without what npm adds for its scripts: the documentation must not rely on that. */
function withoutNpmEnv({ PATH = "", ...others }: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const kept = Object.entries(others).filter(([name]) => !/^(npm_|SWARM_DIR$|KUBECONFIG$|NODE$)/.test(name));
  const path = PATH.split(delimiter).filter((entry) => !entry.includes("node_modules"));
  return { ...Object.fromEntries(kept), PATH: path.join(delimiter) };
}
