import { once } from "node:events";
import { create, toBinary } from "@bufbuild/protobuf";
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import type { Transport } from "@connectrpc/connect";
import { expect, onTestFinished, test, vi } from "vitest";
import { SettledBlockSchema } from "../protocol/proto/validator/v1/validator_pb.js";
import { followSettlements } from "./block-follower.ts";
import { clientsOver, type SettlementClient } from "./connect.ts";
import { equalTrust } from "./trust.ts";

const blockAt = (height: number, bytes: number) =>
  toBinary(SettledBlockSchema, create(SettledBlockSchema, { height: BigInt(height), block: new Uint8Array(bytes) }));

const padding = new BinaryWriter()
  .tag(999, WireType.LengthDelimited)
  .bytes(new Uint8Array(4 << 20))
  .finish();

/** Larger than what a seat may have waiting. */
const trueBlock = blockAt(1, 17 << 20);

function clientStreaming(reports: () => AsyncIterable<Uint8Array>): SettlementClient {
  async function* undecoded() {
    for await (const report of reports()) yield { value: report };
  }
  const transport = { stream: async () => ({ message: undecoded() }) } as unknown as Transport;
  return clientsOver(transport).settlement;
}

test.each<[string, (height: number) => Uint8Array, number]>([
  ["large invented", (height) => blockAt(height, 4 << 20), 4],
  ["small invented", (height) => blockAt(height, 1), 513],
  ["padded invented", (height) => Buffer.concat([blockAt(height, 1), padding]), 4],
  // Decoding one of these would end its stream.
  ["malformed", (height) => Buffer.concat([blockAt(height, 1), Buffer.of(0xff)]), 513],
  ["padded true", () => Buffer.concat([trueBlock, padding]), 1],
])("a validator's %s blocks are read up to a bound, and the others' pass", async (_, lie, bound) => {
  const stop = new AbortController();
  const lied = Promise.withResolvers<void>();
  let pulled = 0;
  async function* liar() {
    setImmediate(lied.resolve);
    while (pulled < 2 * bound) yield lie(++pulled);
  }
  async function* correct() {
    await lied.promise;
    yield trueBlock;
    if (!stop.signal.aborted) await once(stop.signal, "abort");
  }
  const validators = Object.entries({ a: liar, b: correct, c: correct }).map(([seat, reports]) => ({
    seat,
    client: clientStreaming(reports),
  }));
  const agreed: { readonly bytes: number; readonly pulled: number }[] = [];
  await followSettlements({
    validators,
    height: 0,
    institution: 0,
    directory: () => equalTrust(["a", "b", "c", "d"]),
    async onBlock({ block }) {
      agreed.push({ bytes: block.buffer.byteLength, pulled });
      stop.abort();
    },
    onGap: () => {},
    gapDeadlineMs: () => 0,
    signal: stop.signal,
  });
  expect(agreed).toEqual([{ bytes: trueBlock.length, pulled: bound }]);
});

test("all validators are asked for blocks once something has waited for one for a second", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  const stop = new AbortController();
  async function* silent(): AsyncGenerator<Uint8Array> {
    await once(stop.signal, "abort");
    yield* [];
  }
  const requestBlocks = vi.fn(() => Promise.reject(new Error("it is down")));
  const validators = ["a", "b"].map((seat) => ({ seat, client: { ...clientStreaming(silent), requestBlocks } }));
  let isAwaited = false;
  const following = followSettlements({
    validators,
    height: 0,
    institution: 0,
    directory: () => equalTrust(["a", "b"]),
    onBlock: async () => {},
    onGap: () => {},
    gapDeadlineMs: () => 0,
    awaitsBlocks: () => isAwaited,
    signal: stop.signal,
  });
  await vi.advanceTimersByTimeAsync(5_000);
  isAwaited = true;
  await vi.advanceTimersByTimeAsync(1_000);
  expect(requestBlocks).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1_000);
  expect(requestBlocks).toHaveBeenCalledTimes(2);
  stop.abort();
  await following;
});
