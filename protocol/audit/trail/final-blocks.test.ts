/** The chain anchors audit trails: validators put their trails' heads into proposed headers. */
import { beforeAll, describe, expect, test } from "vitest";
import { createSwarm, type Swarm } from "../../../validator/driver/testing/swarm.ts";
import { anchorOf } from "../../../validator/driver/testing/trust-anchor.ts";
import { testBlock, testCertificate } from "../../../validator/storage/testing.ts";
import { type RecordedTrails, recordTrails } from "../../../validator/testing/recorded-trails.ts";
import { sealBlock } from "../../codec/block.ts";
import { encodeGossip, type Gossip } from "../../codec/gossip.ts";
import type { Block } from "../../consensus/types.ts";
import { createDayBlocks, type DayCounts } from "../daily/block-counts.ts";
import { buildTrail, type Files, verifyFiles } from "../testing/trails.ts";
import { createUnconfirmedBlocks } from "../unconfirmed-blocks.ts";
import { createAnchorCheck } from "./anchor-check.ts";
import {
  type AnchoredHead,
  type CertifiedBlock,
  collectAnchoredHeads,
  createChainReader,
  maxHeaders,
} from "./final-blocks.ts";
import type { AuditRecord } from "./record.ts";

let recorded: RecordedTrails;
beforeAll(async () => {
  recorded = await recordTrails();
});

function read(node: number): readonly AuditRecord[] {
  const { damage, records } = verifyFiles(recorded.trails[node]!);
  expect(damage).toBeUndefined();
  return records;
}

/** Returns the blocks that these records prove to anyone who knows the chain's genesis document. */
function blocksOn(records: readonly AuditRecord[], swarm: Pick<Swarm, "chain"> = recorded.swarm) {
  const blocks: CertifiedBlock[] = [];
  const reader = createChainReader(anchorOf(swarm), (proven) => blocks.push(...proven));
  for (const record of records) reader.addRecord(record);
  reader.end();
  return blocks;
}

/** Returns one member's heads as another member's trail shows them. */
function headsOf(node: number): readonly AnchoredHead[] {
  const { peerKey } = recorded.swarm.genesisConfig.members[node]!;
  return collectAnchoredHeads(blocksOn(read(2))).filter((head) => head.peerKey === peerKey);
}

function verifyAgainstHeads(files: Files, heads: readonly AnchoredHead[]) {
  const anchorCheck = createAnchorCheck(() => ({ read: (path) => files.get(path) }));
  for (const head of heads) anchorCheck.addHead(head);
  return anchorCheck.finish();
}

describe("the chain anchors trails", () => {
  test("each member's trail is anchored up to its last published head", () => {
    for (const [node, files] of recorded.trails.entries()) {
      const heads = headsOf(node);
      expect(heads.length, `heads of ${node}`).toBeGreaterThan(1);
      expect(verifyAgainstHeads(files, heads)).toEqual({ by: heads.at(-1), damage: undefined });
    }
  });

  test("a trail rewritten by its own validator, keys included, is reported with the contradicting block", () => {
    const heads = headsOf(0);
    const at = heads[1]!.size + 2;
    const { chain, signersOf } = recorded.swarm;
    const origin = `validator-swarm/${chain.chainId}/seat-0`;
    const { files } = buildTrail(read(0).toSpliced(at, 1), [], origin, signersOf(0).peer);
    expect(verifyFiles(files).damage).toBeUndefined();
    const { by, damage } = verifyAgainstHeads(files, heads);
    expect(by?.size ?? 0).toBeLessThanOrEqual(at);
    expect(damage).toMatchObject({ kind: "changed", message: expect.stringMatching(/in block \d+/) });
  });

  test("a rolled-back volume lacks an anchored head; an archived copy may lack the newest head", () => {
    const heads = headsOf(0);
    const files = new Map(recorded.earlier);
    expect(verifyFiles(files).damage).toBeUndefined();
    const { by, damage } = verifyAgainstHeads(files, heads);
    expect(heads).toContain(by);
    expect(damage).toMatchObject({ kind: "cut", entry: verifyFiles(files).size });
    for (const path of ["head", "first.key"]) files.delete(path);
    expect(verifyAgainstHeads(files, heads)).toEqual({ by, damage: undefined });
    const later = { ...heads.at(-1)!, size: heads.at(-1)!.size + 1 };
    expect(verifyAgainstHeads(files, [...heads, later]).damage).toEqual({ ...damage, last: later.size - 1 });
  });

  test("headers that no quorum finalized anchor nothing", () => {
    expect(blocksOn(read(2), createSwarm({ seed: 93, members: 5 }))).toEqual([]);
  });
});

test("memory stays bounded for any chain length, and each final block is emitted once, in order", () => {
  const reported: number[] = [];
  const anchor = { ...anchorOf(recorded.swarm), verifyCertificate: () => true };
  const reader = createChainReader(anchor, (blocks) => reported.push(...blocks.map(({ header }) => header.height)));
  let maxHeld = 0;
  let parent: Block = testBlock(0);
  const last = 5 * maxHeaders;
  for (let at = 1; at <= last; at++) {
    const { header, body } = testBlock(at);
    const block = sealBlock({ ...header, parent: parent.hash }, body, undefined);
    const finalization = at % 64 === 0 ? testCertificate("finalize", at - 1, parent.hash) : undefined;
    const content = encodeGossip({
      kind: "proposal",
      proposal: { block, signature: new Uint8Array(64), finalization },
    });
    // Two trails have it.
    for (const party of ["seat-0", "seat-1"])
      reader.addRecord({ kind: "message", direction: "received", time: header.time, party, content });
    maxHeld = Math.max(maxHeld, reader.held);
    parent = block;
  }
  reader.end();
  expect(maxHeld).toBe(2 * maxHeaders);
  expect(reported).toEqual(Array.from({ length: last - 1 }, (_, i) => i + 1));
});

test("the newest block is final, even if a member that is behind repeats an older finalization", () => {
  const reported: number[] = [];
  const anchor = { ...anchorOf(recorded.swarm), verifyCertificate: () => true };
  const reader = createChainReader(anchor, (blocks) => reported.push(...blocks.map(({ header }) => header.height)));
  const receive = (party: string, message: Gossip) =>
    reader.addRecord({ kind: "message", direction: "received", time: 1, party, content: encodeGossip(message) });
  const one = testBlock(1);
  const { header, body } = testBlock(2);
  const two = sealBlock({ ...header, parent: one.hash }, body, undefined);
  for (const block of [one, two])
    receive("seat-0", {
      kind: "proposal",
      proposal: { block, signature: new Uint8Array(64), finalization: undefined },
    });
  receive("seat-0", { kind: "certificate", certificate: testCertificate("finalize", 2, two.hash) });
  receive("seat-1", { kind: "certificate", certificate: testCertificate("finalize", 1, one.hash) });
  reader.end();
  expect(reported).toEqual([1, 2]);
});

test("a day's counts cover all blocks below a certified one, or the first missing block is reported", () => {
  const records = read(2);
  const { header } = blocksOn(records).at(-1)!;
  const countsIn = (known: readonly AuditRecord[], since = 0) => {
    const blocks = createDayBlocks();
    for (const record of known) blocks.addRecord(record);
    return blocks.count(header, header.height, since);
  };
  const counts = countsIn(records) as DayCounts;
  expect(counts.blocks.final).toBe(header.height - 1);
  expect(counts.blocks.longestPause).toBeGreaterThan(0);
  expect(countsIn(records, header.time)).toMatchObject({ blocks: { final: 0, longestPause: 0 } });
  const lacking = countsIn(records.slice(records.length / 2));
  expect(lacking).toBeGreaterThan(0);
  expect(lacking).toBeLessThan(header.height);
});

test("blocks by retired keys are confirmed only through an unbroken chain to one by today's keys", () => {
  const blocks = blocksOn(read(2));
  const retired = recorded.swarm.genesisConfig;
  const today = { ...retired, members: retired.members.map((each) => ({ ...each, blsKey: "new" })) };
  const linked = blocks.with(-1, { ...blocks.at(-1)!, signedBy: today });
  const unconfirmedIn = (chain: readonly CertifiedBlock[]) => {
    const unconfirmed = createUnconfirmedBlocks(today);
    for (const block of chain) unconfirmed.add(block);
    return unconfirmed.heights();
  };
  expect(unconfirmedIn(linked)).toBeUndefined();
  expect(unconfirmedIn(linked.toSpliced(2, 1))).toEqual({ from: 1, to: 2 });
  expect(unconfirmedIn(blocks)).toEqual({ from: 1, to: blocks.at(-1)!.header.height });
});
