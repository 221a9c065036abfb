import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { toHex } from "../../codec/binary-reader-writer.ts";
import { pendingId } from "../../codec/pending-payment.ts";
import { unwrap } from "../../codec/testing/unwrap.ts";
import { openLedger } from "../block-execution.ts";
import { decodeSnapshot } from "../snapshot-codec.ts";
import { receiptOf } from "../state/receipt-codes.ts";
import { dateAt, dayMs } from "../state/remembered-ids/duplicate-window.ts";
import { KeptIds } from "../state/remembered-ids/kept-ids.ts";
import { closingDailyAt } from "../testing/calendars.ts";
import {
  batchOf,
  bundle,
  delegating,
  ledgerOptionsOf,
  message,
  type PaymentFields,
  signAction,
  testChain,
} from "../testing/chain.ts";
import { eraBlocks } from "../trees/receipt-history-tree.ts";
import { outcomesOf } from "./bundle-execution.ts";

const routes = ["message", "bundle"] as const;
type Route = (typeof routes)[number];
const day = (offset: number) => dateAt(Date.UTC(2026, 0, 1) + offset * dayMs);

/** Begins on day 0, with so many blocks before the end of an era. Their ids are forgotten after five days. */
function createBank(blocks = 1) {
  const chain = testChain(delegating(), { from: eraBlocks - blocks });
  function execute(route: Route, id: string, payment: PaymentFields) {
    const expiry = (chain.blocks.at(-1)?.header ?? chain.genesis).time + 3_600_000;
    const sent =
      route === "bundle"
        ? bundle(chain, [{ ...payment, message: id, expiry }])
        : message(chain, id, [payment], { expiry });
    return chain.execute([batchOf(sent)]).messages.flatMap(outcomesOf)[0];
  }
  return {
    chain,
    execute,
    send: (...copy: Parameters<typeof execute>) => receiptOf(execute(...copy)?.codes[0] ?? -1)?.name ?? "no outcome",
    wait: (days: number) => chain.execute([], {}, { minutes: 24 * 60 * days }),
  };
}

describe.each(routes)("in a %s", (route) => {
  test("a cancelled payment for day 9 is not paid when its file comes again on day 6, but a new attempt is", () => {
    const { chain, execute, send, wait } = createBank(2);
    const payment = { id: 1, valueDate: day(9) };
    const id = BigInt(`0x${toHex(pendingId(execute(route, "file", payment)!.messageHash, 0))}`);
    expect(send("message", "recall", { id, type: "cancel", valueDate: day(9) })).toBe("applied");
    wait(6);
    chain.reopen();
    expect([chain.ledger.forgotten, chain.ledger.keptIds.countOf(0)]).toEqual([eraBlocks, 1]);
    expect(routes.map((other) => send(other, "file", payment))).toEqual(["no outcome", "no outcome"]);
    expect(send(route, "new attempt", payment)).toBe("scheduled");
  });

  test("a refused record uses up its message's id and nothing else, and reaches no creditor", () => {
    const { execute, send } = createBank();
    expect(execute(route, "file", { id: 1, refused: true })).toMatchObject({ settled: 0, creditors: [] });
    expect(send(route, "file", { id: 1 })).toBe("no outcome");
    expect(send(route, "new attempt", { id: 1 })).toBe("settled");
    for (const type of ["customer-transfer", "notice", "cancel"] as const)
      expect(send(route, type, { id: 1, type, refused: true })).toBe("refused");
    expect(send(route, "old", { id: 2, refused: true, valueDate: day(-9) })).toBe("forgotten-date");
  });

  test("a date beyond the horizon gets no verdict", () => {
    const { send, wait } = createBank();
    expect(send(route, "file", { id: 1, valueDate: day(11) })).toBe("no outcome");
    wait(1);
    expect(send(route, "file", { id: 1, valueDate: day(11) })).toBe("scheduled");
  });
});

test("no copy of a rejected message is admitted on any later day, by any route", async () => {
  const route = fc.constantFrom(...routes);
  const fault = fc.constantFrom({ refused: true }, { amount: 0 }, { refused: true, keep: true, valueDate: day(0) });
  await fc.assert(
    fc.property(route, route, fault, fc.nat(10), fc.nat(17), (first, second, changes, date, later) => {
      const { send, wait } = createBank();
      const payment = { id: 1, valueDate: day(date) };
      expect(["refused", "zero-amount"]).toContain(send(first, "file", { ...payment, ...changes }));
      wait(later);
      expect(["no outcome", "forgotten-date"]).toContain(send(second, "file", payment));
    }),
    { numRuns: 50 },
  );
});

/** Day 1 is a Friday. Closes it at 17:00 UTC, and opens the day so many days later. */
function beforeHolidays(days: number) {
  const bank = createBank(4);
  const holidays = Array.from({ length: days - 1 }, (_, at) => ({ day: `01-${String(3 + at).padStart(2, "0")}` }));
  const calendar = { ...closingDailyAt("17:00"), holidays };
  bank.chain.execute([], {
    governance: [signAction(bank.chain, { kind: "set-calendar", currency: "EUR", calendar })],
  });
  bank.wait(1.75);
  return bank;
}

test.each(routes)("in a %s, a record dated the open business day is due on the evening when that opens", (route) => {
  const { send } = beforeHolidays(3);
  const types = ["customer-transfer", "institution-transfer", "return", "notice"] as const;
  const due = types.map((type, id) =>
    send(route, type, { id: id + 1, type, valueDate: day(4), amount: Number(type !== "notice") }),
  );
  expect(due).toEqual(["settled", "settled", "settled", "delivered"]);
  expect(send(route, "later", { id: 9, valueDate: day(5) })).toBe("scheduled");
});

test("a payment that settles days before its date, as at Easter, is never paid again with that date", async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 8 }), fc.array(fc.nat(4), { maxLength: 6 }), (holidays, pauses) => {
      const { send, wait } = beforeHolidays(holidays);
      const payment = { id: 1, valueDate: day(1 + holidays) };
      expect(send("message", "file", payment)).toBe("settled");
      for (const [at, days] of [0, ...pauses].entries()) {
        wait(days);
        expect(["duplicate-payment", "forgotten-date"]).toContain(send("message", `copy ${at}`, payment));
      }
    }),
    { numRuns: 50 },
  );
});

test("only ids with a later date are kept, under the state root, and until that date has closed", () => {
  const { chain, send } = createBank();
  for (const id of [3, 0, 1]) send("message", `file ${id}`, { id, valueDate: day(id) });
  const content = unwrap(decodeSnapshot(chain.ledger.snapshot()));
  const fewer = content.keptIds.subarray(32);
  expect(openLedger(ledgerOptionsOf(chain), { ...content, keptIds: fewer }).executed.root).not.toBe(
    chain.ledger.executed.root,
  );
  const kept = new KeptIds(content.keptIds);
  const opening = Date.UTC(2026, 0, 1, 10);
  kept.prune(opening - 1);
  expect(kept.countOf(0)).toBe(2);
  kept.prune(opening);
  expect([kept.countOf(0), kept.root()]).toEqual([1, new KeptIds(fewer).root()]);
  expect([0, 32].map((at) => kept.find(0, content.keptIds, at)?.height)).toEqual([undefined, eraBlocks]);
});
