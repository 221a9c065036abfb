/** The guide to a bank's access and controls, on the swarm of `npm start`. */
import { delimiter, dirname } from "node:path";
import { onTestFinished, test } from "vitest";
import { runDocCommands } from "../../testkit/docs/command-runner.ts";
import { startDevnetProcess } from "../../testkit/docs/devnet-process.ts";
import { install } from "../../testkit/programs/programs.ts";
import { repository } from "../../testkit/programs/source.ts";
import { useLogDirectory } from "../../testkit/scenario.ts";
import { reservePorts } from "../../testkit/swarm/ports.ts";

const directory = useLogDirectory("policy-");

test("a bank grants, tightens, announces, cancels and revokes as its guide says", async () => {
  const PATH = [dirname(install("kubectl")), process.env["PATH"]].join(delimiter);
  const ports = await reservePorts();
  onTestFinished(ports.release);
  const devnet = await startDevnetProcess(directory, ports.base);
  onTestFinished(async () => void (await devnet.stop()));
  await devnet.waitForLine(/the sample banks have stopped/);
  const env = { ...process.env, PATH, SWARM_DIR: directory };
  await runDocCommands("operations/controls.md", {
    directory: repository,
    env,
    names: "operations/controls.md#set-up",
  });
});
