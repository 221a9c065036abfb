import { expect, test } from "vitest";
import { logNames, type Memory, pageSize, remember, remembers, retention } from "./memory.ts";

test.each(logNames)("the log of %s forgets a fact only once it is both old and outnumbered", (log) => {
  const { ms, newest } = retention[log];
  let first: { memory?: Memory } = {};
  for (let n = 0; n < pageSize; n++) first = remember(first, log, `${n}`, 0);
  const full = { time: 0, digests: Array(pageSize).fill("0".repeat(32)) };
  const isKept = (laterFacts: number, time: number) => {
    const memory = { [log]: [...first.memory![log]!, ...Array(laterFacts / pageSize).fill(full)] };
    return remembers(remember({ memory }, log, "next", time), log, "0");
  };
  expect([isKept(newest + pageSize, ms - 1), isKept(newest, ms)]).toEqual([true, false]);
  if (newest > 0) expect(isKept(newest - pageSize, 100 * ms)).toBe(true);
});
