import { expect, test } from "vitest";
import { checkReadiness } from "./readiness.ts";
import { history } from "./testing/histories.ts";

test("a member that has caught up but reports not ready is a violation", () => {
  const violationsFor = (reason: string) => checkReadiness(history([{ kind: "readiness", node: 1, reason }]));
  expect(violationsFor("")).toEqual([]);
  expect(violationsFor("catching up").map(({ detail }) => detail)).toEqual([
    "1 has caught up and is not ready: catching up",
  ]);
});
