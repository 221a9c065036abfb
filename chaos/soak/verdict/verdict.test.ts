import { expect, test } from "vitest";
import { judgeGrowth } from "./growth.ts";
import type { Series, Summary } from "./summary.ts";
import { judge } from "./verdict.ts";

const minute = 60_000;
const pointsOf = (minutes: number, valueAt: (minute: number) => number): Series["points"] =>
  Array.from({ length: minutes + 1 }, (_, at) => [at * minute, valueAt(at)]);
const gateway = (minutes: number, valueAt = (_: number) => 50) => [
  { program: "gateway", name: "gateway-1", points: pointsOf(minutes, valueAt) },
];

test.each<[string, boolean, (minute: number) => number]>([
  ["a steady leak", true, (at) => at],
  ["a leak under larger swings", true, (at) => at + 100 * (at % 4)],
  ["a leak that begins late", true, (at) => Math.max(0, at - 90)],
  ["a slow leak, which only the whole life shows", true, (at) => at / 4],
  ["swings", false, (at) => 100 * (at % 4)],
  ["a sawtooth that is as slow as the window", false, (at) => (at + 29) % 30],
  ["a sawtooth whose last tooth does not end", true, (at) => (at < 60 ? at % 30 : at - 60)],
  ["a cache that fills", false, (at) => Math.min(at, 60)],
  ["one step beside a tiny drift", false, (at) => at / 100 + (at > 105 ? 500 : 0)],
])("%s keeps growing: %s", (_, keepsGrowing, valueAt) => {
  expect(judgeGrowth(pointsOf(120, valueAt), 30 * minute, 16)).toMatchObject({ keepsGrowing });
});

test("a process is not judged if it was watched too briefly, or too seldom", () => {
  expect(judgeGrowth(pointsOf(29, Number), 30 * minute, 16)).toBeUndefined();
  const sparse = pointsOf(60, () => 1).filter(([at]) => at < 10 * minute || at === 60 * minute);
  expect(judgeGrowth(sparse, 30 * minute, 16)).toBeUndefined();
});

const kill = { kind: "kill", began: 0, ended: 1, outcome: "happened", detail: "" } as const;
const good: Summary = {
  plan: {
    seed: 1,
    wantedMs: 60 * minute,
    maxStallMs: minute,
    growthWindowMs: 30 * minute,
    faults: ["kill"],
    operations: ["payment"],
    programs: ["gateway"],
  },
  stretches: [20 * minute, 40 * minute],
  series: { memory: gateway(40), files: gateway(40), disk: [], latency: [] },
  faults: [kill],
  operations: new Map([["payment", 9]]),
  findings: [],
  longestStallMs: minute,
  audit: { isFinal: true, entries: 18, statements: 0 },
};

test("a run passes, and says how long it was in all and without a break", () => {
  const { state, checks } = judge(good);
  expect([state, checks[0]?.lines]).toEqual(["passed", ["1h00m of 1h00m, 40m00s without a break"]]);
});

const withSeries = (series: Partial<Summary["series"]>) => ({ series: { ...good.series, ...series } });
const found = (check: Summary["findings"][number]["check"]) => ({ findings: [{ check, at: 0, text: "" }] });

test.each<[string, Partial<Summary>, string, readonly string[]]>([
  ["a wrong answer", found("answers"), "failed", ["answers"]],
  ["books that differ", found("books"), "failed", ["books"]],
  ["a crash", found("crashes"), "failed", ["crashes"]],
  ["no recovery", found("stalls"), "failed", ["stalls"]],
  ["a long stall", { longestStallMs: minute + 1 }, "failed", ["stalls"]],
  ["a leak of memory", withSeries({ memory: gateway(40, (at) => at * 2 ** 20) }), "failed", ["memory"]],
  ["a leak of files", withSeries({ files: gateway(40, Number) }), "failed", ["open files"]],
  ["a fault without a symptom", { faults: [{ ...kill, outcome: "missed" }] }, "failed", ["faults"]],
  ["an operation that never ran", { operations: new Map() }, "failed", ["operations"]],
  ["only short lives", withSeries({ memory: gateway(29) }), "unknown", ["memory"]],
  [
    "a program without samples",
    { plan: { ...good.plan, programs: ["archiver"] } },
    "unknown",
    ["memory", "open files"],
  ],
  ["no faults", { plan: { ...good.plan, faults: [] } }, "unknown", ["faults"]],
  ["no last audit", { audit: { ...good.audit!, isFinal: false } }, "unknown", ["answers", "books"]],
  ["an interruption", { stretches: [minute], faults: [] }, "unknown", ["time", "faults"]],
])("%s", (_, change, state, names) => {
  const verdict = judge({ ...good, ...change });
  const others = verdict.checks.filter((check) => check.state !== "passed").map(({ name }) => name);
  expect([verdict.state, others]).toEqual([state, names]);
});
