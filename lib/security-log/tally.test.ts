import { expect, test } from "vitest";
import { type SecurityLine, sourceOf, type Who } from "./lines.ts";
import { Tally, tallyLimits } from "./tally.ts";

const { windowMs, perPrincipal, perStranger, strangers, idsPerLine } = tallyLimits;
const refusal = { outcome: "refused", operation: "GET /accounts", status: 403 } as const;
const read = { outcome: "answered", operation: "GET /payments", status: 200 } as const;
const clerk = { bank: "QSWADEFFXXX", principal: "clerk", fingerprint: "c1", address: "192.0.2.1" };

function start() {
  const lines: SecurityLine[] = [];
  const tally = new Tally((line) => lines.push(line));
  /** Calls `times` times, as whoever `who` returns. */
  function call(act: typeof refusal | typeof read, who: (n: number) => Who, times = 1): void {
    for (let n = 0; n < times; n++) tally.count(sourceOf(who(n)), act, 0);
  }
  const total = () => lines.reduce((sum, { count }) => sum + count, 0);
  return { lines, tally, call, total };
}

test("the first request is written at once, and its repeats as one sum when the minute ends", () => {
  const { lines, tally, call } = start();
  call(read, () => clerk, 10_000);
  tally.flush(windowMs - 1);
  expect(lines).toMatchObject([{ ...read, ...clerk, count: 1 }]);
  tally.flush(windowMs);
  expect(lines).toMatchObject([{ count: 1 }, { ...read, ...clerk, count: 9_999 }]);
  expect(tally.isIdle).toBe(true);
});

test.each([
  ["made-up subjects", (n: number) => ({ subject: `CN=${n}`, address: "203.0.113.9" }), perStranger + 2],
  ["the addresses of an IPv6 host", (n: number) => ({ address: `2001:db8::${n.toString(16)}:1` }), perStranger + 2],
  ["a principal's own certificates", (n: number) => ({ ...clerk, fingerprint: `${n}` }), perPrincipal + 2],
])("a flood of %s is bounded, keeps its count, and hides no other caller", (_, flooder, maxLines) => {
  const { lines, tally, call, total } = start();
  call(refusal, flooder, 10_000);
  const others = [
    { subject: "CN=other", address: "198.51.100.7" },
    { ...clerk, principal: "officer" },
  ];
  call(refusal, (n) => others[n]!, 2);
  call(read, () => clerk);
  expect(lines.slice(-3)).toMatchObject([...others, { ...read, ...clerk }]);
  tally.flush(windowMs);
  expect([lines.length - 3, total()]).toEqual([maxLines, 10_003]);
});

test("any number of addresses get a bounded number of lines, and displace no principal", () => {
  const { lines, tally, call, total } = start();
  call(refusal, (n) => ({ subject: `CN=${n}`, address: `10.0.${n >> 10}.${(n >> 2) & 255}` }), 50_000);
  call(refusal, () => clerk);
  expect(lines.at(-1)).toMatchObject(clerk);
  tally.flush(windowMs);
  expect(lines.length).toBeLessThan(5 * strangers);
  expect(total()).toBe(50_001);
});

test("every submission is listed with its certificate, however many lines its principal has used", () => {
  const { lines, tally, call } = start();
  call(read, (n) => ({ ...clerk, fingerprint: `${n}` }), 1_000);
  lines.length = 0;
  const ids = Array.from({ length: 1_000 }, (_, n) => `id-${n}`);
  for (const id of ids) tally.list(sourceOf(clerk), "POST /iso20022", id, 0);
  tally.flush(1);
  expect(lines.map((line) => line.ids!.length)).toEqual([1, idsPerLine, idsPerLine, idsPerLine, 231]);
  expect(lines.flatMap((line) => line.ids)).toEqual(ids);
  for (const line of lines) expect(line).toMatchObject(clerk);
});

test("texts that a client chooses are cut", () => {
  const { lines, tally } = start();
  const long = "x".repeat(20_000);
  tally.count(sourceOf({ subject: long, serial: long }), { ...refusal, reason: long }, 0);
  expect(JSON.stringify(lines).length).toBeLessThan(1_024);
});
