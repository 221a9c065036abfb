/**
 * Runs the commands of the documentation in a clean copy of the repository: README.md's block as it is,
 * and a short run of every program that no other suite runs.
 */
import { delimiter, join } from "node:path";
import { beforeAll, onTestFinished, test } from "vitest";
import { scaleInterval } from "../../../lib/testing/cpu-speed-clock.ts";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { copySources } from "../../../testkit/docs/clean-checkout.ts";
import { runDocCommands } from "../../../testkit/docs/command-runner.ts";
import { startDevnetProcess } from "../../../testkit/docs/devnet-process.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { quickstartCommands, smokeCommands } from "./smoke-commands.ts";

/** Time after which a run counts as hanging. */
const timeoutSeconds = scaleInterval(120_000) / 1_000;

const env = withoutNpmEnv(process.env);
let directory: string;
beforeAll(() => {
  directory = copySources();
});

test("quickstart", quickstart);
for (const [name, commands] of Object.entries(smokeCommands)) test(name, () => runShell(commands));

async function quickstart(): Promise<void> {
  const ports = await reservePorts();
  onTestFinished(ports.release);
  const devnet = await startDevnetProcess(join(directory, ".swarm"), ports.base, directory);
  let code: number | null = null;
  try {
    await devnet.waitForLine(/the sample banks have stopped/);
    await runDocCommands("../README.md#settle-a-payment-in-five-minutes", { directory, env });
    await runShell(quickstartCommands);
  } finally {
    code = await devnet.stop();
  }
  if (code !== 0) throw new Error(`npm start ended with ${code}`);
}

/** Runs the commands; throws the last lines of output when one fails. */
async function runShell(commands: string): Promise<void> {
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
