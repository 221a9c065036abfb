/** Of four validators, one may lie. */
import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import {
  FindMessagesResponseSchema,
  type GetMessageResponseSchema,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import { testDirectory } from "../testing/directory-fixture.ts";
import { findMessages } from "./message-lookup.ts";
import { readDirectory } from "./participant-directory.ts";

type Reply = MessageInitShape<typeof GetMessageResponseSchema>;
type Seat = () => Promise<unknown>;

const directory = readDirectory(testDirectory());
const outcome = { message: new Uint8Array([1]), reasons: new Uint8Array([0]), settled: 1 };
const settled = { state: State.SETTLED, height: 7n, time: 70n, outcome };
const pruned = { state: State.SETTLED, height: 7n };
const unknown = { state: State.UNKNOWN };
const found = { kind: "settled", height: 7, time: 70, outcome };

const says =
  (messages: Reply[], horizon = {}): Seat =>
  async () =>
    create(FindMessagesResponseSchema, { messages, horizon: { height: 10n, ...horizon } });
const down: Seat = () => Promise.reject(new Error("down"));
const silent: Seat = () => new Promise(() => {});

/** The seats answer in this order. Only one that has block 10 may deny an id. */
function find(seats: readonly Seat[], count = 1) {
  const validators = seats.map((reply, at) => ({ seat: "abcd"[at]!, client: { findMessages: reply } as never }));
  const ids = Array.from({ length: count }, (_, at) => new Uint8Array([at]));
  return findMessages({ validators, directory, institution: 0, timeoutMs: 1_000 }, ids, 10);
}

test.for<[string, Reply]>([
  ["denies it", unknown],
  ["calls it pruned", pruned],
  ["calls it ordered", { state: State.ORDERED }],
  ["changes its height", { ...settled, height: 8n }],
  ["changes its time", { ...settled, time: 71n }],
  ["changes its hash", { ...settled, outcome: { ...outcome, message: new Uint8Array([2]) } }],
  ["changes its receipts", { ...settled, outcome: { ...outcome, reasons: new Uint8Array([9]) } }],
  ["changes its count of paid records", { ...settled, outcome: { ...outcome, settled: 0 } }],
  ["changes its count of rejections", { ...settled, outcome: { ...outcome, rejected: 5 } }],
  ["changes its sender", { ...settled, outcome: { ...outcome, institution: 2 } }],
])("a liar who %s is not believed, whenever it answers", async ([, lie]) => {
  const [liar, honest] = [says([lie]), says([settled])];
  const truth = await find([honest, honest]);
  expect(truth).toMatchObject([found]);
  expect(await find([liar, honest, honest, silent])).toEqual(truth);
  expect(await find([honest, liar, honest, silent])).toEqual(truth);
  expect(await find([honest, liar, down, down])).toEqual([undefined]);
});

test("each id has its own quorum, and a reply of another length counts for none", async () => {
  const [liar, honest] = [says([settled, settled]), says([settled, unknown])];
  expect(await find([liar, honest, down, down], 2)).toMatchObject([found, undefined]);
  expect(await find([liar, honest, honest, silent], 2)).toMatchObject([found, { kind: "absent" }]);
  expect(await find([says([settled]), honest, down, down], 2)).toEqual([undefined, undefined]);
});

test("a validator that is behind does not back a liar's denial", async () => {
  const [liar, behind, honest] = [says([unknown]), says([unknown], { height: 6n }), says([settled])];
  expect(await find([liar, behind, honest, honest])).toMatchObject([found]);
  expect(await find([liar, behind, honest, down])).toEqual([undefined]);
});

test("a block counts as pruned only if no quorum still has it", async () => {
  const [gone, kept] = [says([pruned]), says([settled])];
  expect(await find([gone, gone, kept, kept])).toMatchObject([found]);
  expect(await find([gone, gone, kept, down])).toEqual([{ kind: "pruned", height: 7 }]);
});

test("a liar can neither hide that validators have forgotten blocks, nor claim it for them", async () => {
  const since = (forgottenUntil: bigint) => says([unknown], { forgottenUntil });
  const absent = (forgottenUntil: number) => [{ kind: "absent", forgottenUntil }];
  expect(await find([since(0n), since(50n), since(60n), down])).toEqual(absent(50));
  expect(await find([since(99n), since(0n), since(0n), down])).toEqual(absent(0));
});
