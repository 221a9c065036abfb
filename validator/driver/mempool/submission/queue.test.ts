import { expect, test } from "vitest";
import { samplePayments } from "../../../../protocol/codec/testing/samples.ts";
import { defaultLimits } from "../../limits.ts";
import { createSubmissionQueue } from "./queue.ts";
import type { Submission } from "./validation.ts";

function start(members = 4) {
  const time = { monotonic: 0, wall: 0 };
  const queue = createSubmissionQueue(
    defaultLimits,
    { now: () => time },
    () => {},
    () => members,
  );
  let serial = 0;
  function add(sender: string) {
    const header = { ...samplePayments.header, count: 1_000, messageIdHash: Buffer.from(String(serial++)) };
    const submission: unknown = { sender, zone: "", message: { ...samplePayments, header } };
    return queue.add(submission as Submission);
  }
  function fill(): number {
    while (add("flooder"));
    return queue.payments;
  }
  /** Executes one message in each interval, by default for a minute. Returns how long the last one waited, ms. */
  function flood(intervalMs: number, durationMs = 60_000): number {
    let waitedMs = 0;
    for (let left = durationMs; left > 0; left -= intervalMs) {
      fill();
      time.monotonic += intervalMs;
      ({ waitedMs } = queue);
      const [oldest] = queue.all();
      queue.complete(oldest!);
    }
    return waitedMs;
  }
  return { time, add, fill, flood };
}

test.each([50, 100, 300])("a flood keeps one to two seconds of work queued, at %i ms a message", (intervalMs) => {
  const { add, fill, flood } = start();
  expect(flood(intervalMs)).toSatisfy((ms: number) => ms > 1_000 && ms < 2_000);
  fill();
  expect(add("another")).toBeDefined();
});

test.each([4, 8, 16])("under slow blocks a sender keeps as much at %i members together", (members) => {
  const { fill, flood } = start(members);
  flood(2_000, 300_000);
  expect(members * fill()).toBe(16_000);
});

test("a sender has its whole quota once execution is fast again, and while no block is made", () => {
  const { time, fill, flood } = start();
  flood(300);
  flood(20);
  time.monotonic += 10_000;
  expect(fill()).toBe(48_000);
});
