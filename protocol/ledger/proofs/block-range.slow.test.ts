import * as fc from "fast-check";
import { expect, test } from "vitest";
import { concat, toHex } from "../../codec/binary-reader-writer.ts";
import type { SettlementLedger } from "../block-execution.ts";
import { type Books, bookRange } from "../bookings.ts";
import { bundle, message } from "../testing/chain.ts";
import { createSignedChain, restorePoint, type SignedChain } from "../testing/signed-chain.ts";
import { eraBlocks, eraEndOf } from "../trees/receipt-history-tree.ts";
import { rangeLeaves, verifyRange } from "./block-range.ts";
import { encodeRange } from "./block-range-codec.ts";
import { defaultTrustingPeriod } from "./trusting-period.ts";

const fund = {
  kind: "fund",
  institution: "QSWADEFFXXX",
  currency: "EUR",
  amount: 100_000_000,
  reference: "T2-1",
} as const;
const verify = (chain: SignedChain, bytes: Uint8Array) => verifyRange(bytes, [], chain.anchor, { now: chain.now() });

function sampleChain(): SignedChain {
  const chain = createSignedChain();
  chain.skip(2);
  chain.execute([
    message(chain, "a", [{ id: 1 }, { id: 2, amount: 0 }]),
    message(chain, "late", [{ id: 3 }], { expiry: 1 }),
  ]);
  chain.execute([], [fund]);
  chain.execute([bundle(chain, [{ message: "b", id: 4 }])]);
  chain.skip(3);
  return chain;
}

test("the golden range stays what it is", async () => {
  const chain = sampleChain();
  const range = encodeRange(chain.range(1, 6));
  expect(verify(chain, range).kind).toBe("proven");
  const vector = {
    chainId: chain.chainId,
    now: chain.now(),
    leaves: toHex(rangeLeaves(chain.range(1, 6))),
    range: toHex(range),
  };
  await expect(`${JSON.stringify(vector, undefined, 2)}\n`).toMatchFileSnapshot("../golden/block-range.json");
});

test("a range with any changed, omitted or added byte is refused", () => {
  const chain = sampleChain();
  const bytes = encodeRange(chain.range(2, 6));
  expect(verify(chain, bytes).kind).toBe("proven");
  const accepted = [...bytes.keys()].filter((at) =>
    [bytes.with(at, bytes[at]! ^ (1 << (at % 8))), concat(bytes.subarray(0, at), bytes.subarray(at + 1))].some(
      (changed) => verify(chain, changed).kind !== "refused",
    ),
  );
  expect(accepted).toEqual([]);
  expect(verify(chain, concat(bytes, Uint8Array.of(0))).kind).toBe("refused");
});

test("a range without a block, a message or its genesis document is refused, and so is an expired anchor", () => {
  const chain = sampleChain();
  const range = chain.range(1, 6);
  const [first, ...rest] = range.blocks;
  const changes = [
    ...range.blocks.map((_, i) => ({ blocks: range.blocks.toSpliced(i, 1) })),
    { blocks: [{ ...first!, messages: first!.messages.slice(0, 1) }, ...rest] },
    { genesis: new Uint8Array(0) },
    { genesis: range.genesis.with(100, 0) },
    { last: 7 },
  ];
  for (const change of changes) expect(verify(chain, encodeRange({ ...range, ...change })).kind).toBe("refused");
  expect(verifyRange(encodeRange(range), [], chain.anchor, { now: chain.now() + defaultTrustingPeriod })).toMatchObject(
    { undecided: "anchor-expired" },
  );
});

test("any range of a closed or the current era verifies", async () => {
  const chain = sampleChain();
  chain.skip(2 * eraBlocks + 500);
  const top = chain.ledger().executed.height;
  const property = fc.property(fc.integer({ min: 1, max: top }), fc.nat(eraBlocks), (first, more) => {
    expect(verify(chain, encodeRange(chain.range(first, Math.min(first + more, eraEndOf(first), top)))).kind).toBe(
      "proven",
    );
  });
  await fc.assert(property, { numRuns: 15 });
});

function book(balances: number[], ...input: Parameters<typeof bookRange>): Books {
  const booked = bookRange(...input);
  if (booked.kind === "refused") throw new Error(booked.reason);
  for (const { debit, credit, amount } of booked.bookings) {
    if (debit !== "outside") balances[debit] = (balances[debit] ?? 0) - amount;
    if (credit !== "outside") balances[credit] = (balances[credit] ?? 0) + amount;
  }
  return booked.books;
}

const balancesOf = ({ accounts }: SettlementLedger) => [...accounts.columns.balance.subarray(0, accounts.count)];

test("bookings add up to the ledger's balances", async () => {
  const amount = fc.integer({ min: 1, max: 150_000_000 });
  const account = {
    institution: fc.constantFrom("QSWADEFFXXX", "QSWBUS33XXX"),
    currency: fc.constantFrom("EUR", "CHF"),
  };
  const action = fc.oneof(
    fc.record({ kind: fc.constantFrom("fund", "withdraw"), ...account, amount, reference: fc.uuid() }),
    fc.record({ kind: fc.constant("open-account"), account: fc.record({ ...account, openingBalance: amount }) }),
  );
  const payments = fc.array(fc.record({ id: fc.nat(60), amount, creditor: fc.nat(9) }), { minLength: 1, maxLength: 4 });
  const property = fc.property(
    fc.array(fc.tuple(payments, payments, fc.array(action, { maxLength: 3 })), { minLength: 2 }),
    (steps) => {
      const chain = createSignedChain();
      for (const [i, [own, bundled, actions]] of steps.entries())
        chain.execute(
          [
            message(chain, `m${i}`, own),
            bundle(
              chain,
              bundled.map((each, j) => ({ ...each, message: `b${i} ${j}` })),
            ),
          ],
          actions,
        );
      const balances: number[] = [];
      book(balances, book(balances, undefined, chain.range(1, 1)), chain.range(2));
      expect(balances).toEqual(balancesOf(chain.ledger()));
    },
  );
  await fc.assert(property, { numRuns: 15 });
});

test("a restored chain continues the books from the restored height only", () => {
  const chain = sampleChain();
  const restored = createSignedChain(...restorePoint(chain.ledger()));
  const lost = chain.execute([message(chain, "lost", [{ id: 8, amount: 5 }])]);
  restored.execute([message(restored, "new", [{ id: 9, amount: 7 }])], [{ ...fund, reference: "T2-2" }]);
  restored.skip(1);
  expect(verify(restored, encodeRange(restored.range(lost))).kind).toBe("proven");
  expect(() => book([], book([], undefined, chain.range(1)), restored.range(lost + 1))).toThrow("another chain");
  expect(() => book([], undefined, restored.range(lost))).toThrow("the books need 1");
  const balances: number[] = [];
  book(balances, book(balances, undefined, chain.range(1), lost - 1), restored.range(lost));
  expect(balances).toEqual(balancesOf(restored.ledger()));
});
