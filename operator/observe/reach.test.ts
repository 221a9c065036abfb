import { expect, test } from "vitest";
import type { Reach } from "../../lib/service/reach.ts";
import { storedSwarm } from "../api/testing/quickstart.ts";
import { reachObstacle } from "./reach.ts";

const obstacle = (answer: Reach | string, mustAnswer = true) =>
  reachObstacle("Archiver", storedSwarm("main", "bank"), mustAnswer, { pods: [], reachOf: () => answer });

test("a store that is out of reach is an obstacle at once, and a failure once that has lasted", () => {
  const problems = ["bucket a: refused", "bucket b: refused", "bucket c: refused"];
  expect(obstacle({ problems: [], seconds: 0 })).toBeUndefined();
  expect(obstacle({ problems, seconds: 29 })).toEqual({
    state: "InProgress",
    reason: "StoreUnreachable",
    message: "Archiver main cannot use its stores: bucket a: refused; bucket b: refused. In all, 3 fail.",
  });
  expect(obstacle({ problems, seconds: 30 })?.state).toBe("Failed");
});

test("a silent pod does not count as running if it has a store to reach", () => {
  expect(obstacle("does not answer")).toMatchObject({ state: "InProgress", reason: "AwaitingStore" });
  expect(obstacle("does not answer", false)).toBeUndefined();
});
