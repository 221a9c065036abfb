import { expect, test } from "vitest";
import { machineTime, within } from "./machine-speed.ts";

test("what never comes is given up, after as much time as the machine had for it", async () => {
  const began = [performance.now(), machineTime()] as const;
  await expect(within(200, () => "it comes", new Promise(() => {}))).rejects.toThrow("it comes");
  const took = [performance.now() - began[0], machineTime() - began[1]] as const;
  expect(took[1]).toBeGreaterThanOrEqual(200);
  expect(took[0]).toBeGreaterThanOrEqual(took[1]);
});

test("what comes is brought", async () => {
  expect(await within(60_000, () => "it comes", Promise.resolve("here"))).toBe("here");
});
