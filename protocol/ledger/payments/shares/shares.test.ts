import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { PaymentMessage } from "../../../codec/payment-message.ts";
import type { GenesisDocument } from "../../state/genesis.ts";
import type { ActionDocument } from "../../state/governance/action.ts";
import { receiptOf } from "../../state/receipt-codes.ts";
import { dateAt, dayMs } from "../../state/remembered-ids/duplicate-window.ts";
import { createMemoryIds } from "../../state/remembered-ids/in-memory.ts";
import { receiptsRootKind } from "../../state/remembered-ids/kinds.ts";
import { resources } from "../../state/share-limits.ts";
import { spareSlots } from "../../state/shares/allocation.ts";
import { batchOf, bundle, delegate, message, type PaymentFields, signAction, testChain } from "../../testing/chain.ts";
import { decisionOn } from "../../testing/pending-samples.ts";
import { eraBlocks } from "../../trees/receipt-history-tree.ts";

type Fields = Partial<PaymentFields>;
const bicOf = (bank: number) => `Q${String(bank).padStart(3, "0")}DEFFXXX`;
const later = { valueDate: 20_260_110 };

function tally(codes: Iterable<number>) {
  const groups = Map.groupBy(codes, (code) => receiptOf(code)!.name);
  return Object.fromEntries([...groups].map(([name, { length }]) => [name, length]));
}

/** Bank n has account n, with 1,000 minor units, and pays 1 to the next bank unless a payment says otherwise. */
function start(
  defaultShare: GenesisDocument["defaultShare"] = {},
  banks = 4,
  options: Parameters<typeof testChain>[1] = {},
) {
  const limits = [{ currency: "EUR", perPaymentLimit: 1e9 }];
  const institutions = Array.from({ length: banks }, (_, i) => ({
    bic: bicOf(i),
    key: (200 + i).toString(16).padStart(64, "0"),
    delegate: { key: delegate, limits, decides: true },
  }));
  const account = { currency: "EUR", openingBalance: 1_000, confirmInstant: true, queue: true };
  const accounts = institutions.map(({ bic }) => ({ institution: bic, ...account }));
  const chain = testChain({ institutions, accounts, defaultShare }, options);
  let serial = 0;
  const now = () => chain.blocks.at(-1)?.header.time ?? chain.genesis.time;
  const payment = (debtor: number, fields: Fields) => {
    serial += 1;
    return {
      id: serial,
      reference: serial,
      debtor,
      creditor: (debtor + 1) % banks,
      amount: 1,
      valueDate: dateAt(now()),
      ...fields,
    };
  };
  const sign = (institution: number, each: readonly Fields[], changes = {}) => {
    const payments = each.map((fields) => payment(institution, fields));
    return message(chain, `m${serial}`, payments, { institution, expiry: now() + 10_000, ...changes });
  };
  const signBundle = (each: readonly (readonly [number, Fields])[]) =>
    bundle(
      chain,
      each.map(([institution, fields]) => ({
        ...payment(institution, fields),
        message: `m${serial}`,
        institution,
        expiry: now() + 10_000,
      })),
    );
  const run = (...messages: PaymentMessage[]) => {
    const batches = messages.map((each) => batchOf(each));
    return tally(chain.execute(batches, {}, { minutes: 1 / 600 }).messages.flatMap(({ codes }) => [...codes]));
  };
  const send = (bank: number, count: number, fields: Fields = {}) => run(sign(bank, Array(count).fill(fields)));
  const use = (bank: number) => chain.ledger.shareUse(bank)!;
  return {
    chain,
    sign,
    signBundle,
    run,
    send,
    use,
    pass: (ms: number) => chain.execute([], {}, { minutes: ms / 60_000 }),
    govern: (action: ActionDocument) =>
      chain.execute([], { governance: [signAction(chain, action)] }, { minutes: 1 / 600 }).governance[0]!.reason,
  };
}

test("a bank at its share is told to retry, also through its delegate, while the others pay", () => {
  const { chain, sign, signBundle, run, send, use, govern } = start({ ids: 21 });
  expect(send(0, 10, { type: "notice" })).toEqual({ delivered: 10 });
  const late = sign(0, [{}]);
  expect(chain.ledger.checkShare(late)).toContain("share of remembered ids");
  expect(run(late, sign(1, [{}]))).toEqual({ "share-full": 1, settled: 1 });
  const mixed = signBundle([0, 1].map((bank) => [bank, {}]));
  expect(chain.ledger.checkShare(mixed)).toBe("");
  expect(run(mixed)).toEqual({ "share-full": 1, settled: 1 });
  expect(use(0).used.ids).toBe(21);
  expect(govern({ kind: "set-share", bic: bicOf(0), share: { ids: 24 } })).toBe("");
  expect(run(late)).toEqual({ settled: 1 });
});

test("on a volume that is too small for the shares, a bank may have no more ids than stay free", () => {
  const { chain, sign, signBundle, send } = start({ ids: 100 });
  send(0, 10, { type: "notice" });
  const isTaken = (message: PaymentMessage, freeIds: number) => chain.ledger.checkIdRoom(message, freeIds) === "";
  expect([21, 20].map((freeIds) => isTaken(sign(0, [{}]), freeIds))).toEqual([true, false]);
  expect([11, 10].map((freeIds) => isTaken(sign(0, [{ type: "cancel" }]), freeIds))).toEqual([true, false]);
  expect(isTaken(sign(1, [{}]), 1)).toBe(true);
  expect(isTaken(signBundle([1, 0].map((bank) => [bank, {}])), 20)).toBe(false);
});

test("a volume that holds the rest of all shares takes a bank's messages, however many ids it has", () => {
  const { chain, sign, send, govern } = start({ ids: 2 });
  govern({ kind: "set-share", bic: bicOf(0), share: { ids: 25 } });
  send(0, 10, { type: "notice" });
  expect(chain.ledger.checkIdRoom(sign(0, [{}]), 10)).toBe("");
  expect(chain.ledger.checkIdRoom(sign(0, [{}]), 9)).toContain("its part of the volume");
});

test("rejections count towards the share, and forged, replayed or expired messages do not", () => {
  const { chain, sign, run, use } = start();
  const rejected = sign(0, [{ amount: 0 }]);
  run(rejected, rejected, sign(0, [{}], { expiry: 1 }));
  chain.execute([batchOf(sign(0, [{}]))], {}, { authentic: false, minutes: 0 });
  expect(use(0).used.ids).toBe(1);
});

test("refusals that are remembered for longer have a share of their own", () => {
  const { send } = start({ keptIds: 1 });
  const refusal = { refused: true, keep: true };
  const results = [refusal, refusal, later, {}].flatMap((fields) => Object.keys(send(0, 1, fields)));
  expect(results).toEqual(["refused", "share-full", "share-full", "settled"]);
});

test("a share comes back when its ids are forgotten, also after a restart", () => {
  const { chain, send, use, pass } = start({ ids: 24 }, 4, { from: eraBlocks - 1 });
  send(0, 10);
  send(0, 1);
  chain.reopen();
  pass(4 * dayMs);
  expect(send(0, 1)).toEqual({ "share-full": 1 });
  pass(dayMs);
  expect(use(0).used.ids).toBe(3);
  expect(send(0, 10)).toEqual({ settled: 10 });
});

test("a bank above its share still accepts, releases and cancels, but sends no useless decision", () => {
  const { sign, signBundle, run, send, govern } = start();
  const own = sign(1, [later, { review: true }]);
  const hold = sign(0, [{ instant: true }]);
  run(own, hold);
  govern({ kind: "set-share", bic: bicOf(1), share: { ids: 1 } });
  const cancel = decisionOn(own, 0, "cancel");
  expect(send(1, 1, { type: "cancel" })).toEqual({ "share-full": 1 });
  expect(run(sign(1, [cancel], { atomic: true }), sign(1, [cancel, {}]))).toEqual({ "share-full": 3 });
  expect(run(signBundle([[1, cancel]]))).toEqual({ applied: 1 });
  for (const decision of [decisionOn(own, 1, "accept"), decisionOn(hold, 0, "accept")])
    expect(run(sign(1, [decision]), sign(1, [decision]))).toEqual({ applied: 1, "share-full": 1 });
});

test("holds cost their receiver nothing, whether it answers in time or late", () => {
  const { sign, run, send, use, pass } = start();
  const holds = sign(0, [{ instant: true }, { instant: true }]);
  run(holds);
  expect(send(1, 1, decisionOn(holds, 0, "accept"))).toEqual({ applied: 1 });
  pass(60_000);
  expect(send(1, 1, decisionOn(holds, 1, "accept"))).toEqual({ "not-pending": 1 });
  expect([0, 1].map((bank) => use(bank).used.ids)).toEqual([7, 0]);
});

test("a bank without a free slot still makes the payments that need none", () => {
  const { send } = start({ waiting: 1, holds: 1 });
  send(0, 1, later);
  expect(send(0, 11, { amount: 100 })).toEqual({ "share-full": 11 });
  expect(send(0, 9, { amount: 100 })).toEqual({ settled: 9 });
  expect(send(0, 1, { instant: true })).toEqual({ held: 1 });
});

test("one of 150 banks cannot take the room for another's salaries, and its suspension frees its own", () => {
  const { send, use, govern, pass } = start({}, 150);
  for (let left = use(0).share.waiting + spareSlots; left > 0; left -= 8_000) {
    const count = Math.min(left, 8_000);
    expect(send(0, count, later)).toEqual({ scheduled: count });
  }
  expect(send(0, 1, later)).toEqual({ "share-full": 1 });
  expect(send(1, 1_000, later)).toEqual({ scheduled: 1_000 });
  govern({ kind: "suspend-institution", bic: bicOf(0) });
  while (pass(100).resolutions.length > 0);
  expect(use(0).used.waiting).toBe(0);
  expect(send(2, 2_000, later)).toEqual({ scheduled: 2_000 });
});

test.each([5_000, 1])("a gridlock resolves whatever waits in other banks' queues: payments of %i", (amount) => {
  const { chain, send, run } = start({}, 150);
  for (const bank of [2, 3, 4]) {
    expect(send(bank, 1, { creditor: 6, amount: 1_000 })).toEqual({ settled: 1 });
    expect(send(bank, 2_200, { creditor: bank === 2 ? 0 : 5, amount })).toEqual({ queued: 2_200 });
  }
  const before = chain.ledger.state.settledPayments;
  expect(send(0, 2_000, { amount: 50_000 })).toEqual({ queued: 2_000 });
  send(1, 1, { creditor: 0, amount: 100_000_000 });
  run();
  expect(chain.ledger.state.settledPayments - before).toBe(2_001);
});

test("governance divides the capacity, and cannot promise more than it", () => {
  const { govern, use } = start();
  const large = { kind: "set-share", bic: bicOf(0), share: { ids: 120_000_000 } } as const;
  expect(govern(large)).toContain("120000000 remembered ids, and the capacity allows 90000000");
  expect(govern({ kind: "set-capacity", paymentsPerDay: 10_000_000 }) + govern(large)).toBe("");
  expect([0, 1].map((bank) => use(bank).share.ids)).toEqual([120_000_000, 10_000_000]);
  expect(govern({ kind: "set-capacity", paymentsPerDay: 1 })).toContain("the capacity allows");
  expect(govern({ kind: "set-duplicate-window", days: 3 })).toContain("the capacity allows");
  expect(govern({ ...large, bic: bicOf(9) })).toContain("is not on the chain");
  govern({ ...large, share: {} });
  expect(use(1).share.ids).toBe(37_500_000);
});

const kinds: readonly Fields[] = [
  {},
  { amount: 600 },
  { amount: 600, priority: "HIGH" as const },
  { amount: 300, priority: "URGT" as const },
  { amount: 0 },
  { refused: true, keep: true },
  { type: "notice" },
  { instant: true },
  { review: true, amount: 600 },
  later,
];
const decision = fc.record({ on: fc.nat(), verdict: fc.constantFrom("accept", "reject", "cancel", "reorder") });
const step = fc.record({
  bank: fc.nat(1),
  records: fc.array(fc.oneof(fc.constantFrom(...kinds), decision), { minLength: 1, maxLength: 3 }),
  route: fc.constantFrom("message", "message", "atomic", "bundle"),
});
const blocks = fc.array(fc.array(step, { maxLength: 4 }), { minLength: 10, maxLength: 20 });

test("whatever banks send, every id is charged and the shares bound all that the ledger keeps", async () => {
  const property = fc.property(blocks, fc.integer({ min: 5, max: 80 }), (plan, ids) => {
    const { add, find, forget } = createMemoryIds();
    let stored = 0;
    const count: typeof add = (kind, ...rest) => {
      if (kind !== receiptsRootKind) stored += 1;
      return add(kind, ...rest);
    };
    const { sign, signBundle, run, use, pass } = start({ ids, keptIds: 3, holds: 2, waiting: 3 }, 2, {
      ids: { add: count, find, forget },
    });
    const sent = [sign(0, [{}])];
    for (const steps of plan) {
      const messages = steps.map(({ bank, records, route }) => {
        const fields = records.map((each) =>
          "on" in each ? decisionOn(sent[each.on % sent.length]!, 0, each.verdict, "INCR") : each,
        );
        if (route === "bundle") return signBundle(fields.map((each) => [bank, each]));
        sent.push(sign(bank, fields, { atomic: route === "atomic" }));
        return sent.at(-1)!;
      });
      if (messages.length > 0) run(...messages);
      else pass(60_000);
      expect(stored).toBeLessThanOrEqual(use(0).used.ids + use(1).used.ids);
      for (const { used, share } of [use(0), use(1)]) {
        // A released payment that waits on still reserves the id which its release has taken.
        const needed = { ...used, ids: used.ids - used.waiting };
        expect(resources.filter((resource) => needed[resource] > share[resource])).toEqual([]);
      }
    }
  });
  await fc.assert(property, { numRuns: 40 });
});
