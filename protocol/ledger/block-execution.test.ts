import { describe, expect, test } from "vitest";
import { runToCompletion } from "../../lib/async/cooperative-scheduler.ts";
import { unwrap } from "../codec/testing/unwrap.ts";
import { openLedger } from "./block-execution.ts";
import { decodeSnapshot } from "./snapshot-codec.ts";
import { type ReceiptName, receiptCode } from "./state/receipt-codes.ts";
import { createMemoryIds } from "./state/remembered-ids/in-memory.ts";
import {
  batchOf,
  bundle,
  delegating,
  ledgerOptionsOf,
  message,
  type PaymentFields,
  signAction,
  testChain,
} from "./testing/chain.ts";

const codesOf = (codes: Uint8Array | undefined) => [...(codes ?? [])];
const named = (...names: ReceiptName[]) => names.map(receiptCode);

describe("a payment", () => {
  test("moves money between two accounts of one currency, and the root changes", () => {
    const chain = testChain();
    const before = chain.ledger.executed.root;
    const { messages, root } = chain.execute([batchOf(message(chain, "m1", [{ id: 1, amount: 250 }]))]);
    expect(messages).toMatchObject([{ institution: 0, payments: 1, settled: 1, creditors: [1] }]);
    expect([chain.ledger.accounts.columns.balance[0], chain.ledger.accounts.columns.balance[2]]).toEqual([
      99_999_750, 100_000_250,
    ]);
    expect(root).not.toBe(before);
  });

  const rejections: readonly [ReceiptName, PaymentFields][] = [
    ["unknown-debtor", { id: 1, debtor: 800 }],
    ["unknown-creditor", { id: 1, creditor: 800 }],
    ["not-the-owner", { id: 1, debtor: 2, creditor: 0 }],
    ["forgotten-date", { id: 1, valueDate: 20_251_227 }],
    ["future-date", { id: 1, valueDate: 20_260_111, instant: true }],
    ["wrong-currency", { id: 1, currency: 840 }],
    ["wrong-currency", { id: 1, creditor: 3 }],
    ["zero-amount", { id: 1, amount: 0 }],
    ["insufficient-funds", { id: 1, amount: 100_000_001 }],
    ["payment-limit", { id: 1, debtor: 1, creditor: 3, currency: 840, amount: 1_000_001 }],
  ];
  test.each(rejections)("%s is a receipt, not an exception, and moves nothing", (name, payment) => {
    const chain = testChain();
    const { messages } = chain.execute([batchOf(message(chain, "m1", [payment, { id: 2 }]))]);
    expect(codesOf(messages[0]?.codes)).toEqual([receiptCode(name), 0]);
    expect(chain.ledger.accounts.columns.balance[0]).toBe(99_999_900);
  });

  test("the day's limit counts debits of one UTC day, and begins again the next", () => {
    const chain = testChain();
    const usd = (id: number): PaymentFields => ({ id, debtor: 1, creditor: 3, currency: 840, amount: 900_000 });
    const pay = (id: number, minutes: number, valueDate = 20_260_101) => {
      const expiry = chain.genesis.time + 23 * 3_600_000 + minutes * 60_000;
      return codesOf(
        chain.execute([batchOf(message(chain, `m${id}`, [{ ...usd(id), valueDate }], { expiry }))], {}, { minutes })
          .messages[0]?.codes,
      );
    };
    expect(pay(1, 1)).toEqual([0]);
    expect(pay(2, 1)).toEqual(named("day-limit"));
    expect(pay(3, 24 * 60, 20_260_102)).toEqual([0]);
  });
});

describe("exactly once", () => {
  test("a UETR is executed once; a rejected payment does not consume it", () => {
    const chain = testChain();
    const first = chain.execute([batchOf(message(chain, "m1", [{ id: 7, amount: 100_000_001 }, { id: 8 }]))]);
    expect(codesOf(first.messages[0]?.codes)).toEqual([receiptCode("insufficient-funds"), 0]);
    const second = chain.execute([batchOf(message(chain, "m2", [{ id: 7 }, { id: 8 }, { id: 7 }]))]);
    expect(codesOf(second.messages[0]?.codes)).toEqual([0, ...named("duplicate-payment", "duplicate-payment")]);
  });

  test("a message ordered twice has one set of receipts, and its signature is checked once", () => {
    const chain = testChain();
    const batch = batchOf(message(chain, "m1", [{ id: 1 }]));
    let checks = 0;
    const authentic = () => ++checks > 0;
    chain.execute([batch], {}, { authentic });
    expect(chain.execute([batch], {}, { authentic }).messages).toEqual([]);
    expect(checks).toBe(1);
    expect(chain.ledger.accounts.columns.balance[0]).toBe(99_999_900);
  });

  test("another institution may use the same UETR", () => {
    const chain = testChain();
    chain.execute([batchOf(message(chain, "m1", [{ id: 1 }]))]);
    const other = message(chain, "m1", [{ id: 1, debtor: 2, creditor: 0 }], { institution: 1 });
    expect(codesOf(chain.execute([batchOf(other)]).messages[0]?.codes)).toEqual([0]);
  });
});

describe("a message", () => {
  test("with a bad signature, of another chain, expired or beyond the window is rejected whole", () => {
    const chain = testChain();
    const one = [{ id: 1 }];
    const run = (of: ReturnType<typeof message>, authentic = true) =>
      codesOf(chain.execute([batchOf(of)], {}, { authentic }).messages[0]?.codes);
    expect(run(message(chain, "a", one), false)).toEqual(named("bad-signature"));
    expect(run(message(chain, "b", one, { chainId: chain.ledger.executed.root }))).toEqual(named("bad-signature"));
    expect(run(message(chain, "c", one, { expiry: chain.genesis.time }))).toEqual(named("expired"));
    expect(run(message(chain, "d", one, { expiry: chain.genesis.time + 2 * 86_400_000 }))).toEqual(named("expired"));
    expect(run(message(chain, "e", one, { institution: 40 }))).toEqual(named("unknown-institution"));
    expect(run(message(chain, "f", one))).toEqual([0]);
  });

  test("atomic: one failure rolls everything back, and no id is consumed", () => {
    const chain = testChain();
    const bad = message(chain, "m1", [{ id: 1 }, { id: 2, amount: 0 }, { id: 3 }], { atomic: true });
    const { messages } = chain.execute([batchOf(bad)]);
    expect(codesOf(messages[0]?.codes)).toEqual(named("atomic-abort", "zero-amount", "atomic-abort"));
    expect(messages[0]?.creditors).toEqual([]);
    expect(chain.ledger.accounts.columns.balance[0]).toBe(100_000_000);
    const good = message(chain, "m2", [{ id: 1 }, { id: 3 }], { atomic: true });
    expect(codesOf(chain.execute([batchOf(good)]).messages[0]?.codes)).toEqual([0, 0]);
  });
});

test("an expired payment of a suspended institution is rejected as expired", () => {
  const chain = testChain(delegating());
  const suspend = signAction(chain, { kind: "suspend-institution", bic: "QSWADEFFXXX" }, 0);
  chain.execute([], { governance: [suspend] });
  const both = [message(chain, "m1", [{ id: 1 }]), bundle(chain, [{ id: 2, message: "m2" }])];
  const { messages } = chain.execute([batchOf(...both)], {}, { minutes: 120 });
  expect(messages.map(({ codes }) => codesOf(codes))).toEqual([named("expired"), named("expired")]);
});

describe("governance", () => {
  test("funds, suspends and resumes, each once", () => {
    const chain = testChain();
    const fund = signAction(
      chain,
      { kind: "fund", institution: "QSWADEFFXXX", currency: "EUR", amount: 500, reference: "T2-1" },
      0,
    );
    expect(chain.execute([], { governance: [fund] }).governance).toMatchObject([{ granted: true }]);
    expect(chain.ledger.accounts.columns.balance[0]).toBe(100_000_500);
    expect(chain.execute([], { governance: [fund] }).governance).toMatchObject([
      { granted: false, reason: "the proposal was executed before" },
    ]);
    const suspend = signAction(chain, { kind: "suspend-institution", bic: "QSWBUS33XXX" }, 1);
    chain.execute([], { governance: [suspend] });
    expect(codesOf(chain.execute([batchOf(message(chain, "m1", [{ id: 1 }]))]).messages[0]?.codes)).toEqual(
      named("suspended"),
    );
  });

  test("without the signatures of the governance set nothing happens", () => {
    const chain = testChain({}, { verify: () => false });
    const fund = signAction(
      chain,
      { kind: "fund", institution: "QSWADEFFXXX", currency: "EUR", amount: 500, reference: "T2-2" },
      0,
    );
    expect(chain.execute([], { governance: [fund] }).governance).toMatchObject([{ granted: false }]);
    expect(chain.ledger.isAdmissibleInBlock(fund)).toBe(false);
  });

  test("a change of the set moves at most F power and reuses no key; it takes effect with the next epoch", () => {
    const chain = testChain();
    const members = chain.genesis.members.map((member) => ({ ...member, proofOfPossession: "00".repeat(96) }));
    const fresh = (n: number) => {
      return { ...members[0]!, id: `new-${n}`, blsKey: `${n}`.repeat(96), peerKey: `${n}`.repeat(64) };
    };
    const two = signAction(chain, { kind: "set-members", members: [...members, fresh(1), fresh(2)] }, 0);
    expect(two.closesEpoch).toBe(true);
    expect(chain.execute([], { governance: [two] }, { closing: true }).governance[0]?.reason).toBe(
      "the change would move 2 voting power, more than the 1 that the chain can lose",
    );
    const one = signAction(chain, { kind: "set-members", members: [...members, fresh(1)] }, 1);
    chain.execute([], { governance: [one] }, { closing: true });
    const closing = chain.blocks.at(-1);
    if (!closing) throw new Error("no block");
    const config = chain.ledger.nextEpoch(closing);
    expect([config.epoch, config.members.length, config.anchor.hash]).toEqual([2, 5, closing.hash]);
    const back = signAction(chain, { kind: "set-members", remove: ["new-1"] }, 2);
    expect(chain.execute([], { governance: [back] }, { closing: true }).governance).toMatchObject([{ granted: true }]);
    const again = signAction(chain, { kind: "set-members", members: [...members, fresh(1)] }, 3);
    expect(chain.execute([], { governance: [again] }, { closing: true }).governance[0]?.reason).toBe(
      "new-1: a key is never used again",
    );
  });
});

describe("snapshots", () => {
  test("a restored ledger has the same root and goes on the same way", () => {
    const ids = createMemoryIds();
    const chain = testChain({}, { ids });
    for (let i = 0; i < 20; i++)
      chain.execute(
        [batchOf(message(chain, `m${i}`, [{ id: i }, { id: 1_000 + i, amount: i }]))],
        {},
        i % 4 === 0 ? { reveal: new Uint8Array(96).fill(i) } : {},
      );
    const parts = chain.ledger.snapshot();
    const content = unwrap(decodeSnapshot(parts));
    const noIds = { ...ids, add: () => true, find: () => undefined };
    const restored = openLedger({ ...ledgerOptionsOf(chain), ids: noIds }, content);
    expect(restored.executed).toEqual(chain.ledger.executed);
    expect(restored.snapshot()).toEqual(parts);
    const next = batchOf(message(chain, "next", [{ id: 5_000 }]));
    const expected = chain.execute([next]);
    const block = chain.blocks.at(-1);
    if (!block) throw new Error("no block");
    restored.begin(block);
    runToCompletion(restored.apply(next, () => true));
    expect(restored.end().root).toBe(expected.root);
  });
});
