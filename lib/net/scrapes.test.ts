import { expect, test } from "vitest";
import { affordable, rationed } from "./scrapes.ts";

test("who asks for metrics all the time costs a fiftieth of it", async () => {
  let now = 0;
  let scrapes = 0;
  const scrape = affordable(
    async () => {
      now += 2;
      return ++scrapes;
    },
    () => now,
  );
  for (; now < 10_000; now++) await scrape();
  expect(scrapes).toBeLessThanOrEqual(100);
  expect(scrapes).toBeGreaterThan(90);
});

test("who asks for final blocks all the time costs a tenth of it, and who has a few questions does not wait", async () => {
  let now = 0;
  let worked = 0;
  let waited = 0;
  const ask = rationed(
    async (milliseconds: number) => {
      now += milliseconds;
      worked += milliseconds;
    },
    () => now,
    async (milliseconds) => {
      now += milliseconds;
      waited += milliseconds;
    },
  );
  for (let i = 0; i < 100; i++) await ask(10);
  expect(waited).toBe(0);
  while (now < 600_000) await ask(10);
  expect(worked).toBeLessThanOrEqual(62_000);
  expect(worked).toBeGreaterThan(59_000);
});
