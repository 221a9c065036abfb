import { expect, onTestFinished, test, vi } from "vitest";
import { patientNow, withHangLimit } from "./cpu-speed-clock.ts";

test("rejects a pending promise once its limit has passed on the patient clock", async () => {
  const began = { wall: performance.now(), patient: patientNow() };
  await expect(withHangLimit(20, () => "it comes", new Promise(() => {}))).rejects.toThrow("it comes");
  expect(patientNow() - began.patient).toBeGreaterThanOrEqual(20);
  expect(performance.now() - began.wall).toBeGreaterThanOrEqual(60);
});

test("returns the value of a promise that resolves in time", async () => {
  expect(await withHangLimit(60_000, () => "it comes", Promise.resolve("here"))).toBe("here");
});

test("a long wait says what it waits for, and one that has ended says nothing", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  using warn = vi.spyOn(console, "warn").mockReturnValue();
  await withHangLimit(600_000, () => "an answer", Promise.resolve());
  const block = Promise.withResolvers<void>();
  const waiting = withHangLimit(600_000, () => "a block", block.promise);

  vi.advanceTimersByTime(120_000);
  block.resolve();
  await waiting;
  expect(warn.mock.calls).toEqual([["still waiting after 120 s: a block"]]);
});
