/** The chain of a whole swarm vouches for audit trails: validators put their trails' heads into proposed headers. */
import { beforeAll, describe, expect, test } from "vitest";
import { anchorOf } from "../../validator/driver/testing/anchor.ts";
import { createSwarm, type Swarm } from "../../validator/driver/testing/swarm.ts";
import { testBlock, testCertificate } from "../../validator/storage/testing.ts";
import { type RecordedTrails, recordTrails, zoned } from "../../validator/testing/recorded.ts";
import { sealBlock } from "../codec/block.ts";
import { encodeGossip, type Gossip } from "../codec/peer.ts";
import type { Block } from "../consensus/types.ts";
import { type AnchoredHead, createChainShown, type FinalBlock, headsIn, mostHeaders } from "./chain.ts";
import { createDayBlocks, type DayCounts } from "./day-blocks.ts";
import type { AuditRecord } from "./record.ts";
import { check, type Files, trailOf } from "./testing/trails.ts";
import { createVouching } from "./vouched.ts";

let recorded: RecordedTrails;
beforeAll(async () => {
  recorded = await recordTrails();
});

function read(node: number): readonly AuditRecord[] {
  const { damage, records } = check(recorded.trails[node]!);
  expect(damage).toBeUndefined();
  return records;
}

/** Returns the blocks that these records prove to anyone who knows the chain's genesis document. */
function blocksOn(records: readonly AuditRecord[], swarm: Pick<Swarm, "chain"> = recorded.swarm) {
  const blocks: FinalBlock[] = [];
  const shown = createChainShown(anchorOf(swarm), (proven) => blocks.push(...proven));
  for (const record of records) shown.heed(record);
  shown.end();
  return blocks;
}

/** Returns one member's heads as another member's trail shows them. */
function headsOf(node: number): readonly AnchoredHead[] {
  const { peerKey } = recorded.swarm.genesisConfig.members[node]!;
  return headsIn(blocksOn(read(2))).filter((head) => head.peerKey === peerKey);
}

function vouched(files: Files, heads: readonly AnchoredHead[]) {
  const vouching = createVouching(() => ({ read: (path) => files.get(path) }));
  for (const head of heads) vouching.heed(head);
  return vouching.vouched();
}

describe("the chain vouches for trails", () => {
  test("each member's, up to what it published last", () => {
    for (const [node, files] of recorded.trails.entries()) {
      const heads = headsOf(node);
      expect(heads.length, `heads of ${node}`).toBeGreaterThan(1);
      expect(vouched(files, heads)).toEqual({ by: heads.at(-1), damage: undefined });
    }
  });

  test("a whole log that its own validator wrote anew, keys and all, is named, with the block that knew better", () => {
    const heads = headsOf(0);
    const at = heads[1]!.size + 2;
    const { chain, signersOf } = recorded.swarm;
    const origin = `validator-swarm/${chain.chainId}/seat-0`;
    const { files } = trailOf(read(0).toSpliced(at, 1), [], origin, signersOf(0).peer);
    expect(check(files).damage).toBeUndefined();
    const { by, damage } = vouched(files, heads);
    expect(by?.size ?? 0).toBeLessThanOrEqual(at);
    expect(damage).toMatchObject({ kind: "changed", message: expect.stringMatching(/in block \d+/) });
  });

  test("a volume that was put back to an earlier moment lacks what a block has; an archive's copy may lack the newest head", () => {
    const heads = headsOf(0);
    const files = new Map(recorded.earlier);
    expect(check(files).damage).toBeUndefined();
    const { by, damage } = vouched(files, heads);
    expect(heads).toContain(by);
    expect(damage).toMatchObject({ kind: "cut", entry: check(files).size });
    for (const path of ["head", "first.key"]) files.delete(path);
    expect(vouched(files, heads)).toEqual({ by, damage: undefined });
    const later = { ...heads.at(-1)!, size: heads.at(-1)!.size + 1 };
    expect(vouched(files, [...heads, later]).damage).toEqual({ ...damage, last: later.size - 1 });
  });

  test("headers that no quorum made final vouch for nothing", () => {
    expect(blocksOn(read(2), createSwarm({ seed: 93, members: 5 }))).toEqual([]);
  });
});

test("of a chain of any length few headers are in memory, and each final block is told once, in order", () => {
  const told: number[] = [];
  const anchor = { config: recorded.swarm.genesisConfig, verifyCertificate: () => true };
  const shown = createChainShown(anchor, (blocks) => told.push(...blocks.map(({ header }) => header.height)));
  let most = 0;
  let parent: Block = testBlock(0);
  const last = 5 * mostHeaders;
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
      shown.heed({ kind: "message", direction: "taken", time: header.time, party, content });
    most = Math.max(most, shown.held);
    parent = block;
  }
  shown.end();
  expect(most).toBe(2 * mostHeaders);
  expect(told).toEqual(Array.from({ length: last - 1 }, (_, i) => i + 1));
});

test("the newest block is final, even if a member that is behind repeats an older finalization", () => {
  const told: number[] = [];
  const anchor = { config: recorded.swarm.genesisConfig, verifyCertificate: () => true };
  const shown = createChainShown(anchor, (blocks) => told.push(...blocks.map(({ header }) => header.height)));
  const heed = (party: string, message: Gossip) =>
    shown.heed({ kind: "message", direction: "taken", time: 1, party, content: encodeGossip(message) });
  const one = testBlock(1);
  const { header, body } = testBlock(2);
  const two = sealBlock({ ...header, parent: one.hash }, body, undefined);
  for (const block of [one, two])
    heed("seat-0", { kind: "proposal", proposal: { block, signature: new Uint8Array(64), finalization: undefined } });
  heed("seat-0", { kind: "certificate", certificate: testCertificate("finalize", 2, two.hash) });
  heed("seat-1", { kind: "certificate", certificate: testCertificate("finalize", 1, one.hash) });
  shown.end();
  expect(told).toEqual([1, 2]);
});

test("a day's counts are those of all blocks below a certified one, or the first that is not known is named", () => {
  const records = read(2);
  const { header } = blocksOn(records).at(-1)!;
  const countsIn = (known: readonly AuditRecord[], since = 0) => {
    const blocks = createDayBlocks();
    for (const record of known) blocks.heed(record);
    return blocks.count(header, header.height, since);
  };
  const counts = countsIn(records) as DayCounts;
  expect(counts.zones).toEqual([
    { zone: "", payments: 40 },
    { zone: "EU", payments: zoned.payments },
  ]);
  expect(counts.blocks.final).toBe(header.height - 1);
  expect(counts.blocks.longestPause).toBeGreaterThan(0);
  expect(countsIn(records, header.time)).toMatchObject({ zones: [], blocks: { final: 0, longestPause: 0 } });
  const lacking = countsIn(records.slice(records.length / 2));
  expect(lacking).toBeGreaterThan(0);
  expect(lacking).toBeLessThan(header.height);
});
