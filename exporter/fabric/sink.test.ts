import { fromBinary } from "@bufbuild/protobuf";
import { expect, test, vi } from "vitest";
import { encodeHandover } from "../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { createSignedChain } from "../../protocol/ledger/testing/signed-chain.ts";
import { GetBlockRangeResponseSchema } from "../../protocol/proto/validator/v1/validator_pb.js";
import { advance } from "../cursor.ts";
import { exportedChain, responseOf } from "../testing/ranges.ts";
import { fabricSchema } from "./config.ts";
import { createFabricSink } from "./sink.ts";

const submit = vi.fn();
const client = { submit, books: vi.fn().mockResolvedValue({}), entry: vi.fn(), close: vi.fn() };

test("a source's handovers reach the channel only when the epoch changes", async () => {
  const signed = createSignedChain();
  signed.skip(1);
  const chain = exportedChain(signed);
  const response = { ...responseOf(signed, 1), handovers: [encodeHandover(signed.range(1).proof)] };
  const step = advance(undefined, response, chain);
  if (step.kind === "refused") throw new Error(step.reason);
  const sink = createFabricSink(
    fabricSchema.parse({ peer: "a:1", channel: "a", mspId: "A", secretFolder: "a" }),
    () => client,
  );
  const before = await sink.open();
  for (const epoch of [0, 1]) {
    const trusted = { ...step.after.trusted, set: { ...step.after.trusted.set, epoch } };
    await sink.commit({ ...step, before, after: { ...step.after, trusted }, response, chain });
    expect(fromBinary(GetBlockRangeResponseSchema, submit.mock.lastCall![2]).handovers).toHaveLength(epoch);
  }
});
