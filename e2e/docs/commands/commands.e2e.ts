/**
 * Runs the commands of the documentation in a clean copy of the repository: README.md's block as it is,
 * and a short run of every program that no other suite runs.
 */
import { join } from "node:path";
import { beforeAll, onTestFinished, test } from "vitest";
import { copySources } from "../../../testkit/docs/clean-checkout.ts";
import { runDocCommands } from "../../../testkit/docs/command-runner.ts";
import { startDevnetProcess } from "../../../testkit/docs/devnet-process.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { env, runShell } from "./shell.ts";
import { quickstartCommands, smokeCommands } from "./smoke-commands.ts";

let directory: string;
beforeAll(() => {
  directory = copySources();
});

test("quickstart", quickstart);
for (const [name, commands] of Object.entries(smokeCommands)) test(name, () => runShell(commands, directory));

async function quickstart(): Promise<void> {
  const ports = await reservePorts();
  onTestFinished(ports.release);
  const devnet = await startDevnetProcess(join(directory, ".swarm"), ports.base, directory);
  let code: number | null = null;
  try {
    await devnet.waitForLine(/the sample banks have stopped/);
    await runDocCommands("../README.md#try-it", { directory, env });
    await runShell(quickstartCommands, directory);
  } finally {
    code = await devnet.stop();
  }
  if (code !== 0) throw new Error(`npm start ended with ${code}`);
}
