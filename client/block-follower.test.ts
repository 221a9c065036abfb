import { once } from "node:events";
import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { SettledBlockSchema } from "../protocol/proto/validator/v1/validator_pb.js";
import { followSettlements } from "./block-follower.ts";
import type { SettlementClient } from "./connect.ts";
import { equalTrust } from "./trust.ts";

const blockAt = (height: number, bytes: number) =>
  create(SettledBlockSchema, { height: BigInt(height), block: new Uint8Array(bytes) });

test.each([
  ["large", 4 << 20, 4],
  ["small", 1, 513],
])("a validator's %s invented blocks are read up to a bound, and the others' pass", async (_, bytes, bound) => {
  const stop = new AbortController();
  const lied = Promise.withResolvers<void>();
  let pulled = 0;
  async function* liar() {
    setImmediate(lied.resolve);
    while (pulled < 2 * bound) yield blockAt(++pulled, bytes);
  }
  async function* correct() {
    await lied.promise;
    // Larger than what a seat may have waiting.
    yield blockAt(1, 17 << 20);
    if (!stop.signal.aborted) await once(stop.signal, "abort");
  }
  const validators = Object.entries({ a: liar, b: correct, c: correct }).map(([seat, watchSettlements]) => ({
    seat,
    client: { watchSettlements } as unknown as SettlementClient,
  }));
  const agreed: { readonly bytes: number; readonly pulled: number }[] = [];
  await followSettlements({
    validators,
    height: 0,
    institution: 0,
    directory: () => equalTrust(["a", "b", "c", "d"]),
    async onBlock({ block }) {
      agreed.push({ bytes: block.length, pulled });
      stop.abort();
    },
    onGap: () => {},
    gapDeadlineMs: () => 0,
    signal: stop.signal,
  });
  expect(agreed).toEqual([{ bytes: 17 << 20, pulled: bound }]);
});
