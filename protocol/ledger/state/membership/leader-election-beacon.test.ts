import { describe, expect, test } from "vitest";
import { electLeader } from "../../../consensus/leader-election.ts";
import type { EpochConfig, Header } from "../../../consensus/types.ts";
import { view, zeroDigest } from "../../../consensus/types.ts";
import { testChain } from "../../testing/chain.ts";
import { advanceBeacon, type BeaconState, firstBeacon, minBeaconViews, mixReveal } from "./leader-election-beacon.ts";

const { epochConfig } = testChain().ledger;
const planner = 0;

const drawing = ({ current, drawn }: BeaconState): EpochConfig => ({ ...epochConfig, beacon: current, drawn });
/** Returns the number of views, counted from this one, until the member leads again. */
function wait(config: EpochConfig, from: number): number {
  let views = 0;
  while (electLeader(config, view(from + views)) !== planner) views += 1;
  return views;
}

/**
 * Returns the share of views led by a member that ends the epoch with its own block whenever it would lead again sooner
 * in the next one.
 */
function shareOfPlanner(advance: typeof advanceBeacon, views: number): number {
  let beacon = firstBeacon(zeroDigest);
  let led = 0;
  for (let total = 0, at = 1; total < views; total++, at++) {
    if (wait(drawing(beacon), at) > 0) continue;
    led += 1;
    const next = advance(beacon, { view: view(at) } as Header, 4);
    if (wait(drawing(next), 1) >= wait(drawing(beacon), at + 1)) continue;
    beacon = next;
    at = 0;
  }
  return led / views;
}

describe("a leader who plans when epochs end", () => {
  test("leads in proportion to its power, because an early end continues the same draws", () => {
    // The control: with a new beacon for every epoch the same plan pays off.
    const replaceBeacon: typeof advanceBeacon = (beacon, ...rest) =>
      advanceBeacon({ ...beacon, drawn: minBeaconViews }, ...rest);
    expect(shareOfPlanner(replaceBeacon, 3_000)).toBeGreaterThan(0.3);
    const share = shareOfPlanner(advanceBeacon, 2 * minBeaconViews);
    expect(Math.abs(share - 0.25)).toBeLessThan(0.02);
  });

  test("does not choose what the next beacon is made of", () => {
    const reveal = (byte: number, at: number) => ({ view: view(at), reveal: new Uint8Array(96).fill(byte) }) as Header;
    const full = mixReveal(firstBeacon(zeroDigest), reveal(1, minBeaconViews));
    expect(full.reveals).toBe(1);
    expect(mixReveal(full, reveal(2, minBeaconViews + 1))).toBe(full);
    const ended = (at: number) => advanceBeacon(full, { view: view(at) } as Header, 1);
    expect(ended(minBeaconViews - 1)).toMatchObject({ current: full.current, drawn: minBeaconViews - 1 });
    expect(ended(minBeaconViews)).toEqual(ended(2 * minBeaconViews));
    expect(ended(minBeaconViews)).toMatchObject({ current: full.next, drawn: 0, reveals: 0 });
  });
});
