import { expect, onTestFinished, test, vi } from "vitest";
import type { PaymentMessage } from "../../../codec/payment-message.ts";
import { readPending } from "../../../codec/pending-payment.ts";
import { createAccounts } from "../../state/accounts/accounts.ts";
import type { ActionDocument } from "../../state/governance/action.ts";
import { SortedList } from "../../state/pending/sorted-list.ts";
import { PendingTable } from "../../state/pending/table.ts";
import { receiptOf } from "../../state/receipt-codes.ts";
import { executeAt, message, type PaymentFields, testChain } from "../../testing/chain.ts";
import { decisionOn, pendingAccounts } from "../../testing/pending-samples.ts";

const nameOf = (code: number) => receiptOf(code)?.name;

/** Every account has 1,000 minor units. Bank n has its euros in account 2n. */
function start() {
  const chain = testChain({ accounts: pendingAccounts });
  let time = chain.genesis.time;
  let serial = 0;
  const sign = (payments: readonly PaymentFields[], institution = 0) =>
    message(chain, `m${serial++}`, payments, { expiry: time + 60_000, institution });
  function run(messages: readonly PaymentMessage[], afterMs = 1_000, actions: readonly ActionDocument[] = []) {
    time += afterMs;
    const done = executeAt(chain, time, messages, actions);
    const codes = done.messages.flatMap((each) => Array.from(each.codes, nameOf));
    return { ...done, codes, settled: done.resolutions.filter(({ code }) => code === 0).map(({ payment }) => payment) };
  }
  const reorder = (file: PaymentMessage, index: number, change: string, institution = 0) =>
    sign([decisionOn(file, index, "reorder", change)], institution);
  const amounts = () =>
    chain.ledger.pending
      .queueOf(0)!
      .take(0, 100)
      .map(({ amount }) => amount);
  return { chain, sign, run, reorder, amounts, now: () => time };
}

test("a payment keeps its place when its priority changes, also after a snapshot", () => {
  const { chain, sign, run, reorder, amounts } = start();
  const file = sign([2_000, 2_001, 2_002, 2_003].map((amount) => ({ id: amount, amount })));
  run([file, reorder(file, 3, "HIGH"), reorder(file, 1, "HIGH")]);
  expect(amounts()).toEqual([2_001, 2_003, 2_000, 2_002]);
  run([reorder(file, 3, "INCR"), reorder(file, 0, "DECR"), sign([{ id: 1, amount: 2_004 }])]);
  chain.reopen();
  expect(amounts()).toEqual([2_003, 2_001, 2_002, 2_000, 2_004]);
  run([reorder(file, 1, "NORM"), reorder(file, 3, "NORM")]);
  expect(amounts()).toEqual([2_003, 2_001, 2_002, 2_000, 2_004]);
});

test("a payment that its bank moves to the front settles in that block, and its resolution hides the place", () => {
  const { sign, run, reorder } = start();
  const file = sign([5_000, 300].map((amount) => ({ id: amount, amount, priority: "HIGH" })));
  expect(run([file]).codes).toEqual(["queued", "queued"]);
  expect(run([reorder(file, 1, "INCR")]).settled).toMatchObject([{ record: { amount: 300 }, place: 0 }]);
});

test("a scheduled payment is judged with the priority that it has by then", () => {
  const { sign, run, reorder, now } = start();
  const file = sign([
    { id: 1, amount: 5_000, priority: "HIGH" },
    ...[2, 3].map((id) => ({ id, amount: id, notBefore: Math.ceil(now() / 1_000) + 5 })),
  ]);
  expect(run([file, reorder(file, 2, "URGT"), reorder(file, 2, "INCR")]).codes.slice(3)).toEqual([
    "applied",
    "not-allowed",
  ]);
  expect(run([], 10_000).settled).toMatchObject([{ record: { amount: 3 }, priority: "URGT" }]);
});

test("a scheduled payment whose priority was lowered no longer overtakes the queue", () => {
  const { sign, run, reorder, amounts, now } = start();
  const file = sign([
    { id: 1, amount: 5_000, priority: "HIGH" },
    { id: 2, amount: 2, priority: "URGT", notBefore: Math.ceil(now() / 1_000) + 5 },
  ]);
  expect(run([file, reorder(file, 1, "NORM")]).codes.at(-1)).toBe("applied");
  expect(run([], 10_000).settled).toEqual([]);
  expect(amounts()).toEqual([5_000, 2]);
});

test("another bank cannot reorder a payment, and a message has room for one reorder", () => {
  const { sign, run, reorder, amounts } = start();
  const file = sign([2_000, 2_001].map((amount) => ({ id: amount, amount })));
  const twice = sign(["URGT", "INCR"].map((change) => decisionOn(file, 1, "reorder", change)));
  run([file]);
  expect(run([reorder(file, 1, "URGT", 1), twice]).codes).toEqual(["not-the-owner", "not-allowed", "not-allowed"]);
  expect(amounts()).toEqual([2_000, 2_001]);
});

test("each reorder uses an id of its bank's share, which then still cancels, while others pay", () => {
  const { sign, run, reorder } = start();
  const file = sign([{ id: 1, amount: 5_000 }]);
  const limit = { kind: "set-share", bic: "QSWADEFFXXX", share: { ids: 15 } } as const;
  run([file], 1_000, [limit]);
  const { codes } = run(Array.from({ length: 12 }, () => reorder(file, 0, "INCR")));
  // The file has used one id, and its payment reserves four.
  expect(codes).toEqual([...Array(10).fill("applied"), "share-full", "share-full"]);
  const other = sign([{ id: 2, amount: 1, debtor: 2, creditor: 4 }], 1);
  expect(run([other, sign([decisionOn(file, 0, "cancel")])]).codes).toEqual(["settled", "applied"]);
});

test("places end at their bound, where payments keep the order of their arrival", () => {
  const { chain, sign, run } = start();
  run([sign([{ id: 1, amount: 5_000 }])]);
  const payment = readPending(chain.ledger.pending.entries()[0]!.bytes);
  const table = new PendingTable(createAccounts([chain.ledger.accounts.fields(0)]));
  const bound = 2 ** 31 - 1;
  for (const [position, place] of [bound, -bound, bound].entries()) table.add({ ...payment, position, place });
  expect([table.placeAtFront(0), table.placeAtEnd(0)]).toEqual([-bound, bound]);
  expect(
    table
      .queueOf(0)!
      .take(0, 3)
      .map(({ position }) => position),
  ).toEqual([1, 0, 2]);
});

/** Counts from now on how often the ledger compares two items of a sorted list, or takes one out to examine it. */
function countWork() {
  let steps = 0;
  const lists = SortedList.prototype as unknown as Record<"locate" | "take", (...args: unknown[]) => unknown[]>;
  const { locate, take } = lists;
  vi.spyOn(lists, "take").mockImplementation(function (this: unknown, ...args) {
    const items = take.apply(this, args);
    steps += items.length;
    return items;
  });
  vi.spyOn(lists, "locate").mockImplementation(function (this: { compare: (a: unknown, b: unknown) => number }, key) {
    const { compare } = this;
    this.compare = (a, b) => {
      steps += 1;
      return compare(a, b);
    };
    const found = locate.call(this, key);
    this.compare = compare;
    return found;
  });
  onTestFinished(() => void vi.restoreAllMocks());
  return () => steps;
}

test("with 10,000 waiting, a reorder takes under 100 steps, brings on no round, and holds up no other bank", () => {
  const { sign, run, reorder } = start();
  const files = [0, 1].map((part) =>
    sign(Array.from({ length: 5_000 }, (_, i) => ({ id: 1 + 5_000 * part + i, amount: 5_000 }))),
  );
  expect(run(files).codes.filter((code) => code === "queued")).toHaveLength(10_000);
  const steps = countWork();
  const changes = ["INCR", "URGT", "DECR", "HIGH", "NORM"];
  let serial = 0;

  /** Runs 200 ms of blocks, in which another bank's payment waits for a third one's. Returns the steps that they took. */
  function runBlocks(reordersPerBlock: number): number {
    const before = steps();
    const settledIn: number[] = [];
    for (let block = 0; block < 10; block++) {
      const reorders = Array.from({ length: reordersPerBlock }, () =>
        reorder(files[++serial % 2]!, (serial * 7_919) % 5_000, changes[serial % 5]!),
      );
      const pay = (from: number, to: number) =>
        sign([{ id: 20_000 + serial++, amount: 4_000, debtor: 2 * from, creditor: 2 * to }], from);
      const { codes, settled } = run([...reorders, ...(block === 0 ? [pay(1, 2), pay(2, 1)] : [])], 20);
      expect(codes.slice(0, reordersPerBlock)).toEqual(reorders.map(() => "applied"));
      settledIn.push(...settled.map(() => block));
    }
    expect(settledIn).toEqual([4, 4]);
    return steps() - before;
  }

  const quiet = runBlocks(0);
  const perReorder = (runBlocks(20) - quiet) / 200;
  expect(perReorder).toBeGreaterThan(10);
  expect(perReorder).toBeLessThan(100);
});
