import { afterEach, expect, test, vi } from "vitest";
import { hostSpeed } from "./cpu-speed.ts";

afterEach(() => vi.unstubAllEnvs());

test("a speed that a parent process has measured is not measured again", () => {
  vi.stubEnv("HOST_SPEED", "0.125");
  expect(hostSpeed()).toBe(0.125);
});

test("the first call leaves its measurement in the environment", () => {
  vi.stubEnv("HOST_SPEED", undefined);
  expect(hostSpeed()).toBe(Number(process.env["HOST_SPEED"]));
});

test.each(["fast", "0", "-1", "2"])("HOST_SPEED=%s is refused", (text) => {
  vi.stubEnv("HOST_SPEED", text);
  expect(hostSpeed).toThrow(/HOST_SPEED must be above 0 and at most 1/);
});
