/** The archiver on a real object store. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { expect, onTestFinished } from "vitest";
import { createBlobReader, createPack, uniqueKey } from "../../../archive/archiver/blobs.ts";
import { loadHead, openHeads } from "../../../archive/archiver/head.ts";
import { extendIndex } from "../../../archive/archiver/id-index.ts";
import {
  createControlledChain,
  expectServed,
  runArchiver,
  serveChain,
  settingsFor,
} from "../../../archive/archiver/testing/archive-fixture.ts";
import { verifyArchive } from "../../../archive/archiver/verify.ts";
import type { ObjectStore } from "../../../archive/stores/object-store.ts";
import { openS3Store } from "../../../archive/stores/s3/store.ts";
import { timelessClock } from "../../../protocol/crypto/followed-chain.ts";
import { eraBlocks } from "../../../protocol/ledger/trees/receipt-history-tree.ts";
import { timeBound } from "../../../testkit/bounds.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { locked, useStore } from "./store-fixture.ts";

const fixture = useStore();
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
async function addIndexBallast(store: ObjectStore, keys: ObjectStore, chainId: string): Promise<void> {
  const head = (await loadHead(store, chainId))!;
  const update = { blobs: createBlobReader(store), unlocked: store, newKey: () => uniqueKey("ballast", 0), from: 0 };
  let { index } = head;
  for (let level = 0; level < 5; level++) {
    const pack = createPack(update.newKey());
    index = { ...pack.addJson({ runs: [], children: Array(16).fill(index) }), fullest: 0 };
    await pack.write(store);
    for (let run = 0; run < 8; run++) ({ index } = await extendIndex(update, index, randomBytes(2 << 20)));
  }
  assert(await openHeads(store, keys).commit(chainId, { ...head, sequence: head.sequence + 1, index }));
}

scenario("two archivers for 400 days", async () => {
  const { createBucket, optionsFor, endpoint, saveCredentials, versionsOf, lockOf } = await fixture();
  const { chain, url, pay } = await serveChain(createControlledChain({ erasures: ["2026-01-21"] }));
  const folder = saveCredentials();
  const [bucket, keys] = [await createBucket(), await createBucket()];
  const settingsAt = (at: string, validators: string[]) => ({
    ...settingsFor(chain.genesis, validators, folder),
    destination: { s3: { bucket, endpoint: at, credentials: folder, objectLock: locked() } },
    keys: { s3: { bucket: keys, endpoint: at, credentials: folder } },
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
  const ofJanuary = await versionsOf(keys, `data-keys/${chain.chainId}/2026-01-`);
  expect(ofJanuary.map(({ Key }) => Key?.split("/")[2])).toEqual(["2026-01-01"]);
  expect(await lockOf(bucket, (await loadHead(store, chain.chainId))!.catalog[0]!.ref.key)).toMatchObject({
    mode: "GOVERNANCE",
  });
  await addIndexBallast(store, openS3Store(optionsFor(keys)), chain.chainId);
  const cold = await runArchiver(settingsAt(await startSlowProxy(endpoint), []));
  await cold.sync();
  const started = performance.now();
  await timeBound("retention/cold-archive", () => expectServed(cold, chain, first));
  return `status, proof and payload of the first payment in ${Math.round(performance.now() - started)} ms, with ${latencyMs} ms a request`;
});
