import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { leastGrowthPercent, nextGrowthPercent } from "./heap-growth.ts";

test.each([
  { load: "busy", percent: 200, intervalMs: 2_000, next: 200 },
  { load: "suddenly busy", percent: leastGrowthPercent, intervalMs: 0, next: 200 },
  { load: "moderately busy", percent: 200, intervalMs: 10_000, next: 100 },
  { load: "quiet", percent: 200, intervalMs: 180_000, next: leastGrowthPercent },
])("a $load process may grow its heap by $next percent", ({ percent, intervalMs, next }) => {
  expect(nextGrowthPercent(percent, intervalMs, 200)).toBe(next);
});

/** Returns the factor by which V8 says that it lets the heap grow, after full collections that seem so far apart. */
function factorAfterCollections(intervalMs: number): number {
  const program = `
    import { paceHeapGrowth } from ${JSON.stringify(import.meta.resolve("./heap-growth.ts"))};
    let now = 0;
    Object.defineProperty(PerformanceEntry.prototype, "startTime", { get: () => now });
    paceHeapGrowth(200);
    const keepsRunning = setInterval(() => {}, 10);
    for (let collection = 0; collection < 4; collection++) {
      now += ${intervalMs};
      await new Promise((resolve) => {
        new PerformanceObserver(resolve).observe({ entryTypes: ["gc"] });
        gc();
      });
    }
    clearInterval(keepsRunning);`;
  const flags = ["--expose-gc", "--trace-gc", "--trace-gc-verbose", "--input-type=module"];
  const trace = execFileSync(process.execPath, [...flags, "--eval", program], { encoding: "utf8" });
  return Number([...trace.matchAll(/\[HeapController\] factor ([\d.]+)/g)].at(-1)?.[1]);
}

test("V8 follows the setting while the process runs", () => {
  expect([factorAfterCollections(1_000), factorAfterCollections(60_000)]).toEqual([3, 1.3]);
});
