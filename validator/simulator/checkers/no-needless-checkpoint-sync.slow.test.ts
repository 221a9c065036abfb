import { expect, test } from "vitest";
import type { Fact } from "../run-history-types.ts";
import { checkCheckpoints } from "./no-needless-checkpoint-sync.ts";
import { history, named } from "./testing/histories.ts";

test("a checkpoint is fetched when blocks are gone, not on a Byzantine member's claim", () => {
  const root = named("root");
  const executed = (at: number, height: number): Fact => ({ kind: "executed", node: 2, height, root, at });
  const jumps = (kept: number) => {
    // Block 5 came while the checkpoint was on its way.
    const facts: Fact[] = [executed(0, 4), executed(1_990, 5), { kind: "jumped", node: 2, from: 5, kept, at: 2_000 }];
    return checkCheckpoints({ ...history([]), facts }).length;
  };
  expect([7, 6, 5, 1].map(jumps)).toEqual([0, 0, 1, 1]);
});
