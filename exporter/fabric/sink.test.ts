import { fromBinary } from "@bufbuild/protobuf";
import { expect, onTestFinished, test, vi } from "vitest";
import { encodeHandover } from "../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { message } from "../../protocol/ledger/testing/chain.ts";
import { createSignedChain, restorePoint } from "../../protocol/ledger/testing/signed-chain.ts";
import { GetBlockRangeResponseSchema } from "../../protocol/proto/validator/v1/validator_pb.js";
import { CursorMovedError, SinkRefusedError } from "../sink.ts";
import { exportedChain, responseOf } from "../testing/ranges.ts";
import { type FabricClient, PeersDisagreeError } from "./client.ts";
import { createMemoryChannel } from "./testing/memory-channel.ts";

/** Returns a channel, and the commit of a block with so many payments. */
async function setUp(payments = 1) {
  const signed = createSignedChain();
  const channel = createMemoryChannel(exportedChain(signed));
  const records = Array.from({ length: payments }, (_, at) => ({ id: at + 1, amount: 1 }));
  const files = Map.groupBy(records, (_, at) => Math.floor(at / 1_000));
  signed.execute(Array.from(files, ([id, file]) => message(signed, `file ${id}`, file)));
  const committed = () => channel.transactions.map(({ name }) => name);
  const sinkWith = (faults: Partial<FabricClient>) => channel.sink(() => ({ ...channel.client, ...faults }));
  return { signed, channel, committed, sinkWith, commit: await channel.nextCommit(signed) };
}

test("a source's handovers reach the channel only when the epoch changes", async () => {
  const { signed, commit, sinkWith } = await setUp();
  const submit = vi.fn();
  const response = { ...commit.response, handovers: [encodeHandover(signed.range(1).proof)] };
  for (const epoch of [0, 1]) {
    const trusted = { ...commit.after.trusted, set: { ...commit.after.trusted.set, epoch } };
    await sinkWith({ submit }).commit({ ...commit, after: { ...commit.after, trusted }, response });
    expect(fromBinary(GetBlockRangeResponseSchema, submit.mock.lastCall![2]).handovers).toHaveLength(epoch);
  }
});

test("a peer that is behind is waited for, and only later books mean another exporter", async () => {
  const { channel, commit, committed, sinkWith } = await setUp();
  const submit = vi.fn(channel.client.submit).mockRejectedValueOnce(new PeersDisagreeError());
  await sinkWith({ submit }).commit(commit);
  await expect(channel.sink().commit(commit)).rejects.toThrow(CursorMovedError);
  expect(committed()).toEqual(["Append"]);
});

test.each([
  ["lost", false],
  ["committed unseen", true],
])("a transaction that was %s at one peer is committed once, through the next", async (_, isCommitted) => {
  const { channel, commit, committed } = await setUp();
  const failing = vi.fn<FabricClient["submit"]>(async (...call) => {
    if (isCommitted) await channel.client.submit(...call);
    throw new Error("deadline exceeded");
  });
  await channel
    .sink((peer) => (peer === "a:1" ? { ...channel.client, submit: failing } : channel.client))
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
  async function submit() {
    now += 16_000;
    throw new PeersDisagreeError("AuditMSP is behind");
  }
  const error = await sinkWith({ submit })
    .commit(commit)
    .catch((each) => each);
  expect([error.constructor, error.message]).toEqual([
    Error,
    "no transaction was committed for 32 s: AuditMSP is behind",
  ]);
});

test("no part is staged twice, by a repeat or by an exporter that starts anew, and none replaces another's for ever", async () => {
  const { channel, commit, committed, sinkWith } = await setUp(30_000);
  const failAppend = (error: Error, before = async () => {}) => {
    let hasFailed = false;
    const submit: FabricClient["submit"] = async (...call) => {
      if (call[0] !== "AppendStaged" || hasFailed) return channel.client.submit(...call);
      hasFailed = true;
      await before();
      throw error;
    };
    return sinkWith({ submit }).commit(commit);
  };
  const replacePart = () => channel.client.submit("Stage", "", "1", "of another range");
  await expect(failAppend(new PeersDisagreeError(), replacePart)).rejects.toThrow("another exporter is staging");
  channel.transactions.length = 0;
  await failAppend(new PeersDisagreeError());
  expect(committed()).toEqual(["Stage", "AppendStaged"]);
  expect([...channel.state.keys()].filter((key) => key.startsWith("part/"))).toEqual([]);
});

test("a large block that the members refuse is staged once, although each attempt brings a newer proof", async () => {
  const { signed, channel, commit, committed } = await setUp(30_000);
  const sink = channel.sink();
  channel.approve(exportedChain(createSignedChain(...restorePoint(signed.ledger())), signed));
  await expect(sink.commit(commit)).rejects.toThrow(SinkRefusedError);
  await sink.close();
  channel.approve(exportedChain(signed));
  signed.execute([]);
  await sink.commit({ ...commit, response: responseOf(signed, 1, 1) });
  expect(committed()).toEqual(["Stage", "Stage", "AppendStaged"]);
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
