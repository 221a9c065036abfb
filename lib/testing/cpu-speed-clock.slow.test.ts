import { expect, test } from "vitest";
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
