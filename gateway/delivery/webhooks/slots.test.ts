import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { createSlots } from "./slots.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Gives a party work that ends only when its element of the result is called. The result has the work that started. */
function hang(withSlot: ReturnType<typeof createSlots<string>>, party: string, count: number) {
  const started: (() => void)[] = [];
  for (let index = 0; index < count; index++) void withSlot(party, () => new Promise<void>((end) => started.push(end)));
  return started;
}

test("a party gets half of the slots, and the next one half of the rest", async () => {
  const withSlot = createSlots<string>(16);
  const parties = ["first", "second"].map((party) => hang(withSlot, party, 100));
  await vi.advanceTimersByTimeAsync(60_000);
  expect(parties.map(({ length }) => length)).toEqual([8, 4]);
});

test("work that hangs gives its slot up after the longest hold, and only once", async () => {
  const withSlot = createSlots<string>(16, 250);
  const started = hang(withSlot, "party", 100);
  await vi.advanceTimersByTimeAsync(249);
  expect(started).toHaveLength(8);
  await vi.advanceTimersByTimeAsync(1);
  expect(started).toHaveLength(16);
  for (const end of started.slice(0, 9)) end();
  await vi.advanceTimersByTimeAsync(0);
  expect(started).toHaveLength(17);
});
