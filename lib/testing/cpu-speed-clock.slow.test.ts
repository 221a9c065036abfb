import { expect, test } from "vitest";
import { scaledNow, withScaledTimeout } from "./cpu-speed-clock.ts";

test("rejects a pending promise once the scaled timeout has elapsed", async () => {
  const began = [performance.now(), scaledNow()] as const;
  await expect(withScaledTimeout(200, () => "it comes", new Promise(() => {}))).rejects.toThrow("it comes");
  const took = [performance.now() - began[0], scaledNow() - began[1]] as const;
  expect(took[1]).toBeGreaterThanOrEqual(200);
  expect(took[0]).toBeGreaterThanOrEqual(took[1]);
});

test("returns the value of a promise that resolves in time", async () => {
  expect(await withScaledTimeout(60_000, () => "it comes", Promise.resolve("here"))).toBe("here");
});
