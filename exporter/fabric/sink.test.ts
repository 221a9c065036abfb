import { fromBinary } from "@bufbuild/protobuf";
import { expect, onTestFinished, test, vi } from "vitest";
import { encodeHandover } from "../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { message } from "../../protocol/ledger/testing/chain.ts";
import { createSignedChain } from "../../protocol/ledger/testing/signed-chain.ts";
import { GetBlockRangeResponseSchema } from "../../protocol/proto/validator/v1/validator_pb.js";
import { CursorMovedError } from "../sink.ts";
import { exportedChain } from "../testing/ranges.ts";
import { type FabricClient, PeersDisagreeError } from "./client.ts";
import { createMemoryChannel } from "./testing/memory-channel.ts";

/** Returns a channel, and the commit of a block with one payment. */
async function setUp() {
  const signed = createSignedChain();
  const channel = createMemoryChannel(exportedChain(signed));
  signed.execute([message(signed, "file", [{ id: 1 }])]);
  const committed = () => channel.transactions.map(({ name }) => name);
  const sinkWith = (faults: Partial<FabricClient>) => channel.sink(() => ({ ...channel.client, ...faults }));
  return { signed, channel, committed, sinkWith, commit: await channel.nextCommit(signed) };
}

test("a source's handovers reach the peers only when the epoch changes", async () => {
  const { signed, commit, sinkWith } = await setUp();
  const append = vi.fn();
  const response = { ...commit.response, handovers: [encodeHandover(signed.range(1).proof)] };
  for (const epoch of [0, 1]) {
    const trusted = { ...commit.after.trusted, set: { ...commit.after.trusted.set, epoch } };
    await sinkWith({ append }).commit({ ...commit, after: { ...commit.after, trusted }, response });
    expect(fromBinary(GetBlockRangeResponseSchema, append.mock.lastCall![1]).handovers).toHaveLength(epoch);
  }
});

test("a peer that is behind is waited for, and only later books mean another exporter", async () => {
  const { channel, commit, committed, sinkWith } = await setUp();
  const append = vi.fn(channel.client.append).mockRejectedValueOnce(new PeersDisagreeError());
  await sinkWith({ append }).commit(commit);
  await expect(channel.sink().commit(commit)).rejects.toThrow(CursorMovedError);
  expect(committed()).toEqual(["Append"]);
});

test.each([
  ["lost", false],
  ["committed unseen", true],
])("a transaction that was %s at one peer is committed once, through the next", async (_, isCommitted) => {
  const { channel, commit, committed } = await setUp();
  const failing = vi.fn<FabricClient["append"]>(async (...call) => {
    if (isCommitted) await channel.client.append(...call);
    throw new Error("deadline exceeded");
  });
  await channel
    .sink((peer) => (peer === "a:1" ? { ...channel.client, append: failing } : channel.client))
    .commit(commit);
  expect([failing.mock.calls.length, committed()]).toEqual([1, ["Append"]]);
});

test("the books are opened at any peer, and the failures of all are named", async () => {
  const { channel } = await setUp();
  const down = (peer: string) => ({ ...channel.client, books: () => Promise.reject(new Error(`${peer} is down`)) });
  expect(await channel.sink((peer) => (peer === "a:1" ? down(peer) : channel.client)).open()).toBeUndefined();
  await expect(channel.sink(down).open()).rejects.toThrow("a:1 is down; b:1 is down");
});

test("peers that disagree for 30 s fail the commit with their reason, and no other exporter is blamed", async () => {
  const { commit, sinkWith } = await setUp();
  let now = 0;
  onTestFinished(vi.spyOn(performance, "now").mockImplementation(() => now).mockRestore);
  async function append() {
    now += 16_000;
    throw new PeersDisagreeError("AuditMSP is behind");
  }
  const error = await sinkWith({ append })
    .commit(commit)
    .catch((each) => each);
  expect([error.constructor, error.message]).toEqual([
    Error,
    "no transaction was committed for 32 s: AuditMSP is behind",
  ]);
});

test("the books are opened at the peer that has the latest, whose blocks the sources still keep", async () => {
  const { signed, channel, commit } = await setUp();
  await channel.sink().commit(commit);
  const rebuilt = createMemoryChannel(exportedChain(signed)).client;
  const sink = channel.sink((peer) => (peer === "a:1" ? rebuilt : channel.client));
  expect((await sink.open())?.height).toBe(1);
  signed.execute([]);
  await sink.commit(await channel.nextCommit(signed));
  expect((await channel.client.books()).cursor?.height).toBe(2);
});

test("books that are being reversed are later than those of a peer that is still at the greater height", async () => {
  const { channel, commit } = await setUp();
  await channel.sink().commit(commit);
  const books = await channel.client.books();
  const stale = { ...books, entries: books.entries - 1, cursor: { ...books.cursor!, height: 9 } };
  const behind = { ...channel.client, books: async () => stale };
  expect((await channel.sink((peer) => (peer === "a:1" ? behind : channel.client)).open())?.height).toBe(1);
});
