import { expect, onTestFinished, test, vi } from "vitest";
import { createMonitor, maxStallMs } from "./monitor.ts";

test("a block that waits is lag at once, and a sink that takes none for a minute has stopped", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const monitor = createMonitor("books");
  monitor.progressed({ height: 4, head: 4, time: Date.now(), bookings: 1 });
  vi.advanceTimersByTime(2 * maxStallMs);
  monitor.sawHead(7);
  expect(monitor.status()).toMatchObject({ phase: "Exporting", lagBlocks: 3 });

  // Another exporter's progress counts, and opening the sink again does not.
  vi.advanceTimersByTime(maxStallMs - 1);
  monitor.opened(5);
  monitor.sawHead(7);
  vi.advanceTimersByTime(maxStallMs - 1);
  monitor.opened(5);
  monitor.sawHead(8);
  expect(monitor.status()).toMatchObject({ phase: "Exporting", lagBlocks: 3 });
  vi.advanceTimersByTime(1);
  const message = "the sink has not taken block 6 for 60 s";
  expect(monitor.status()).toMatchObject({ phase: "Stopped", reason: "SinkUnavailable", message, lagBlocks: 3 });

  monitor.progressed({ height: 8, head: 8, time: Date.now(), bookings: 1 });
  vi.advanceTimersByTime(2 * maxStallMs);
  expect(monitor.status()).toMatchObject({ phase: "Exporting", reason: "", lagBlocks: 0 });
});

test("the sink is not blamed for blocks that the sources have proven, but do not serve", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const monitor = createMonitor("books");
  monitor.sawHead(9);
  monitor.progressed({ height: 4, head: 9, time: Date.now(), bookings: 1 });
  vi.advanceTimersByTime(maxStallMs);
  expect(monitor.status()).toMatchObject({ reason: "", lagBlocks: 5, lagSeconds: 60 });
  // The sink's minute begins when it is given a block.
  monitor.sawHead(9);
  expect(monitor.status().reason).toBe("");
  vi.advanceTimersByTime(maxStallMs);
  expect(monitor.status().reason).toBe("SinkUnavailable");
});
