import { expect, test } from "vitest";
import { exitCodes } from "../../validator/config.ts";
import { hasCrashed } from "./crashes.ts";
import type { Pod } from "./observed-state-types.ts";

const ended = (exitCode: number, reason = "Error") => hasCrashed({ lastEnd: { exitCode, reason } } as Pod);

test("a green that joins a chain by a later epoch's checkpoint ends once by design, and has not crashed", () => {
  expect(ended(exitCodes.moved.code)).toBe(false);
  expect(ended(exitCodes.stopped.code, "Completed")).toBe(false);
  for (const code of [exitCodes.crashed.code, exitCodes.usage.code, exitCodes.volume.code, 70])
    expect(ended(code), `exit code ${code}`).toBe(true);
  expect(ended(137, "OOMKilled")).toBe(true);
});
