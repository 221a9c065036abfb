import { expect, test } from "vitest";
import { codeIndexOf, maxListedRecalls, referenceOfNumber } from "../../protocol/codec/follow-up.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { ObjectStore } from "../stores/object-store.ts";
import { createBlobReader, createPack } from "./blobs.ts";
import {
  type BookedFollowUp,
  noRecalls,
  type RecallList,
  readRecalls,
  recallsAsOf,
  recallsOf,
  withFollowUps,
} from "./open-recalls.ts";

/** Each bank has the account with its own number. */
const owners = [0, 1, 2];

interface Terms {
  readonly payment?: number;
  readonly from?: number;
  readonly to?: number;
  readonly number?: number;
  readonly amount?: number;
  readonly occurrence?: number;
}

/** Each block is a day after the one before. */
function followUp(type: "notice" | "return", code: string, height: number, terms: Terms): BookedFollowUp {
  const { payment = 1, from: debtor = 0, to: creditor = 1, number = 1, amount = 0, occurrence = 7 } = terms;
  const original = new Uint8Array(Uint32Array.of(payment, 0, 0, 0).buffer);
  const sequence = { type, debtor, creditor, occurrence };
  const reference = referenceOfNumber({ ...sequence, original }, number);
  const unused = { uetr: original, commitment: new Uint8Array(0), currency: 978, valueDate: 2027_01_08 };
  const record = { ...unused, ...sequence, reference, number, amount, codeIndex: codeIndexOf(code) };
  return { record, height, time: height * dayMs };
}

const recall = (height: number, terms: Terms = {}) => followUp("notice", "DUPL", height, terms);
const answer = (status: string, height: number, terms: Terms = {}) =>
  followUp("notice", status, height, { from: 1, to: 0, amount: 1, ...terms });
const sendBack = (height: number) => followUp("return", "FOCR", height, { from: 1, to: 0, amount: 5 });

const listOf = (...followUps: BookedFollowUp[]) => withFollowUps(noRecalls, followUps, owners);
const heightsIn = (list: RecallList, bank = 1) => recallsOf(list, bank, owners).recalls.map(({ height }) => height);

test.each([
  ["stays through other answers", [recall(1), answer("PDCR", 2), answer("CNCL", 3), answer("RJCT", 4)], [1]],
  ["ends with its refusal", [recall(1), answer("RJCR", 2)], []],
  ["outlasts the refusal of the one before", [recall(1), recall(2, { number: 2 }), answer("RJCR", 3)], [2]],
  ["outlasts a third bank's refusal", [recall(1), answer("RJCR", 2, { from: 2 })], [1]],
  ["ends with a later return", [recall(1), sendBack(2)], []],
  ["outlasts an earlier return", [sendBack(1), recall(2)], [2]],
  ["of a netted payment ends with a return too", [recall(1, { occurrence: 0 }), sendBack(2)], []],
])("a recall %s", (_, followUps, heights) => {
  const list = listOf(...followUps);
  expect([0, 1, 2].map((bank) => heightsIn(list, bank))).toEqual([heights, heights, []]);
});

test("a restore opens again what the undone blocks had ended, and drops what they had opened", () => {
  const list = listOf(recall(1), answer("RJCR", 2), recall(3, { number: 2 }));
  expect([1, 2, 3].map((height) => heightsIn(recallsAsOf(list, height)))).toEqual([[1], [], [3]]);
});

test("a recall that has ended is dropped after 60 days, and an open one is not", () => {
  const list = listOf(recall(1), recall(1, { payment: 2 }), answer("RJCR", 2), recall(63, { payment: 3 }));
  expect(list.recalls.map(({ height, end }) => [height, end])).toEqual([
    [1, undefined],
    [63, undefined],
  ]);
});

test("a sender's recalls crowd out only its own, and the list then says so to their parties", () => {
  const flood = Array.from({ length: maxListedRecalls }, (_, payment) => recall(3, { payment: payment + 1 }));
  const full = listOf(recall(1, { from: 2 }), ...flood);
  expect(recallsOf(full, 1, owners).isIncomplete).toBe(false);
  const list = withFollowUps(full, [recall(4, { payment: 0 })], owners);
  expect([heightsIn(list, 0).length, heightsIn(list, 2)]).toEqual([maxListedRecalls, [1]]);
  expect([0, 1, 2].map((bank) => recallsOf(list, bank, owners).isIncomplete)).toEqual([true, true, false]);
});

test("a stored list is parsed once, however many banks ask for it", async () => {
  const stored = Buffer.from(JSON.stringify(listOf(recall(1))));
  const head = { recalls: { ...createPack("recalls").addRaw(stored), height: 1 }, indexed: 1 };
  const blobs = createBlobReader({ getPart: async () => stored } as unknown as ObjectStore);
  const [first, second] = [await readRecalls(blobs, head), await readRecalls(blobs, head)];
  expect(heightsIn(first, 0)).toEqual([1]);
  expect(second.recalls[0]).toBe(first.recalls[0]);
});
