import { expect, test } from "vitest";
import { maxClosedDays } from "../../protocol/ledger/state/business-days.ts";
import type { AccountBlock } from "./account-history.ts";
import {
  type AccountBooks,
  findNotification,
  findReport,
  findStatement,
  NOTIFICATION_LIMITS,
  requireCurrent,
} from "./period.ts";

const block = (height: number, closingBalance: bigint | undefined, ...amounts: number[]): AccountBlock => ({
  height,
  time: height,
  closingBalance,
  bookings: amounts.map((amount, index) => {
    const sides = { debit: Number(amount > 0), credit: Number(amount < 0), amount: Math.abs(amount) };
    return { height, time: height, index, number: 0, kind: "payment", currency: "EUR", date: 2027_01_08, ...sides };
  }),
});
const closedDays = [
  { date: 2027_01_08, closesAt: 10, height: 10 },
  { date: 2027_01_11, closesAt: 20, height: 20 },
];
const calendar = { closed: closedDays, open: { date: 2027_01_12, closesAt: 30 } };
const chain = [
  block(0, 100n),
  block(5, undefined, 1),
  block(10, 101n, -200),
  block(15, undefined, 4),
  block(20, -95n, 8),
];
const booksOf = (blocks: readonly AccountBlock[]): AccountBooks => ({
  account: 0,
  calendar,
  allDays: [],
  async *read(from) {
    for (const each of blocks) if (each.height >= from) yield { blocks: [each], last: each.height };
  },
});

test("the bookings of a closing block belong to the next day", async () => {
  const books = booksOf(chain);
  expect(
    await Promise.all([findStatement(books, 2027_01_08), findStatement(books, undefined), findReport(books)]),
  ).toMatchObject([
    { first: 0, last: 9, bookings: 1, day: { opening: 100n, closing: 101n } },
    { first: 10, last: 19, bookings: 2, day: { date: 2027_01_11, opening: 101n, closing: -95n } },
    { first: 20, last: 20, bookings: 1, day: { date: 2027_01_12, opening: -95n, closing: -87n } },
  ]);
});

test.each([
  ["a booking is missing", chain.toSpliced(3, 1), 2027_01_11, 500],
  ["the archive is behind", chain.slice(0, 4), 2027_01_11, 503],
  ["the day is a Saturday", chain, 2027_01_09, 404],
  ["the day is open", chain, 2027_01_12, 409],
])("there is no statement if %s", (_, blocks, date, status) =>
  expect(findStatement(booksOf(blocks), date)).rejects.toMatchObject({ status }),
);

test("a day that has closed since the calendar was read is not taken for open", () => {
  expect(() => requireCurrent(calendar, 25, 29)).not.toThrow();
  expect(() => requireCurrent(calendar, 25, 30)).toThrow(expect.objectContaining({ status: 503 }));
  // The calendar is newer than it was known to be.
  expect(() => requireCurrent(calendar, 15, 25)).not.toThrow();
  // Days without a block never close.
  expect(() => requireCurrent({ closed: closedDays }, Date.UTC(2027, 0, 20), Date.UTC(2027, 0, 20, 12))).not.toThrow();
});

test("the oldest day of a full calendar is not taken for the chain's first", async () => {
  const full = Array.from({ length: maxClosedDays }, (_, at) => ({ date: at + 1, closesAt: at, height: at }));
  await expect(findStatement({ ...booksOf(chain), calendar: { closed: full } }, 1)).rejects.toMatchObject({
    status: 410,
  });
});

test("a notification moves on through a long history without bookings", async () => {
  const quiet = Array.from({ length: 500 }, (_, at) => block(at + 1, undefined));
  expect(await findNotification(booksOf(quiet), 1)).toMatchObject({ bookings: 0, last: NOTIFICATION_LIMITS.pages });
});

test("the first day of a currency that was added later has its own date, and needs no blocks of earlier years", async () => {
  const at = (day: number, hour: number) => Date.UTC(2027, 0, day, hour);
  const allDays = [6, 7, 8].map((day) => ({ date: 2027_01_00 + day, closesAt: at(day, 17), height: 100 * day }));
  const blocks = [
    { ...block(700, undefined), time: at(7, 17) },
    { ...block(750, undefined, 5), time: at(8, 9) },
  ];
  const expected = { first: 700, bookings: 1, day: { date: 2027_01_08, opening: 0n, closing: 5n } };
  expect(await findReport({ ...booksOf(blocks), calendar: { closed: [] }, allDays })).toMatchObject(expected);
  const own = [{ date: 2027_01_08, closesAt: at(9, 0), height: 850 }];
  const closed = { ...booksOf([...blocks, block(850, 5n)]), calendar: { closed: own }, allDays: [...own, ...allDays] };
  expect(await findStatement(closed, undefined)).toMatchObject(expected);
});
