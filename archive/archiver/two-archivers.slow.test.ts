import { globSync } from "node:fs";
import { join } from "node:path";
import { Code } from "@connectrpc/connect";
import { expect, onTestFinished, test } from "vitest";
import { connectInterchangeable } from "../../client/connect.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { timelessClock } from "../../protocol/crypto/followed-chain.ts";
import { encodeHandover } from "../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { createSignedChain, restorePoint } from "../../protocol/ledger/testing/signed-chain.ts";
import { eraBlocks } from "../../protocol/ledger/trees/receipt-history-tree.ts";
import { openDirectoryStore } from "../stores/directory-store.ts";
import { createPack } from "./blobs.ts";
import { openKeyDirectory } from "./destination.ts";
import { archiveFolder, loadHead, openHeads } from "./head.ts";
import { expectServed, runArchiver, serveChain, settingsFor, takeAway } from "./testing/archive-fixture.ts";
import { verifyArchive } from "./verify.ts";

type Which = "first" | "second";

/** Returns a chain with one payment, which both archivers have. */
async function startPair() {
  const served = await serveChain();
  const folders = { first: join(temporaryFolder(), "store"), second: join(temporaryFolder(), "store") };
  const store = { directory: folders.second };
  const common = settingsFor(served.chain.genesis, [served.url], folders.first);
  const start = (writes: Which) => runArchiver({ ...common, second: { destination: store, keys: store }, writes });
  const old = served.pay("old");
  const archivers = { first: await start("first"), second: await start("second") };
  for (const each of [archivers.first, archivers.second, archivers.first]) await each.sync();
  const lastOf = (which: Which) => served.reports.findLast(({ isSecond }) => isSecond === (which === "second"));
  /** Serves one destination alone. */
  async function readAlone(which: Which) {
    const alone = await runArchiver(settingsFor(served.chain.genesis, [], folders[which]));
    await alone.sync();
    return alone;
  }
  /** Runs a round of the second archiver in which it knows the first one's newest head, and still lacks its blocks. */
  async function syncSecondAfterLook(): Promise<void> {
    const bringBack = takeAway(folders.second);
    await expect(archivers.second.sync()).rejects.toThrow("ENOTDIR");
    bringBack();
    await archivers.second.sync();
  }
  return { ...served, folders, start, old, archivers, lastOf, readAlone, syncSecondAfterLook };
}

/** Restores a chain to the end of the first archive, which has one payment more than the second. */
async function restoreAboveSecond() {
  const { chain: lost, pay, folders, old, archivers } = await startPair();
  const paid = [old, pay("only in the first")];
  await archivers.first.sync();
  for (const each of Object.values(archivers)) await each.stop();
  const restored = await serveChain(createSignedChain(...restorePoint(lost.ledger())));
  restored.faults.keptFrom = 3;
  paid.push(restored.pay("new"));
  const second = { destination: { directory: folders.second }, keys: { directory: folders.second } };
  const start = (writes: Which, first = folders.first) =>
    runArchiver({ ...settingsFor(restored.chain.genesis, [restored.url], first), second, writes });
  return { ...restored, lost, folders, paid, start };
}

const orders: [Which, Which][] = [
  ["first", "second"],
  ["second", "first"],
];

test.each(orders)("while the %s archiver is dead the %s frees and serves, and later fills it", async (dead, alive) => {
  const { chain, pay, faults, payloads, folders, start, old, archivers, lastOf, readAlone } = await startPair();
  const urls = [dead, alive].map((which) => `http://127.0.0.1:${archivers[which].port}`);
  const { settlement: client, close } = connectInterchangeable(urls, {});
  onTestFinished(() => close());
  await expectServed({ client }, chain, old);
  await archivers[dead].stop();
  const objectsOfDead = () => globSync("**", { cwd: folders[dead] }).sort();
  const before = objectsOfDead();

  chain.skip(eraBlocks, 3);
  const during = pay("during");
  await archivers[alive].sync();
  const lags = expect.stringContaining(`${folders[dead]} has reached block 1 of`);
  expect(lastOf(alive)).toMatchObject({ height: Number(during.height), hasSecond: alive === "first", problem: lags });
  expect(objectsOfDead()).toEqual(before);
  for (const each of [old, during]) await expectServed({ client }, chain, each);

  faults.keptFrom = Number(during.height) + 1;
  payloads.clear();
  const back = await start(dead);
  // Its first round may begin before it has read the other destination.
  await back.sync().catch(() => {});
  await back.sync();
  await archivers[alive].sync();
  for (const which of [dead, alive])
    expect(lastOf(which)).toMatchObject({ height: Number(during.height), problem: "" });
  await expectServed(await readAlone(dead), chain, during);
});

test("an archiver whose store is lost serves from the other's, but vouches for none of that", async () => {
  const { chain, pay, folders, archivers, lastOf } = await startPair();
  takeAway(folders.first);
  const during = pay("during");
  for (const each of [archivers.second, archivers.first]) await expect(each.sync()).rejects.toThrow("ENOTDIR");
  expect([lastOf("first")?.height, lastOf("second")?.height]).toEqual([1, 2]);
  await expectServed(archivers.first, chain, during);
});

test("what one archiver has failed to store, the other takes from the validators, whatever time the one claims", async () => {
  const { chain, pay, payloads, folders, archivers, lastOf, readAlone, syncSecondAfterLook } = await startPair();
  const paid = pay("missed");
  payloads.delete(toHex(paid.messages[0]!));
  await archivers.first.sync();
  expect(lastOf("first")?.missingPayloads).toBe(1);
  await archivers.first.stop();
  payloads.set(toHex(paid.messages[0]!), paid.content);
  const heads = openHeads(openDirectoryStore(folders.first), openKeyDirectory(folders.first));
  const head = (await heads.load(chain.chainId))!;
  await heads.commit(chain.chainId, { ...head, sequence: head.sequence + 1, time: head.time + 3_600_000 });
  await syncSecondAfterLook();
  await expectServed(await readAlone("second"), chain, paid);
});

test("a false handover in one archive neither stops the other archiver nor is copied", async () => {
  const { chain, pay, faults, folders, archivers, readAlone, syncSecondAfterLook } = await startPair();
  const paid = pay("only in the first");
  await archivers.first.sync();
  await archivers.first.stop();
  faults.keptFrom = 3;
  // Readers pass over it, because it is not of a later epoch than their anchor.
  const planted = { ...chain.range(1).proof, set: new Uint8Array(1) };
  const store = openDirectoryStore(folders.first);
  const pack = createPack(`${archiveFolder(chain.chainId)}/chain/planted`);
  const handovers = pack.addJson([toHex(encodeHandover(planted))]);
  await pack.write(store);
  const heads = openHeads(store, openKeyDirectory(folders.first));
  const head = (await heads.load(chain.chainId))!;
  await heads.commit(chain.chainId, { ...head, sequence: head.sequence + 1, handovers });
  await syncSecondAfterLook();
  await expectServed(await readAlone("second"), chain, paid);
  expect((await loadHead(openDirectoryStore(folders.second), chain.chainId))!.handovers).toBeUndefined();
});

test("after headers that no validator proves, only later blocks count for a restore, also after a restart", async () => {
  const { pay, faults, start, archivers, lastOf } = await startPair();
  expect(lastOf("first")).toMatchObject({ firstHeight: 1 });
  await archivers.second.stop();
  faults.provesHeaders = false;
  pay("unproven");
  await archivers.first.sync();
  const problem = expect.stringContaining("blocks 2 to 2, so a restore may stop there");
  expect(lastOf("first")).toMatchObject({ height: 2, firstHeight: 3, problem });
  await archivers.first.stop();
  faults.provesHeaders = true;
  pay("proven");
  await (await start("first")).sync();
  expect(lastOf("first")).toMatchObject({ height: 3, firstHeight: 3, problem: "" });
});

test.each([
  ["takes the blocks from the validators", 1, 1],
  ["says so if the validators have pruned the blocks", 4, 4],
])("an archiver that would copy headers without proof %s", async (_, keptFrom, firstHeight) => {
  const { chain, pay, faults, archivers, lastOf, readAlone, syncSecondAfterLook } = await startPair();
  chain.skip(1, 1);
  const paid = pay("unproven");
  faults.provesHeaders = false;
  await archivers.first.sync();
  await archivers.first.stop();
  Object.assign(faults, { provesHeaders: true, keptFrom });
  await syncSecondAfterLook();
  expect(lastOf("second")).toMatchObject({ height: 3, firstHeight, problem: expect.stringContaining("headers") });
  await expectServed(await readAlone("second"), chain, paid);
});

test("after a restore to the further archive's end, the other keeps its blocks and copies only the rest", async () => {
  const { chain, lost, folders, paid, start } = await restoreAboveSecond();
  const store = openDirectoryStore(folders.second);
  const { catalog } = (await loadHead(store, lost.chainId))!;

  // It must not take a destination that it cannot read for one that lacks the blocks.
  const bringBack = takeAway(folders.first);
  const behind = await start("second");
  await expect(behind.sync()).rejects.toThrow("ENOTDIR");
  bringBack();
  await expect(behind.sync()).rejects.toThrow("no validator serves block");
  await (await start("first")).sync();
  // Its first round may begin before it has read the other destination.
  await behind.sync().catch(() => {});
  await behind.sync();

  expect((await loadHead(store, chain.chainId))!.catalog[0]).toEqual(catalog[0]);
  const alone = await runArchiver(settingsFor(chain.genesis, [], folders.second));
  await alone.sync();
  for (const each of paid) await expectServed(alone, chain, each);
  const verdict = await verifyArchive({ store, anchor: chain.anchor, clock: timelessClock });
  expect(verdict).toMatchObject({ from: 1, payments: 3, missingPayloads: 0, faults: [] });
});

test("after a restore, an archiver that waits for a lost destination goes on once that has a new place", async () => {
  const { chain, lost, folders, paid, reports, start } = await restoreAboveSecond();
  takeAway(folders.first);
  const waiting = await start("second");
  await expect(waiting.sync()).rejects.toThrow("ENOTDIR");
  expect(reports.at(-1)).toMatchObject({ height: 0, problem: expect.stringContaining("a new bucket or prefix") });
  await waiting.stop();

  const archiver = await start("second", temporaryFolder());
  await archiver.sync();
  expect(reports.at(-1)).toMatchObject({ firstHeight: 3, height: 3 });
  await expectServed(archiver, chain, paid.at(-1)!);
  // The keys of the earlier records are stored under that id, so they are still destroyed when they are due.
  expect((await loadHead(openDirectoryStore(folders.second), chain.chainId))?.origin).toBe(lost.chainId);
});

test("a stream goes to the other archiver too, and with both dead a call is unavailable", async () => {
  const { old, archivers } = await startPair();
  const urls = Object.values(archivers).map(({ port }) => `http://127.0.0.1:${port}`);
  const { settlement, close } = connectInterchangeable(urls, {});
  onTestFinished(() => close());
  await archivers.first.stop();
  const blocks = await Array.fromAsync(settlement.watchSettlements({ fromHeight: 1n, institution: 0 }));
  expect(blocks.map(({ height }) => height)).toEqual([old.height]);
  await archivers.second.stop();
  await expect(settlement.getPayment(old)).rejects.toMatchObject({ code: Code.Unavailable });
});
