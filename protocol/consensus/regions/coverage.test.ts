import { describe, expect, test } from "vitest";
import { blockWith } from "../../codec/testing/builders.ts";
import { hashOf, testConfig } from "../testing/cluster.ts";
import { type Block, type CoverageState, height, seatIndex, view } from "../types.ts";
import {
  addFinalBlocks,
  addFinalization,
  type CoverageTracker,
  coversMore,
  initialCoverage,
  regionBallots,
  settleCovered,
  uncoveredRegions,
} from "./coverage.ts";

const config = testConfig({
  powers: [1, 1, 1, 1],
  regions: ["eu-west", "us-east", "ap-south", "eu-north"],
  zones: [["EU"], [], [], ["EU"]],
});
const seats = (...indexes: number[]) => indexes.map(seatIndex);
const healthy: CoverageState = { modeSeq: 0, degraded: [] };

function block(at: number, zone: string | undefined): Block {
  const batches = zone === undefined ? [] : [{ digest: hashOf(at), payments: 1, bytes: 1, zone }];
  const position = { view: view(at), height: height(at), parentView: view(at - 1) };
  return blockWith({ ...position, time: config.anchor.time + at * 1_000 }, { batches });
}

/**
 * Builds a chain of final blocks with the given signers of each finalization. Returns the height settled at the end.
 */
function settledAfter(
  chain: readonly (readonly [string | undefined, readonly number[]])[],
  degraded: readonly string[] = [],
): CoverageTracker {
  const state = { modeSeq: degraded.length, degraded };
  let tracker = initialCoverage(config, undefined);
  for (const [i, [zone, signers]] of chain.entries()) {
    const final = block(i + 1, zone);
    tracker = addFinalBlocks(tracker, [final]);
    tracker = addFinalization(tracker, config, final, seats(...signers), state, state, final.header.time);
    tracker = settleCovered(tracker);
  }
  return tracker;
}

describe("regions", () => {
  test("a block without one region's signature waits; a descendant that all regions signed settles both", () => {
    const waiting = ["", [0, 1, 2]] as const;
    expect(settledAfter([waiting]).settled).toBe(0);
    expect(settledAfter([waiting, [undefined, [0, 1, 2, 3]]]).settled).toBe(2);
  });

  test("a degraded region is not waited for", () => {
    expect(uncoveredRegions(config, healthy, seats(0, 1, 2))).toEqual(["eu-north"]);
    expect(settledAfter([["", [0, 1, 2]]], ["eu-north"]).settled).toBe(1);
  });

  test("of any finalizations the same one is preferred, so members cannot replace them in a circle", () => {
    const overlapping = testConfig({
      powers: [1, 1, 1, 1, 1, 1],
      regions: ["g", "h", "g", "h", "i", "i"],
      zones: [[], [], ["K"], ["K"], ["K"], []],
    });
    const sets = Array.from({ length: 64 }, (_, bits) => seats(0, 1, 2, 3, 4, 5).filter((seat) => bits & (1 << seat)));
    const rank = (signers: (typeof sets)[number]) =>
      sets.filter((other) => coversMore(overlapping, healthy, signers, other)).length;
    for (const one of sets)
      for (const other of sets)
        expect(coversMore(overlapping, healthy, one, other), `${one} and ${other}`).toBe(rank(one) > rank(other));
  });

  test("a region is suspected after its blocks and its time, not before", () => {
    const silent = (blocks: number) => settledAfter(Array.from({ length: blocks }, () => ["", [0, 1, 2]] as const));
    expect(regionBallots(silent(3), config, healthy)).toEqual([]);
    expect(regionBallots(silent(4), config, healthy)).toEqual([{ kind: "suspect", regions: ["eu-north"] }]);
    const slower = { ...config, parameters: { ...config.parameters, suspectAfter: 60_000 } };
    expect(regionBallots(silent(4), slower, healthy)).toEqual([]);
  });

  test("a degraded region is sighted after as many signed finalizations, whatever becomes of other regions", () => {
    const back = (blocks: number) =>
      settledAfter(
        Array.from({ length: blocks }, () => ["", [0, 1, 2, 3]] as const),
        ["eu-north"],
      );
    const state = { modeSeq: 1, degraded: ["eu-north"] };
    expect(regionBallots(back(3), config, state)).toEqual([]);
    expect(regionBallots(back(4), config, state)).toEqual([{ kind: "sight", regions: ["eu-north"] }]);
    expect(regionBallots(back(4), config, { ...state, modeSeq: 2 })).toHaveLength(1);
  });

  test("it stays degraded for twice as long when it fails again, until it was required for an hour", () => {
    let tracker = initialCoverage(config, undefined);
    let [time, at] = [0, 0];
    function sign(state: CoverageState, after: number): void {
      time += after;
      at += 1;
      tracker = addFinalization(tracker, config, block(at, undefined), seats(0, 1, 2, 3), state, state, time);
    }
    function outage(): number {
      const state = { modeSeq: 1, degraded: ["eu-north"] };
      const began = time + 100;
      do sign(state, 100);
      while (regionBallots(tracker, config, state).length === 0);
      sign(healthy, 100);
      return (time - 100 - began) / 1_000;
    }
    expect(Array.from({ length: 8 }, outage)).toEqual([1, 2, 4, 8, 16, 32, 60, 60]);
    sign(healthy, 3_600_000);
    expect(outage()).toBe(1);
  });
});

test.each([
  ["", 60_000],
  [", nor if the last one before it still lacked the region", 10],
])("a far region is not suspected for a few fast blocks after a pause without blocks%s", (_, second) => {
  const times = [0, second, ...Array.from({ length: 8 }, (_, i) => 60_010 + 10 * i)];
  const tracker = times.reduce(
    (before, time, i) => {
      const signers = i === 0 ? seats(0, 1, 2, 3) : seats(0, 1, 2);
      return addFinalization(before, config, block(i + 1, undefined), signers, healthy, healthy, time);
    },
    initialCoverage(config, undefined),
  );
  expect(regionBallots(tracker, config, healthy)).toEqual([]);
});

test("a block with a zone's payments settles like any other, without the zone's degraded region", () => {
  expect(settledAfter([["EU", [0, 1, 2]]]).settled).toBe(0);
  expect(settledAfter([["EU", [0, 1, 2]]], ["eu-north"]).settled).toBe(1);
});
