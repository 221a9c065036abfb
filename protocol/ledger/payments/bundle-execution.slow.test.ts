import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { toHex } from "../../codec/binary-reader-writer.ts";
import { hashEntry } from "../../codec/payment-bundle.ts";
import { decodeOutcome, encodeOutcome } from "../block-outcome.ts";
import { type ReceiptName, receiptOf } from "../state/receipt-codes.ts";
import {
  batchOf,
  bundle,
  delegate,
  delegating,
  type EntryFields,
  message,
  signAction,
  type TestChain,
  testChain,
} from "../testing/chain.ts";
import { outcomesOf } from "./bundle-execution.ts";

const names = (codes: Uint8Array | undefined) => [...(codes ?? [])].map((code) => receiptOf(code)?.name);
const executeEntries = (chain: TestChain, ...entries: readonly EntryFields[]) =>
  names(chain.execute([batchOf(bundle(chain, entries))]).messages[0]?.codes);

const dollars = { debtor: 1, creditor: 3, currency: 840 } as const;

test("payments of many institutions settle under one signature, and outcomes name their institutions", () => {
  const chain = testChain(delegating());
  const entries = [
    { message: "a", id: 1, amount: 250 },
    { message: "a", id: 1, institution: 1, debtor: 2, creditor: 4 },
    { message: "b", id: 2, amount: 0 },
  ];
  const made = bundle(chain, entries);
  const executed = chain.execute([batchOf(made)]);
  const [outcome] = executed.messages;
  expect(outcome).toMatchObject({ institution: 0xffff_ffff, payments: 3, settled: 2, creditors: [1, 2] });
  expect([0, 2, 4].map((account) => chain.ledger.accounts.columns.balance[account])).toEqual([
    99_999_750, 100_000_150, 100_000_100,
  ]);
  const entryOutcomes = Buffer.from(outcome?.entries ?? []);
  expect([0, 1, 2].map((i) => [entryOutcomes.readUInt32LE(72 * i), entryOutcomes.readUInt32LE(72 * i + 4)])).toEqual([
    [0, 1],
    [1, 2],
    [0, 0xffff_ffff],
  ]);
  for (const i of [0, 1, 2]) {
    const entry = made.records.subarray(128 * i, 128 * i + 128);
    expect(entryOutcomes.toString("hex", 72 * i + 8, 72 * i + 72)).toBe(
      toHex(entry.subarray(80, 112)) + toHex(hashEntry(entry)),
    );
  }
  const { height, root, receiptsRoot, messages } = executed;
  const kept = {
    height,
    root,
    receiptsRoot,
    messages,
    granted: [],
    resolutions: [],
    closings: [],
    sweeps: [],
    notifications: [],
  };
  expect(decodeOutcome(encodeOutcome(kept))).toEqual({ kind: "ok", value: kept });
});

test("a large bundle executes in steps of 256 entries, yielding to votes in between", () => {
  const [chain, other] = [testChain(delegating()), testChain(delegating())];
  const entries = Array.from({ length: 600 }, (_, id) => ({ message: `m${id}`, id, amount: 1 }));
  const batch = batchOf(bundle(chain, entries));
  other.execute([batch]);
  const { ledger } = chain;
  const paid = () => 100_000_000 - ledger.accounts.columns.balance[0]!;
  ledger.begin(other.blocks[0]!);
  const steps = ledger.apply(batch, () => true);
  expect(Array.from(steps, paid)).toEqual([256, 512, 600]);
});

describe("a bad entry is rejected without affecting the others", () => {
  const bad: readonly [ReceiptName, Partial<EntryFields>][] = [
    ["unknown-institution", { institution: 40 }],
    ["bad-signature", { institution: 3, debtor: 6 }],
    ["suspended", { institution: 2, debtor: 4 }],
    ["expired", { expiry: 1 }],
    ["expired", { expiry: 2 ** 52 }],
    ["not-the-owner", { debtor: 2, creditor: 0 }],
    ["delegate-limit", { amount: 100_001 }],
    ["delegate-limit", { ...dollars }],
    ["duplicate-payment", { id: 1 }],
    ["repeated-message", { message: "good" }],
  ];
  test.each(bad)("%s: %o", (name, changes) => {
    const genesis = delegating(100_000);
    const institutions = (genesis.institutions ?? []).map((each, i) => {
      const limits = [{ currency: "EUR", perPaymentLimit: 100_000 }];
      return { ...each, delegate: { key: i === 3 ? "ab".repeat(32) : delegate, limits } };
    });
    const chain = testChain({ ...genesis, institutions });
    const bic = institutions[2]?.bic ?? "";
    const suspend = signAction(chain, { kind: "suspend-institution", bic }, 0);
    chain.execute([], { governance: [suspend] });
    const good = { message: "good", id: 1 };
    const receipts = executeEntries(chain, good, { message: "bad", id: 2, ...changes }, { message: "last", id: 3 });
    expect(receipts).toEqual(["settled", name, "settled"]);
  });

  test("a forged bundle and one of another chain or zone pay nothing", () => {
    const chain = testChain(delegating());
    const entry = [{ message: "m", id: 1 }];
    const run = (of: ReturnType<typeof bundle>, authentic = true) => {
      const [outcome] = chain.execute([batchOf(of)], {}, { authentic }).messages;
      // Any sender can submit such an entry, so it does not decide the message that it stands for.
      if (outcome) expect(outcomesOf(outcome)).toHaveLength(outcome.settled);
      return names(outcome?.codes);
    };
    expect(run(bundle(chain, entry), false)).toEqual(["bad-signature"]);
    expect(run(bundle(chain, entry, { chainId: chain.ledger.executed.root }))).toEqual(["bad-signature"]);
    expect(run(bundle(chain, entry, { delegate: "ab".repeat(32) }))).toEqual(["bad-signature"]);
    expect(run(bundle(chain, entry, { zone: 2 }))).toEqual(["unknown-institution"]);
    expect(run(bundle(chain, entry))).toEqual(["settled"]);
  });
});

describe("a delegate", () => {
  test("that is named again pays nothing of what it signed before", () => {
    const chain = testChain(delegating());
    const { bic } = chain.genesis.institutions[0]!;
    const limits = [{ currency: "EUR", perPaymentLimit: 1_000 }];
    const order = [undefined, { key: delegate, limits }].map((named, nonce) =>
      signAction(chain, { kind: "delegate-institution", bic, delegate: named }, nonce),
    );
    const entry = { message: "m", id: 1 };
    chain.execute([], { governance: order });
    const { time } = chain.blocks.at(-1)!.header;
    const codes = [time - 1, time].map((signedAt) =>
      names(chain.execute([batchOf(bundle(chain, [entry], { signedAt }))]).messages[0]?.codes),
    );
    expect(codes).toEqual([["bad-signature"], ["settled"]]);
  });

  test("pays up to its limit of a day, which the institution's own payments do not use up", () => {
    const chain = testChain(delegating(1_000, 1_500));
    const entry = (id: number, amount: number) => ({ message: `m${id}`, id, amount });
    const receipts = executeEntries(chain, entry(1, 1_000), entry(2, 501), entry(3, 500), entry(4, 1));
    expect(receipts).toEqual(["settled", "delegate-limit", "settled", "delegate-limit"]);
    expect(chain.execute([batchOf(message(chain, "own", [{ id: 5, amount: 5_000 }]))]).messages[0]?.settled).toBe(1);
    const expiry = chain.genesis.time + 26 * 3_600_000;
    const valueDate = 20_260_102;
    // The institution's own first payment of a day also resets the delegate's daily total.
    chain.execute([batchOf(message(chain, "next", [{ id: 6, valueDate }], { expiry }))], {}, { minutes: 24 * 60 });
    expect(executeEntries(chain, { ...entry(7, 1_000), expiry, valueDate })).toEqual(["settled"]);
  });
});

describe("an entry has the same outcome as the message that it stands for", () => {
  test("once: in another bundle, as its institution's own message, or before one", () => {
    const chain = testChain(delegating());
    const entry = { message: "m", id: 1 };
    const receipts = executeEntries(chain, entry, { message: "poor", id: 2, amount: 900_000_000 });
    expect(receipts).toEqual(["settled", "insufficient-funds"]);
    expect(chain.execute([batchOf(message(chain, "m", [{ id: 1 }]))]).messages).toEqual([]);
    chain.execute([batchOf(message(chain, "own", [{ id: 3 }]))]);
    const gift = { message: "gift", id: 4, institution: 1, debtor: 2, creditor: 0, amount: 90_000_000 };
    // A rejected entry stays rejected, even if money has arrived since.
    const again = [entry, { message: "poor", id: 2, amount: 900_000_000 }, { message: "own", id: 9 }];
    expect(executeEntries(chain, gift, ...again)).toEqual(["settled", ...again.map(() => "repeated-message")]);
    const { root } = chain.ledger.executed;
    expect(chain.execute([batchOf(bundle(chain, again))]).messages).toEqual([]);
    expect(chain.ledger.executed.root).not.toBe(root);
  });

  test("for any input, in any order", async () => {
    const payment = fc.record({
      message: fc.nat(12).map((n) => `m${n}`),
      id: fc.nat(14),
      institution: fc.nat(4),
      debtor: fc.nat(8),
      creditor: fc.nat(8),
      amount: fc.oneof(fc.nat(60_000), fc.constantFrom(0, 99_000_000, 2 ** 53 - 1)),
      currency: fc.constantFrom(978, 840),
      expiry: fc.constantFrom(0, 1, 2, 30, 5_000).map((hours) => 1_767_225_600_000 + hours * 3_600_000),
    });
    await fc.assert(
      fc.property(
        fc.array(fc.array(payment, { minLength: 1, maxLength: 8 }), { minLength: 1, maxLength: 5 }),
        (blocks) => {
          const [together, alone] = [testChain(delegating(2 ** 53 - 1)), testChain(delegating())];
          for (const entries of blocks) {
            const codes = executeEntries(together, ...entries).filter((name) => name !== "repeated-message");
            const messages = entries.map(({ message: id, institution, expiry, ...fields }) =>
              message(alone, id, [fields], { institution, expiry }),
            );
            const outcomes = alone.execute([batchOf(...messages)]).messages;
            expect(codes).toEqual(outcomes.flatMap(({ codes: one }) => names(one)));
            expect(together.ledger.accounts.columns.balance).toEqual(alone.ledger.accounts.columns.balance);
          }
        },
      ),
      { numRuns: 200 },
    );
  });
});
