import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { startProgram } from "../../lib/testing/program-process.ts";
import { runProcess } from "../../lib/testing/run-process.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { sha256Hex } from "../../protocol/checkpoint/manifest.ts";
import { encodeGenesis } from "../../protocol/ledger/state/genesis.ts";
import { testGenesis } from "../../protocol/ledger/testing/chain.ts";
import { membersNamed } from "../../protocol/ledger/testing/signed-chain.ts";
import { startBucket } from "../stores/testing/fake-bucket.ts";
import { archiveCheckpoint } from "./testing/recorded-checkpoint.ts";

const main = join(import.meta.dirname, "main.ts");
const chainId = "ab".repeat(32);

/** Runs the program in this folder, with a configuration there. */
function run(cwd: string, config: object, ...args: readonly string[]) {
  writeFileSync(join(cwd, "config.json"), JSON.stringify({ chainId, scratch: "scratch", ...config }));
  return runProcess(process.execPath, [main, ...args, "--config", "config.json"], { cwd });
}

test("finds a checkpoint in the store without its cluster, with all that `swarm site found --from` needs, and tries corrections on it", async () => {
  const folder = temporaryFolder();
  const { chain } = await archiveCheckpoint(join(folder, "store"), join(folder, "scratch"));
  const genesis = encodeGenesis(chain.genesis);
  const config = { chainId: sha256Hex(genesis), destination: { directory: "store" } };
  const listed = JSON.parse((await run(folder, config, "list")).stdout);
  expect(listed).toMatchObject({
    chainId: config.chainId,
    height: expect.any(Number),
    stateRoot: expect.stringMatching(/^[0-9a-f]{64}$/),
  });

  const { height, stateRoot, manifest } = listed;
  function checkSuspensionOf(bic: string) {
    const corrections = [{ kind: "suspend-institution", bic }];
    const restored = { chainId: config.chainId, height, stateRoot, settledHeight: height, corrections };
    const members = membersNamed("next").map((member) => ({ ...member, zones: [] }));
    const next = testGenesis({ members, institutions: [], accounts: [], restored });
    writeFileSync(join(folder, "genesis.json"), encodeGenesis(next.genesis));
    return run(folder, { ...config, manifest, genesis: "genesis.json" }, "check");
  }
  expect(await checkSuspensionOf(chain.genesis.institutions[0]!.bic)).toMatchObject({ code: 0 });
  expect(await checkSuspensionOf("QSWZDEFFXXX")).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("correction 1 (Suspend QSWZDEFFXXX) is refused"),
  });
});

test("verifying without naming a checkpoint reports an error", async () => {
  const args = ["verify"];
  expect(await run(temporaryFolder(), { destination: { directory: "store" } }, ...args)).toMatchObject({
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
    expect(await run(temporaryFolder(), config, "list")).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(file),
    });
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
  const folder = temporaryFolder();
  for (const name of ["accessKeyId", "secretAccessKey"]) writeFileSync(join(folder, name), "key");
  const s3 = { bucket: "bucket", endpoint, region: "us-east-1", credentials: folder };
  const config = join(folder, "config.json");
  writeFileSync(config, JSON.stringify({ chainId, destination: { s3 }, scratch: folder, timeout: 3_600_000 }));

  const program = startProgram([main, "list", "--config", config]);
  await asked.promise;
  expect(await program.kill()).toBe(1);
  expect(program.stderr()).toContain("it did not answer until this was ended");
});
