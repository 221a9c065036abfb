import * as fc from "fast-check";
import { expect, test } from "vitest";
import { createCooperativeScheduler } from "./cooperative-scheduler.ts";

/** A clock that only work moves, and the time worked in each turn of the event loop, ms. */
function createFixture() {
  const turns = [0];
  const ends: (() => void)[] = [];
  let now = 0;
  return {
    turns,
    clock: {
      now: () => ({ monotonic: now }),
      yield: () => new Promise<void>((resolve) => void ends.push(resolve)),
    },
    /** Works in steps of these lengths, ms, and returns the turn in which it ended. */
    *work(steps: readonly number[]): Generator<void, number> {
      for (const step of steps) {
        now += step;
        turns[turns.length - 1]! += step;
        yield;
      }
      return turns.length - 1;
    },
    /** Runs turns until nothing waits. */
    async run() {
      for (let end = ends.splice(0); end.length > 0; end = ends.splice(0)) {
        turns.push(0);
        for (const go of end) go();
        await new Promise((resolve) => setImmediate(resolve));
      }
    },
  };
}

const longestStep = 0.4;
const steps = fc.array(fc.double({ min: 0.01, max: longestStep, noNaN: true }), { minLength: 1, maxLength: 100 });

test("no event loop iteration is long, and all work completes", async () => {
  const works = fc.array(fc.record({ sender: fc.constantFrom("a", "b", "c"), steps }), { maxLength: 30 });
  await fc.assert(
    fc.property(works, async (all) => {
      const { turns, clock, work, run } = createFixture();
      const runCooperatively = createCooperativeScheduler(clock);
      const done = all.map(({ sender, steps }) => runCooperatively({ sender }, work(steps)));
      await run();
      await Promise.all(done);
      const firstTurn = turns.shift()!;
      // Immediate work is limited to 2 ms per sender, plus the half millisecond that began within them.
      expect(firstTurn).toBeLessThan(3 * (2 + 0.5 + longestStep));
      // Queued work takes at most as long as all other work.
      for (const turn of turns) expect(turn).toBeLessThan(2 * (2 + 0.5 + longestStep));
    }),
  );
});

test("short work runs at once despite other senders' backlog, and their short work runs soon", async () => {
  const { clock, work, run } = createFixture();
  const runCooperatively = createCooperativeScheduler(clock);
  const long = Array.from({ length: 20 }, () => runCooperatively({ sender: "a" }, work(Array(100).fill(0.4))));
  const short = runCooperatively({ sender: "b" }, work([0.2]));
  const own = runCooperatively({ sender: "a" }, work([0.2]));
  await run();
  expect(await short).toBe(0);
  // Each long request has had one piece before.
  expect(await own).toBeLessThan(25);
  expect(Math.max(...(await Promise.all(long)))).toBeGreaterThan(300);
});

test("long work is not starved by the same sender's short work", async () => {
  const { clock, work, run, turns } = createFixture();
  const runCooperatively = createCooperativeScheduler(clock);
  const [payments, files] = [{ sender: "a" }, { sender: "a" }];
  const file = runCooperatively(files, work(Array(20).fill(0.4)));
  const more = () => {
    // Twice the work that there is time for.
    for (let i = 0; i < 10; i++) void runCooperatively(payments, work([0.4]));
    if (turns.length < 100) void clock.yield().then(more);
  };
  more();
  await run();
  expect(await file).toBeLessThan(60);
});

test("however many requests come, the earlier ones are not overtaken", async () => {
  const { clock, work, run, turns } = createFixture();
  const runCooperatively = createCooperativeScheduler(clock);
  const submit = () => runCooperatively({ sender: "a" }, work([0.2]));
  const first = Array.from({ length: 100 }, submit);
  const later: Promise<number>[] = [];
  const more = () => {
    later.push(...Array.from({ length: 10 }, submit));
    if (turns.length < 50) void clock.yield().then(more);
  };
  void clock.yield().then(more);
  await run();
  expect(Math.max(...(await Promise.all(first)))).toBeLessThanOrEqual(Math.min(...(await Promise.all(later))));
});

test("short slices share a reading of the CPU time, and a preempted slice is not charged for its wait", async () => {
  let [elapsed, worked, readings] = [0, 0, 0];
  const runCooperatively = createCooperativeScheduler({
    now: () => ({ monotonic: elapsed }),
    worked() {
      readings += 1;
      return worked;
    },
    yield: async () => {},
  });
  function* work(cpuMs: number, waitMs: number) {
    worked += cpuMs;
    elapsed += cpuMs + waitMs;
    yield;
  }
  async function chargeFor(cpuMs: number, waitMs = 0) {
    const request = { sender: "a", spent: 0 };
    await runCooperatively(request, work(cpuMs, waitMs));
    return request.spent;
  }
  for (let i = 0; i < 10; i++) expect(await chargeFor(0.01)).toBeCloseTo(0.01);
  expect(readings).toBe(1);
  expect(await chargeFor(0.1, 50)).toBeLessThan(0.1 + 0.5);
  expect(await chargeFor(3, 50)).toBeCloseTo(3);
});
