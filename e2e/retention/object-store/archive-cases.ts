/** The archiver on a real object store. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { findTrailFolders } from "../../../cli/audit/trail-folders.ts";
import { withTodaysDate } from "../../../cli/client/gateway-client.ts";
import { startLoad } from "../../../devnet/load/load-generator.ts";
import { scaledNow } from "../../../lib/testing/cpu-speed-clock.ts";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { temporaryFolder } from "../../../lib/testing/temporary-folder.ts";
import type { ValidatorSwarmStatus } from "../../../operator/api/status.ts";
import { timelessClock } from "../../../protocol/crypto/followed-chain.ts";
import { eraBlocks } from "../../../protocol/ledger/proofs/receipt-history-tree.ts";
import { createBlobReader, createPack, uniqueKey } from "../../../validator/archive/blobs.ts";
import { commitHead, loadHead } from "../../../validator/archive/head.ts";
import { extendIndex } from "../../../validator/archive/key-index.ts";
import {
  expectServed,
  runArchiver,
  serveChain,
  settingsFor,
} from "../../../validator/archive/testing/archive-fixture.ts";
import { verifyArchive } from "../../../validator/archive/verify.ts";
import type { ObjectStore } from "../../../validator/checkpoint/object-store.ts";
import { openS3Store } from "../../../validator/checkpoint/s3/store.ts";
import { findCondition, isSteady, startQuickstart, swarm, waitForStatus } from "../../faults/rollouts/harness.ts";
import { locked, type StoreFixture } from "./store-fixture.ts";

export async function testConditionalAndRangedRequests({ createBucket, optionsFor }: StoreFixture): Promise<string> {
  const store = openS3Store(optionsFor(await createBucket(), locked()));
  expect([await store.create("a", Buffer.from("first")), await store.create("a", Buffer.from("other"))]).toEqual([
    true,
    false,
  ]);
  const parts = await Promise.all([1, 3, 5].map((offset) => store.getPart("a", offset, 3)));
  expect(parts.map((part) => part && Buffer.from(part).toString())).toEqual(["irs", "st", ""]);
  expect(await store.getPart("b", 0, 1)).toBeUndefined();
  return "a second write is refused, and parts end with their object";
}

const latencyMs = 25;

/** Returns the URL of a proxy that delays each request, as a store in the same region does. */
async function startSlowProxy(endpoint: string): Promise<string> {
  const { hostname, port } = new URL(endpoint);
  const server = createServer({ noDelay: true }, (client) => {
    const store = connect({ port: Number(port), host: hostname, noDelay: true }).on("error", () => client.destroy());
    client.on("data", (bytes) => setTimeout(() => store.write(bytes), latencyMs));
    client.on("error", () => {}).on("close", () => store.destroy());
    store.pipe(client);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Puts five levels of ballast above the index, so that each path is as after 400 days at 1,000 payments a second. */
async function addIndexBallast(store: ObjectStore, chainId: string): Promise<void> {
  const head = (await loadHead(store, chainId))!;
  const update = { blobs: createBlobReader(store), unlocked: store, newKey: () => uniqueKey("ballast", 0), from: 0 };
  let { index } = head;
  for (let level = 0; level < 5; level++) {
    const pack = createPack(update.newKey());
    index = { ...pack.addJson({ runs: [], children: Array(16).fill(index) }), fullest: 0 };
    await pack.write(store);
    for (let run = 0; run < 8; run++) ({ index } = await extendIndex(update, index, randomBytes(2 << 20)));
  }
  assert(await commitHead(store, chainId, { ...head, sequence: head.sequence + 1, index }));
}

export async function testOldArchive({
  createBucket,
  optionsFor,
  endpoint,
  credentials,
  versionsOf,
  lockOf,
}: StoreFixture): Promise<string> {
  const { chain, url, pay } = await serveChain();
  const folder = temporaryFolder();
  for (const [name, value] of Object.entries(credentials)) writeFileSync(join(folder, name), value);
  const [bucket, keys] = [await createBucket(), await createBucket()];
  const settingsAt = (at: string, validators: string[]) => ({
    ...settingsFor(chain.genesis, validators, folder),
    destination: { s3: { bucket, endpoint: at, credentials: folder, objectLock: locked() } },
    keys: { s3: { bucket: keys, endpoint: at, credentials: folder } },
    personalData: { erasures: [{ bic: "QSWADEFFXXX", day: "2026-01-21" }] },
  });
  const first = pay("first", { payments: 1_000 });
  const both = [await runArchiver(settingsAt(endpoint, [url])), await runArchiver(settingsAt(endpoint, [url]))];
  for (let i = 0; i < 20; i++) {
    // A store may fail one of two requests that change the same object at once.
    await Promise.allSettled(both.map(({ sync }) => sync()));
    chain.skip(eraBlocks, 20);
    pay(`m${i}`);
  }
  await both[0]!.sync();
  const store = openS3Store(optionsFor(bucket));
  expect(await verifyArchive({ store, anchor: chain.anchor, clock: timelessClock })).toMatchObject({
    payments: 1_020,
    faults: [],
  });
  expect((await versionsOf(keys, "data-keys/2026-01-")).map(({ Key }) => Key?.slice(18, 20))).toEqual(["01"]);
  expect(await lockOf(bucket, (await loadHead(store, chain.chainId))!.catalog[0]!.ref.key)).toMatchObject({
    mode: "GOVERNANCE",
  });
  await addIndexBallast(store, chain.chainId);
  const cold = await runArchiver(settingsAt(await startSlowProxy(endpoint), []));
  await cold.sync();
  const [started, scaled] = [performance.now(), scaledNow()];
  await expectServed(cold, chain, first);
  expect(scaledNow() - scaled).toBeLessThan(2_000);
  return `status, proof and payload of the first payment in ${Math.round(performance.now() - started)} ms, with ${latencyMs} ms a request`;
}

const root = join(import.meta.dirname, "../../..");
const uetr = "7d1f0c52-3b8e-4a46-9c17-5e2a6b90d4f3";

/** Replaces all validators under load while the archiver is dead, and then proves the first payment without any. */
export async function testRolloutWithoutArchiver(directory: string, portBase: number): Promise<string> {
  const rollout = { strategy: "BlueGreen", shadow: { minBlocks: 5, minPayments: 10 }, rollbackWindowSeconds: 0 };
  const devnet = await startQuickstart({ directory, portBase, direct: true }, { rollout });
  onTestFinished(devnet.close);
  async function cli(...args: string[]): Promise<string> {
    const env = { PATH: process.env["PATH"], SWARM_DIR: directory };
    const { code, stdout, stderr } = await runProcess(process.execPath, [join(root, "cli/main.ts"), ...args], {
      cwd: directory,
      env,
    });
    assert(code === 0, `swarm ${args.join(" ")}: ${stdout}${stderr}`);
    return stdout.trim();
  }
  const { volumes } = devnet.view.layout;
  const blues = () => readdirSync(volumes).filter((name) => name.endsWith("-g1"));
  await waitForStatus(devnet, "the archive is current", ({ archive }) => archive?.state === "Current", 90_000);
  const release = devnet.killAndHold([`${swarm}-archive-main-0`]);
  onTestFinished(release);
  const file = withTodaysDate(readFileSync(join(root, "manifests/samples/first-payment.xml")));
  writeFileSync(join(directory, "payment.xml"), file);
  await cli("submit", "payment.xml");
  const load = await startLoad(devnet, 200, 200);
  await devnet.patchSpec({ monitoring: { logLevel: "warn" } });
  const isHeld = (status: ValidatorSwarmStatus) => findCondition(status, "Progressing")?.reason === "AwaitingArchive";
  await waitForStatus(devnet, "the blues wait for the archive", isHeld, 240_000).finally(load.stop);
  expect(blues()).toHaveLength(4);
  release();
  const retired = await waitForStatus(devnet, "the blues are gone", isSteady, 180_000);
  await expect.poll(blues, { timeout: 30_000 }).toEqual([]);
  expect(devnet.status()?.archive?.state).toBe("Current");
  onTestFinished(devnet.killAndHold(devnet.view.seats.map(({ identity }) => identity)));
  await cli("proof", uetr);
  expect(await cli("verify-proof", `${uetr}.proof`)).toContain("VALID");
  const archive = join(volumes, `${swarm}-archive-main`);
  expect(findTrailFolders(archive)).toHaveLength(8);
  return `blues retired ${retired} ms after the archiver returned. ${await cli("archive", "verify", archive)}`;
}
