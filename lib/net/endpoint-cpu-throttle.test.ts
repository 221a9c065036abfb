import { expect, test } from "vitest";
import { cacheScrape, throttleByTime } from "./endpoint-cpu-throttle.ts";

test("continuous metrics scraping takes at most a fiftieth of the time", async () => {
  let now = 0;
  let scrapes = 0;
  const scrape = cacheScrape(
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

test("a scrape that was paused for a minute is repeated a second later", async () => {
  let now = 0;
  const scrape = cacheScrape(
    async () => (now += 60_000),
    () => now,
  );
  const first = await scrape();
  now += 1_000;
  expect(await scrape()).toBeGreaterThan(first);
});

test("continuous requests for final blocks take at most a tenth of the time, and a short burst is not delayed", async () => {
  let now = 0;
  let worked = 0;
  let waited = 0;
  const sendRequest = throttleByTime(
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
  for (let i = 0; i < 100; i++) await sendRequest(10);
  expect(waited).toBe(0);
  while (now < 600_000) await sendRequest(10);
  expect(worked).toBeLessThanOrEqual(62_000);
  expect(worked).toBeGreaterThan(59_000);
});
