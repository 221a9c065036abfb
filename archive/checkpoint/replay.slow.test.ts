import assert from "node:assert/strict";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test, vi } from "vitest";
import { parseConfig } from "../../lib/service/config.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { StoreError } from "../../protocol/checkpoint/errors.ts";
import { describeReached } from "../../protocol/checkpoint/pod-termination-message.ts";
import { checkMessage, messageIdHash } from "../../protocol/codec/payment-message.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import { followedChainOf } from "../../protocol/crypto/followed-chain.ts";
import { canonicalJson } from "../../protocol/ledger/canonical-json.ts";
import { type BlockRange, decodeRange, encodeRange } from "../../protocol/ledger/proofs/block-range-codec.ts";
import { decodeFinalBlocks, encodeFinalBlocks, type FinalBlock } from "../../protocol/ledger/proofs/final-blocks.ts";
import { messageIdKind } from "../../protocol/ledger/state/remembered-ids/kinds.ts";
import { serveSwarm } from "../../testkit/virtual-time/validators.ts";
import { createBlobReader, createPack } from "../archiver/blobs.ts";
import { walkCatalog } from "../archiver/catalog.ts";
import { archiveFolder, headKey, loadHead, openHeads } from "../archiver/head.ts";
import { type ArchiveSource, connectSource, fetchRangeToArchive, followerStateOf } from "../archiver/sources.ts";
import { runArchiver, settingsFor } from "../archiver/testing/archive-fixture.ts";
import { openDirectoryStore } from "../stores/directory-store.ts";
import { checkpointProgram } from "./config.ts";
import { findRestorePoint, withRestoredState } from "./replay.ts";
import { recordCheckpoint, writeParts } from "./testing/recorded-checkpoint.ts";

const original = mkdtempSync(join(tmpdir(), "replay-"));
afterAll(() => rmSync(original, { recursive: true }));

/** Stores a checkpoint, and an archive of three segments. The last has an end of an epoch, then a payment. */
async function record() {
  const { chainId, parts, swarm } = await recordCheckpoint({ messages: 2, replay: 1, epochs: 0 });
  const store = openDirectoryStore(original);
  const written = await writeParts(parts, temporaryFolder(), { store, chainId, notBelow: 0 });
  assert(written.kind === "written");
  const { genesis } = swarm.chain;
  const urls = await serveSwarm(swarm);
  const archiver = await runArchiver(settingsFor(genesis, urls, original));
  const until = (check: () => void) => vi.waitFor(check, { timeout: 60_000 });
  async function settle(message: Uint8Array, payments: number, content?: Uint8Array): Promise<void> {
    const wanted = swarm.settled(0) + payments;
    swarm.submit(0, message, content);
    await until(() => expect(swarm.settled(0)).toBeGreaterThanOrEqual(wanted));
  }
  async function archive(): Promise<number> {
    const { settledHeight } = swarm.status(0);
    await until(() => expect(swarm.status(0).settledHeight).toBeGreaterThan(settledHeight + 3));
    await archiver.sync();
    return (await loadHead(store, chainId))!.height;
  }
  await archive();
  const rejected = swarm.message({ id: "rejected", amount: 0 });
  swarm.submit(0, rejected);
  const bundle = swarm.bundle([0, 1].map((institution) => ({ id: "entry", institution, private: "IBAN" })));
  await settle(bundle.message, 2, bundle.private);
  const middle = await archive();
  const bic = genesis.institutions[3]!.bic;
  const actions = [
    { kind: "suspend-institution", bic },
    { kind: "set-parameters", parameters: { checkpointInterval: 50 } },
  ] as const;
  const { epoch } = swarm.status(0);
  for (const [i, action] of actions.entries())
    await swarm.driver(0).services.submitGovernance(swarm.governance(i, action).bytes);
  await until(() => expect(swarm.status(0).epoch).toBeGreaterThan(epoch));
  await settle(swarm.message({ id: "last", payments: 2 }), 2);
  const top = await archive();

  // One validator sends blocks that no quorum has signed.
  const [liar, honest] = urls.map((url) => connectSource(url, url));
  async function getBlockRange(...args: Parameters<ArchiveSource["settlement"]["getBlockRange"]>) {
    const response = await liar!.settlement.getBlockRange(...args);
    return { ...response, finalBlocks: encodeFinalBlocks(withWrongSigners(decodeFinalBlocks(response.finalBlocks)!)) };
  }
  const lying = { ...liar!, settlement: { ...liar!.settlement, getBlockRange } };
  const chain = followedChainOf({ genesis: canonicalJson(genesis) });
  const state = followerStateOf(chain, 0, undefined);
  const fetched = {
    besideHonest: await fetchRangeToArchive([lying, honest!], state, chain),
    alone: await fetchRangeToArchive([lying], state, chain),
  };
  for (const source of [liar!, honest!]) source.close();

  const other = unwrap(checkMessage(swarm.message({ id: "never ordered", payments: 2 })));
  const { kind } = unwrap(checkMessage(rejected)).header;
  return { chainId, start: written.manifest.height, middle, top, settled: swarm.settled(0), other, kind, fetched };
}

const withWrongSigners = (blocks: readonly FinalBlock[]) =>
  blocks.map(({ block, finalization }) => {
    const signers = finalization?.signers.slice(1) ?? [];
    return { block, finalization: finalization && { ...finalization, signers } };
  });

let recording: ReturnType<typeof record> | undefined;

/** Returns a copy of the checkpoint and the archive, with functions that spoil it and replay it. */
async function copyStores() {
  recording ??= record();
  const recorded = await recording;
  const { chainId } = recorded;
  const folder = temporaryFolder();
  cpSync(original, folder, { recursive: true });
  const store = openDirectoryStore(folder);
  const blobs = createBlobReader(store);
  const head = (await loadHead(store, chainId))!;
  const newest = (await Array.fromAsync(walkCatalog(blobs, head.catalog, () => true))).at(-1)!;
  const optionsOf = (height = 0, archives = [store]) => {
    const settings = { chainId, height, destination: { directory: folder }, scratch: temporaryFolder() };
    return { config: parseConfig(checkpointProgram, settings), store, archives, signal: new AbortController().signal };
  };
  const replay = async (...args: Parameters<typeof optionsOf>) => (await findRestorePoint(optionsOf(...args))).reached!;

  function damage(key: string, offset: number): void {
    const bytes = readFileSync(join(folder, key));
    bytes[offset]! ^= 1;
    writeFileSync(join(folder, key), bytes);
  }

  /** Adds a head with another newest segment, as a thief of the store's credentials could: every digest is right. */
  async function forge({
    spans = newest.ranges,
    ofRange = (range: BlockRange) => range,
    ofBlocks = (all: readonly FinalBlock[]) => all,
  }) {
    const pack = createPack(`${archiveFolder(chainId)}/blocks/forged`);
    const ranges = await Array.fromAsync(spans, async (span) => {
      const stored = decodeFinalBlocks(await blobs.bytes(span.finalBlocks))!;
      const blocks = stored.filter(({ block }) => block.header.height >= span.first);
      return {
        ...span,
        ref: pack.add(encodeRange(ofRange(unwrap(decodeRange(await blobs.bytes(span.ref)))))),
        finalBlocks: pack.add(encodeFinalBlocks(ofBlocks(blocks))),
      };
    });
    const catalog = head.catalog.with(-1, { ...head.catalog.at(-1)!, ref: pack.addJson({ ranges }) });
    await pack.write(store);
    const thief = openHeads(store, openDirectoryStore(temporaryFolder()));
    await thief.commit(chainId, { ...head, catalog, sequence: head.sequence + 1 });
  }
  function hideGenuineHeads(): void {
    for (let at = 0; at <= head.sequence; at++) rmSync(join(folder, headKey(chainId, at)), { force: true });
  }
  // Under load a range is full after a few blocks, and its headers go on up to the newest one.
  const shortRanges = newest.ranges.flatMap((span) =>
    Array.from({ length: span.last - span.first + 1 }, (_, i) => ({
      ...span,
      first: span.first + i,
      last: span.first + i,
    })),
  );
  return { ...recorded, store, head, newest, shortRanges, optionsOf, replay, damage, forge, hideGenuineHeads };
}

test("reaches the archive's last block through an end of an epoch, with payments, rejections and governance", async () => {
  const { replay, optionsOf, start, top, settled, kind } = await copyStores();
  const reached = await replay();
  expect(reached).toMatchObject({ height: top, archiveHeight: top, checkpointHeight: start, problems: "" });
  const outcome = await withRestoredState(optionsOf(), reached, async ({ ledger, volume }) => {
    expect(ledger.state.settledPayments).toBe(settled);
    expect(ledger.state.institutions[3]!.suspended).toBe(true);
    expect(volume.ids.find(kind | messageIdKind, 0, messageIdHash("rejected"), 0)?.height).toBeGreaterThan(start);
    return { reached };
  });
  expect(outcome).toEqual({ reached });
}, 120_000);

test("stops at a chosen height, and says what it leaves out", async () => {
  const { replay, middle, top } = await copyStores();
  const reached = await replay(middle);
  expect(reached).toMatchObject({ height: middle, problems: "" });
  expect(describeReached(reached)).toContain(`It leaves out the archive's blocks up to ${top}.`);
});

test("reaches a chosen height that the headers after an earlier range have passed", async () => {
  const { replay, optionsOf, forge, hideGenuineHeads, shortRanges, middle, top } = await copyStores();
  const wanted = await replay(top - 1);
  expect(wanted.height).toBeGreaterThan(middle + 1);
  await forge({ spans: shortRanges });
  hideGenuineHeads();
  expect(await replay(top - 1)).toEqual(wanted);
  expect(await withRestoredState(optionsOf(), wanted, async () => ({}))).toEqual({});
});

test("a validator that sent the archiver bad certificates before a range's last one does not stop the replay", async () => {
  const { replay, forge, hideGenuineHeads, shortRanges, top } = await copyStores();
  // No range has a good certificate for a root of its own blocks.
  const ofBlocks = (all: readonly FinalBlock[]) =>
    all[0]!.block.header.height === top ? withWrongSigners(all) : [...withWrongSigners(all.slice(0, -1)), all.at(-1)!];
  await forge({ spans: shortRanges, ofBlocks });
  hideGenuineHeads();
  expect(await replay()).toMatchObject({ height: top, problems: "" });
});

test("a damaged object stops the replay at the last good block, unless the other destination has it", async () => {
  const { replay, optionsOf, damage, store, newest, middle, top } = await copyStores();
  const whole = await replay();
  const { key, offset } = newest.ranges[0]!.ref;
  damage(key, offset);
  const problems = expect.stringContaining(`stops after block ${middle}: archive object ${key} was changed`);
  expect(await replay()).toMatchObject({ height: middle, archiveHeight: top, problems });
  expect(await withRestoredState(optionsOf(), whole, assert.fail as never)).toMatchObject({
    failure: { reason: "Corrupted", message: expect.stringContaining(key) },
  });
  expect(await replay(0, [store, openDirectoryStore(original)])).toMatchObject({ height: top, problems });
});

test("a damaged head is named, and the one before it is used", async () => {
  const { replay, damage, chainId, head, middle } = await copyStores();
  damage(headKey(chainId, head.sequence), 100);
  const { height, problems } = await replay();
  expect(height).toBeGreaterThanOrEqual(middle);
  expect(problems).toContain(`${headKey(chainId, head.sequence)} was changed`);
});

test("a forged payment stops the replay below its block, and a thief's head does not hide the archiver's", async () => {
  const { replay, forge, hideGenuineHeads, other, middle, top } = await copyStores();
  let forgedAt = 0;
  await forge({
    ofRange(range) {
      const paid = range.blocks.findLast(({ messages }) => messages.length > 0);
      if (!paid) return range;
      forgedAt = paid.height;
      const forged = { ...paid, messages: [{ signed: other, codes: new Uint8Array(2) }] };
      return { ...range, blocks: range.blocks.with(range.blocks.indexOf(paid), forged) };
    },
  });
  expect(await replay()).toMatchObject({ height: top, problems: expect.stringContaining("2 different keys") });
  hideGenuineHeads();
  const { height, problems } = await replay();
  expect(height).toBeGreaterThan(middle);
  expect(height).toBeLessThan(forgedAt);
  expect(problems).toContain("they are forged");
});

test("blocks that execute well count for nothing without a quorum's certificate", async () => {
  const { replay, forge, hideGenuineHeads, middle } = await copyStores();
  await forge({ ofBlocks: withWrongSigners });
  hideGenuineHeads();
  expect(await replay()).toMatchObject({ height: middle, problems: expect.stringContaining("certificate") });
});

test("an archive that is missing or away gives no restore point, unless a height is chosen", async () => {
  const { replay, optionsOf, store, newest, start, middle, top } = await copyStores();
  const refuse = () => Promise.reject(new StoreError("the proxy is down"));
  const empty = openDirectoryStore(temporaryFolder());
  const away = { ...store, get: refuse, getPart: refuse };
  const getPart: typeof store.getPart = (key, ...part) =>
    key === newest.ranges[0]!.ref.key ? refuse() : store.getPart(key, ...part);
  for (const [archive, reason, height] of [
    [empty, "NotFound", start],
    [away, "StoreUnavailable", start],
    [{ ...store, getPart }, "StoreUnavailable", middle],
  ] as const) {
    const message = expect.stringContaining(`give up all blocks after ${height},`);
    expect(await findRestorePoint(optionsOf(0, [archive]))).toEqual({ failure: { reason, message } });
    expect(await replay(height, [archive])).toMatchObject({ height });
  }
  // The one that is away may be the only one whose archiver has kept up.
  expect((await findRestorePoint(optionsOf(0, [away, store]))).failure?.message).toContain(`all blocks after ${top},`);
  expect(await replay(top, [away, store])).toMatchObject({ height: top, problems: expect.stringContaining("proxy") });
  expect(await replay(0, [empty, store])).toMatchObject({ height: top });
});

test("a head that cannot be read hides no other", async () => {
  const { replay, store, chainId, head, top } = await copyStores();
  const planted = headKey(chainId, head.sequence + 1);
  await store.put(planted, new Uint8Array(1));
  const get: typeof store.get = (key, ...rest) =>
    key === planted ? Promise.reject(new StoreError("access denied")) : store.get(key, ...rest);
  expect(await replay(top, [{ ...store, get }])).toMatchObject({ height: top, problems: "access denied" });
});

test("damaged heads do not use up the search for the newest intact one", async () => {
  const { replay, store, chainId, head, top } = await copyStores();
  for (let i = 1; i <= 100; i++) await store.put(headKey(chainId, head.sequence + i), new Uint8Array(1));
  expect(await replay()).toMatchObject({ height: top, problems: expect.stringContaining("100 heads") });
});

test("a state that the genesis does not name is refused", async () => {
  const { optionsOf, middle } = await copyStores();
  const wrong = { height: middle, stateRoot: "ab".repeat(32) };
  expect(await withRestoredState(optionsOf(), wrong, assert.fail as never)).toMatchObject({
    failure: { reason: "Forged" },
  });
});

test("an archiver passes over a validator whose headers are not certified, unless there is no other", async () => {
  const { besideHonest, alone } = (await copyStores()).fetched;
  expect([besideHonest!.isUnproven, alone!.isUnproven]).toEqual([undefined, true]);
});
