/** Thursday, 1 January 2026, and the days after it. The euro closes at 17:00 UTC on weekdays, for customers at 16:00. */
import { describe, expect, test } from "vitest";
import type { ActionDocument } from "../state/governance/action.ts";
import { receiptOf } from "../state/receipt-codes.ts";
import { chooseNextDay, closingOnWeekdaysAt } from "../testing/calendars.ts";
import { batchOf, bundle, delegating, message, type PaymentFields, signAction, testChain } from "../testing/chain.ts";
import { decisionOn, pendingAccounts } from "../testing/pending-samples.ts";
import { outcomesOf } from "./bundle-execution.ts";

const [thursday, friday, saturday, monday] = [2026_01_01, 2026_01_02, 2026_01_03, 2026_01_05];
const calendar = closingOnWeekdaysAt("17:00", "16:00");
const setCalendar = { kind: "set-calendar", currency: "EUR", calendar } as const;
const nameOf = (code: number) => receiptOf(code)?.name;

function start(route: "message" | "bundle", ...actions: readonly ActionDocument[]) {
  const chain = testChain({ ...delegating(), accounts: pendingAccounts });
  let time = chain.genesis.time;
  let serial = 0;
  function execute(batches: Parameters<typeof chain.execute>[0], governance: readonly ActionDocument[] = []) {
    const body = { governance: governance.map((action) => signAction(chain, action)) };
    return chain.execute(batches, body, { header: { time: ++time } });
  }
  for (const action of actions) execute([], [action]);
  const sign = (payment: PaymentFields, atomic = false) =>
    message(chain, `m${serial++}`, [payment], { expiry: time + 5_000, atomic });
  return {
    execute,
    sign,
    /** Restores the ledger from its snapshot, and returns how payments end in a block of this time of January. */
    reach(day: number, hour: number, ms = 0) {
      chain.reopen();
      time = Date.UTC(2026, 0, day, hour) + ms - 1;
      return execute([]).resolutions.map(({ code }) => nameOf(code));
    },
    pay(valueDate: number, fields: Partial<PaymentFields> = {}, atomic = false) {
      const payment = { id: 1_000 + serial++, amount: 1, valueDate, ...fields };
      const entry = { ...payment, message: `e${serial}`, expiry: time + 5_000 };
      const signed = route === "bundle" && !atomic ? bundle(chain, [entry]) : sign(payment, atomic);
      return nameOf(execute([batchOf(signed)]).messages.flatMap(outcomesOf)[0]!.codes[0]!);
    },
  };
}

describe.each(["message", "bundle"] as const)("in a %s", (route) => {
  test("customer transfers are late from the cut-off on, and the others from the close", () => {
    const { pay, reach } = start(route, setCalendar);
    const payEach = () =>
      (["customer-transfer", "institution-transfer", "return"] as const).map((type) => pay(friday, { type }));
    reach(2, 16, -2);
    expect([pay(friday), pay(friday)]).toEqual(["settled", "late"]);
    expect(payEach()).toEqual(["late", "settled", "settled"]);
    reach(2, 17);
    expect(payEach()).toEqual(["late", "late", "late"]);
    expect([pay(saturday), pay(monday)]).toEqual(["no-business-day", "settled"]);
  });

  test("without a calendar, tomorrow's payment waits for midnight UTC, and yesterday's is late", () => {
    const { pay, reach } = start(route);
    reach(1, 11);
    expect([pay(friday), pay(friday, {}, true)]).toEqual(["scheduled", "future-date"]);
    expect([reach(2, 0, -1), reach(2, 0)]).toEqual([[], ["settled"]]);
    expect(pay(thursday)).toBe("late");
  });

  test("a copy of a paid payment is a duplicate, and a late payment can be sent again for the next day", () => {
    const { pay, reach } = start(route, setCalendar);
    expect(pay(thursday, { id: 1 })).toBe("settled");
    reach(1, 17);
    expect([1, 2].map((id) => pay(thursday, { id }))).toEqual(["duplicate-payment", "late"]);
    expect([1, 2].map((id) => pay(friday, { id }))).toEqual(["duplicate-payment", "settled"]);
  });

  test("with the next day chosen, a payment waits for it, unless it cannot wait or has its own limit", () => {
    const { pay, reach } = start(route, setCalendar, chooseNextDay);
    reach(2, 16);
    expect([pay(friday), pay(saturday), pay(friday, {}, true)]).toEqual(["scheduled", "scheduled", "late"]);
    expect(pay(friday, { rejectAt: Date.UTC(2026, 0, 2, 17) / 1_000 })).toBe("reject-time");
    expect([reach(2, 17, -1), reach(2, 17)]).toEqual([[], ["settled", "settled"]]);
    expect(pay(friday)).toBe("settled");
  });

  test("instant payments and notices are never late, and run on a Saturday", () => {
    const { pay, reach } = start(route, setCalendar);
    reach(3, 9);
    for (const date of [friday, saturday, monday])
      expect([pay(date, { instant: true }), pay(date, { type: "notice", amount: 0 })]).toEqual(["held", "delivered"]);
  });
});

test("a payment whose earliest time is after the cut-off is late at once", () => {
  const { pay } = start("message", setCalendar);
  const cutOff = Date.UTC(2026, 0, 1, 16) / 1_000;
  expect([cutOff - 1, cutOff].map((notBefore) => pay(thursday, { notBefore }))).toEqual(["scheduled", "late"]);
});

test.each([
  [[], ["late", "late"]],
  [[chooseNextDay], ["late", "scheduled"]],
])("after %j, an earliest time past the cut-off in ten days is %j before and at today's close", (choice, expected) => {
  const { pay, reach } = start("message", setCalendar, ...choice);
  const payAhead = () => pay(2026_01_15, { notBefore: Date.UTC(2026, 0, 15, 16, 30) / 1_000 });
  reach(5, 16);
  expect(payAhead()).toBe("future-date");
  reach(5, 17, -2);
  expect([payAhead(), payAhead()]).toEqual(expected);
});

test("the cut-off ends queued customer transfers, and frees what waited behind them", () => {
  const { pay, reach } = start("message", setCalendar, chooseNextDay);
  expect([
    pay(thursday, { amount: 5_000, priority: "HIGH" }),
    pay(thursday, { type: "institution-transfer" }),
    pay(thursday, { type: "institution-transfer", amount: 5_000 }),
  ]).toEqual(["queued", "queued", "queued"]);
  expect([reach(1, 16, -1), reach(1, 16), reach(1, 17)]).toEqual([[], ["day-closed", "settled"], ["day-closed"]]);
});

test("an extended day keeps its queue, and takes customer transfers again", () => {
  const { pay, reach, execute } = start("message", setCalendar);
  pay(thursday, { type: "institution-transfer", amount: 5_000 });
  reach(1, 16);
  const exceptions = [{ date: "2026-01-01", open: true as const, customerCutOff: "18:00", closes: "19:00" }];
  execute([], [{ ...setCalendar, calendar: { ...calendar, exceptions } }]);
  expect([reach(1, 17), pay(thursday), reach(1, 19)]).toEqual([[], "settled", ["day-closed"]]);
});

test.each([
  [[], ["late"], []],
  [[chooseNextDay], [], ["settled"]],
])("after %j, a release past the cut-off ends as %j, or at the close as %j", (choice, atOnce, atClose) => {
  const { sign, reach, execute } = start("message", setCalendar, ...choice);
  const signed = sign({ id: 1, review: true });
  execute([batchOf(signed)]);
  reach(1, 16);
  const { resolutions } = execute([batchOf(sign(decisionOn(signed, 0, "accept")))]);
  expect([resolutions.map(({ code }) => nameOf(code)), reach(1, 17)]).toEqual([atOnce, atClose]);
});
