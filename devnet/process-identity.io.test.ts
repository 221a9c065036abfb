import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, test, vi } from "vitest";
import { recordBound } from "../testkit/bounds.ts";
import { startDate } from "./process-identity.ts";

test("without /proc, a process has the same identity in every time zone", () => {
  const here = startDate(process.pid);
  vi.stubEnv("TZ", "Asia/Tokyo");
  const there = startDate(process.pid);
  vi.unstubAllEnvs();
  expect(here).toMatch(/\d:\d\d:\d\d/);
  expect(there).toBe(here);
});

test("without /proc, a killed process does not run, although its parent has not collected it", async () => {
  const child = spawn("sleep", ["60"]);
  await once(child, "spawn");
  expect(startDate(child.pid!)).toBeDefined();
  child.kill("SIGKILL");
  // The event loop would collect the child, so it must not turn.
  const killedAt = performance.now();
  while (startDate(child.pid!) !== undefined) expect(performance.now() - killedAt).toBeLessThan(30_000);
  recordBound("components/killed-process", performance.now() - killedAt);
});
