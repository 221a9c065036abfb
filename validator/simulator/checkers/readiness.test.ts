import { expect, test } from "vitest";
import { checkReadiness } from "./readiness.ts";
import { history } from "./testing/histories.ts";

test("a member that has caught up but reports not ready is a violation", () => {
  const said = (reason: string) => checkReadiness(history([{ kind: "readiness", node: 1, reason }]));
  expect(said("")).toEqual([]);
  expect(said("catching up").map(({ detail }) => detail)).toEqual(["1 has caught up and is not ready: catching up"]);
});
