import { expect, test } from "vitest";
import { electorateOf } from "../epoch-voting-power.ts";
import { type Event, history } from "./testing/histories.ts";
import { checkElectorates } from "./validator-set-changes.ts";

const enters = (node: number, epoch: number, ...powers: number[]): Event => ({ kind: "epoch", node, epoch, powers });
const electorates = new Map([
  [0, electorateOf([1, 1, 1, 1, 1])],
  [1, electorateOf([1, 1, 1, 0, 1])],
]);
const details = (events: readonly Event[]) =>
  checkElectorates(history(events, { electorates })).map(({ detail }) => detail);

test("a proven offender's power may go; two sets in one epoch may not be", () => {
  expect(details([enters(0, 1, 1, 1, 1, 0, 1), enters(1, 1, 1, 1, 1, 0, 1)])).toEqual([]);
  expect(details([enters(0, 1, 1, 1, 1, 0, 1), enters(1, 1, 1, 1, 1, 1, 1)])).toEqual([
    "1: epoch 1 has powers 1,1,1,1,1, elsewhere 1,1,1,0,1",
  ]);
});

test("no correct member loses power, and no more than F moves at once", () => {
  expect(details([enters(0, 1, 1, 1, 0, 1, 1)])).toContain("0: 2 lost power with epoch 1 and did nothing wrong");
  expect(details([enters(0, 1, 1, 1, 0, 0, 1)])).toContain("0: epoch 1 moves 2 power, F is 1");
  expect(details([enters(0, 1, 1, 1, 1, 0, 0)])).toContain("0: epoch 1 can no longer lose any one seat");
});
