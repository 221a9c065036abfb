/** Early exits of `npm start`. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, test } from "vitest";
import { runProcess } from "../lib/testing/run-process.ts";
import { temporaryFolder } from "../lib/testing/temporary-folder.ts";
import { reservePorts } from "../testkit/swarm/ports.ts";

const program = join(import.meta.dirname, "start.ts");
const environment = (directory: string) => ({ PATH: process.env["PATH"] ?? "", SWARM_DIR: directory });

test("an unwritable directory gives an error message, not a crash", async () => {
  const { code, stderr } = await runProcess(process.execPath, [program], { env: environment("/dev/null/swarm") });
  expect([code, stderr]).toEqual([1, expect.stringMatching(/^\nThe operator did not start\. ENOTDIR: [^\n]*\n$/)]);
});

test("the demo refuses a swarm that cannot lose a region", async () => {
  const args = [program, "--demo", "--file", join(import.meta.dirname, "../manifests/trial.yaml")];
  const { code, stderr } = await runProcess(process.execPath, args, { env: environment("/dev/null/swarm") });
  expect([code, stderr]).toEqual([2, expect.stringMatching(/^--demo needs a region /)]);
});

test("a directory of another format is refused and left untouched", async () => {
  const directory = temporaryFolder();
  mkdirSync(join(directory, "api"));
  const { code, stderr } = await runProcess(process.execPath, [program], { env: environment(directory) });
  expect([code, stderr]).toEqual([1, expect.stringContaining(`${directory} has data of an unnumbered format`)]);
  expect(readdirSync(directory, { recursive: true })).toEqual(["api"]);
});

test("Ctrl-C during startup is not reported as a manifest error", async () => {
  const directory = temporaryFolder();
  const { base } = await reservePorts();
  const child = spawn(process.execPath, [program, "--port-base", String(base)], {
    env: environment(directory),
    stdio: ["ignore", "pipe", "pipe"],
  });
  const stderr = text(child.stderr);
  await once(child.stdout, "data");
  child.stdout.resume();
  child.kill("SIGINT");
  const [code] = await once(child, "exit");
  expect([code, await stderr]).toEqual([0, ""]);
});
