import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { sha256Hex } from "../../protocol/checkpoint/manifest.ts";
import { encodeGenesis } from "../../protocol/ledger/genesis.ts";
import { startBucket } from "./testing/fake-bucket.ts";
import { archiveCheckpoint } from "./testing/recorded-checkpoint.ts";

const main = join(import.meta.dirname, "main.ts");
const chainId = "ab".repeat(32);

function makeFolder(): string {
  const folder = temporaryFolder();
  return folder;
}

/** Runs the program in this folder, with a configuration there. */
async function run(cwd: string, config: object, ...args: readonly string[]) {
  writeFileSync(join(cwd, "config.json"), JSON.stringify({ chainId, scratch: "scratch", ...config }));
  const program = spawn(process.execPath, [main, ...args, "--config", "config.json"], {
    cwd,
    stdio: ["ignore", "pipe", "pipe"],
  });
  const ended = once(program, "close");
  const [stdout, stderr] = await Promise.all([text(program.stdout), text(program.stderr)]);
  const [code] = await ended;
  return { code, stdout, stderr };
}

test("finds a checkpoint in the store without its cluster, with all that `swarm found --from` needs", async () => {
  const folder = makeFolder();
  const { chain } = await archiveCheckpoint(join(folder, "store"), join(folder, "scratch"));
  const genesis = encodeGenesis(chain.genesis);
  const config = { chainId: sha256Hex(genesis), destination: { directory: "store" } };
  expect(JSON.parse((await run(folder, config, "list")).stdout)).toMatchObject({
    chainId: config.chainId,
    height: expect.any(Number),
    stateRoot: expect.stringMatching(/^[0-9a-f]{64}$/),
  });
});

test("verifying without naming a checkpoint reports an error", async () => {
  const args = ["verify"];
  expect(await run(makeFolder(), { destination: { directory: "store" } }, ...args)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("names no manifest"),
  });
});

test("exits with an error message when a configured file is missing", async () => {
  const directory = { destination: { directory: "store" } };
  const tls = { cert: "tls.crt", key: "tls.key", ca: "ca.crt" };
  for (const [config, file] of [
    [{ destination: { s3: { bucket: "bucket", credentials: "keys" } } }, "keys/accessKeyId"],
    [{ ...directory, validators: [{ identity: "seat-0", url: "https://seat-0" }], tls }, "tls.crt"],
  ] as const) {
    expect(await run(makeFolder(), config, "list")).toMatchObject({ code: 2, stderr: expect.stringContaining(file) });
  }
});

test("exits on SIGTERM while the store is unresponsive, and reports it", async () => {
  const asked = Promise.withResolvers<void>();
  const { endpoint } = await startBucket({
    intercept() {
      asked.resolve();
      return new Promise(() => {});
    },
  });
  const folder = makeFolder();
  for (const name of ["accessKeyId", "secretAccessKey"]) writeFileSync(join(folder, name), "key");
  const s3 = { bucket: "bucket", endpoint, region: "us-east-1", credentials: folder };
  const config = join(folder, "config.json");
  writeFileSync(config, JSON.stringify({ chainId, destination: { s3 }, scratch: folder, timeout: 3_600_000 }));

  const program = spawn(process.execPath, [main, "list", "--config", config], { stdio: ["ignore", "ignore", "pipe"] });
  const stderr = text(program.stderr);
  await asked.promise;
  program.kill("SIGTERM");
  expect(await once(program, "close")).toEqual([1, null]);
  expect(await stderr).toContain("it did not answer until this was ended");
});
