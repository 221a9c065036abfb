import { create } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { expect, test } from "vitest";
import { GetBlockRangeResponseSchema } from "../protocol/proto/validator/v1/validator_pb.js";
import { fetchRange } from "./range-follower.ts";

const serving = (text: string) => async () => create(GetBlockRangeResponseSchema, { range: Buffer.from(text) });
const keeping = (from: number) => () =>
  Promise.reject(new ConnectError("pruned", Code.OutOfRange, { "kept-from": String(from) }));
const down = () => Promise.reject(new ConnectError("down", Code.Unavailable));
const notYet = serving("");

test.each([
  ["one source proves a range", [notYet, serving("forged"), down, serving("true")], { kind: "proven" }],
  ["one source cannot say that the chain stands still", [notYet, down, down, down], { kind: "failed" }],
  ["one source cannot raise an alarm", [keeping(9), notYet, notYet, down], { kind: "not-yet" }],
  ["lagging sources hide no gap", [keeping(9), keeping(9), notYet, notYet], { kind: "pruned" }],
  ["one source cannot make a reader skip blocks", [keeping(1e9), down, down, down], { keptFrom: undefined }],
  ["nor say that they are lost", [keeping(9), notYet, down, down], { kind: "failed" }],
  ["nor skip more than all have pruned", [keeping(1e9), keeping(9)], { keptFrom: 9 }],
  ["without sources nothing is known", [], { kind: "failed", keptFrom: undefined }],
])("%s", async (_, answers, expected) => {
  const sources = answers.map((getBlockRange, index) => ({ name: String(index), settlement: { getBlockRange } }));
  const result = await fetchRange(sources, {
    requests: [{ fromHeight: 5n }],
    verify: ({ range }) => (Buffer.from(range).toString() === "true" ? range : "it is forged"),
  });
  expect(result).toMatchObject(expected);
});
