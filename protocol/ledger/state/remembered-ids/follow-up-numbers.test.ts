import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { toHex } from "../../../codec/binary-reader-writer.ts";
import { originalIdOf, referenceOfNumber } from "../../../codec/follow-up.ts";
import { maxFollowUps } from "../../../codec/record-types.ts";
import { outcomesOf } from "../../payments/bundle-execution.ts";
import { batchOf, bundle, delegating, message, type PaymentFields, testChain } from "../../testing/chain.ts";
import { receiptOf } from "../receipt-codes.ts";

const sequence = {
  type: "return",
  original: new Uint8Array(16).fill(0x47),
  occurrence: 7,
  debtor: 0,
  creditor: 2,
} as const;

const numbered = (id: number, number: number, amount = 100): PaymentFields => ({
  id,
  type: "return",
  number,
  occurrence: sequence.occurrence,
  amount,
  reference: BigInt(`0x${toHex(referenceOfNumber(sequence, number))}`),
});

describe.each(["message", "bundle"] as const)("in a %s", (route) => {
  function createBank() {
    const chain = testChain(delegating(2 ** 50));
    return (id: string, payment: PaymentFields) => {
      const sent = route === "bundle" ? bundle(chain, [{ ...payment, message: id }]) : message(chain, id, [payment]);
      const [outcome] = chain.execute([batchOf(sent)]).messages.flatMap(outcomesOf);
      return receiptOf(outcome?.codes[0] ?? -1)?.name ?? "no outcome";
    };
  }

  test("a number is executed once, and the message that lost it may come again with the next", () => {
    const send = createBank();
    expect([send("a", numbered(1, 1)), send("b", numbered(2, 1)), send("b", numbered(2, 2))]).toEqual([
      "settled",
      "no outcome",
      "settled",
    ]);
  });

  test("a rejected return keeps its number, which leaves no gap, and frees its own id", () => {
    const send = createBank();
    expect([send("a", numbered(1, 1, 2 ** 40)), send("b", numbered(1, 1)), send("b", numbered(1, 2))]).toEqual([
      "insufficient-funds",
      "no outcome",
      "settled",
    ]);
  });
});

test("a message with a taken number executes none of its payments", () => {
  const chain = testChain();
  const balance = () => chain.ledger.accounts.columns.balance[2];
  chain.execute([batchOf(message(chain, "a", [numbered(1, 1)]))]);
  const before = balance();
  chain.execute([
    batchOf(message(chain, "b", [{ id: 9 }, numbered(2, 1)]), message(chain, "c", [numbered(3, 2), numbered(4, 2)])),
  ]);
  expect(balance()).toBe(before);
});

test("a number's reference gives the original's id back, and is no UUID that a bank could state", async () => {
  const id = fc.uint8Array({ minLength: 16, maxLength: 16 }).map((bytes) => bytes.with(6, bytes[6]! & 0x7f));
  await fc.assert(
    fc.property(id, fc.integer({ min: 1, max: maxFollowUps }), (original, number) => {
      const reference = referenceOfNumber({ ...sequence, original }, number);
      const rest = { amount: 1, currency: 978, valueDate: 0, uetr: original, commitment: new Uint8Array(24) };
      expect(originalIdOf({ ...sequence, ...rest, number, reference })).toEqual(original);
      expect(reference[6]).toBeGreaterThan(0x7f);
    }),
  );
});
