import { expect, test } from "vitest";
import { checkConvictions, detectionBoundMs } from "./equivocator-conviction.ts";
import { type Event, history, receives, rival, second } from "./testing/histories.ts";

const byzantine = 3;
const healed: Event = { kind: "healed", message: "fresh" };
const final: Event = { kind: "final", node: 0, height: 2, block: second.hash };
const proof: Event = { kind: "accused", node: 0, of: byzantine, why: "conflicting-votes" };
const notarize = [
  receives(0, "notarize", 2, second.hash, [byzantine]),
  receives(1, "notarize", 2, rival.hash, [byzantine]),
];
const skip = [receives(0, "finalize", 2, second.hash, [byzantine]), receives(1, "nullify", 2, undefined, [byzantine])];

function unnoticed(...events: readonly Event[]): number {
  const { facts } = history(events);
  const end = { at: facts.length + detectionBoundMs, kind: "caught-up", node: 0, height: 2 } as const;
  return checkConvictions(history([], { facts: [...facts, end] })).length;
}

test("conflicting votes sent to two correct members without a conviction are a violation", () => {
  for (const lie of [notarize, skip]) {
    expect(unnoticed(healed, final, ...lie)).toBe(1);
    expect(unnoticed(healed, final, ...lie, proof)).toBe(0);
  }
  expect(unnoticed(healed, final, ...notarize, { ...proof, why: "evidence" } as Event)).toBe(0);
  expect(unnoticed(healed, final, ...notarize, { ...proof, why: "a bad signature" } as Event)).toBe(1);
});

test("votes from before healing, in a view without a new final block, or without conflict need no conviction", () => {
  expect(unnoticed(...notarize, healed, final)).toBe(0);
  expect(unnoticed(final, healed, final, ...notarize)).toBe(0);
  expect(unnoticed(healed, ...notarize)).toBe(0);
  expect(unnoticed(healed, final, receives(0, "notarize", 2, second.hash, [byzantine]), ...skip.slice(1))).toBe(0);
});
