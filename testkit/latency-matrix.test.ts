import { expect, test } from "vitest";
import { buildLinkConfig, floorOf, meanFloor, oneWayDelayMs, regions } from "./latency-matrix.ts";

const all = { regions, count: 2 };

test("a delay is half of a round trip, whichever side dials", () => {
  expect(oneWayDelayMs("eu-west", "us-east")).toBe(34);
  expect(oneWayDelayMs("us-east", "eu-west")).toBe(34);
  expect(Object.keys(buildLinkConfig())).toHaveLength(12);
  expect(buildLinkConfig()["us-east.ap-south"]).toBe("delay=94ms");
});

test("three one-way delays of the quorum's slowest path, by hand", () => {
  // eu-west proposes; the proposal reaches the others after 34 (us-east), 61 (ap-south) and 20 ms (eu-north). The third
  // notarize vote reaches eu-west at 34 + 34 = 68, us-east at 20 + 56 = 76, ap-south at 20 + 71 = 91, eu-north at 34 +
  // 56 = 90. The third finalize vote reaches eu-west at 76 + 34 = 110 and eu-north at 76 + 56 = 132; the fourth, of
  // ap-south, reaches eu-west at 91 + 61 = 152 and eu-north at 91 + 71 = 162.
  expect(floorOf("eu-west", all)).toEqual({ final: 132, settled: 162 });
  // Without eu-west among the observers, the second one to have three votes is us-east, with eu-north's at 90 + 56 =
  // 146, and the second one to have four is ap-south, with us-east's at 76 + 94 = 170.
  expect(floorOf("eu-west", { regions: regions.slice(1), count: 2 })).toEqual({ final: 146, settled: 170 });
});

test("no leader is nearer to finality than its own quorum, and settlement waits for every region", () => {
  for (const leader of regions) {
    const { final, settled } = floorOf(leader, all);
    expect(settled).toBeGreaterThanOrEqual(final);
    expect(final).toBeGreaterThan(2 * 20);
  }
  expect(meanFloor(all).settled).toBeGreaterThan(meanFloor(all).final);
});

test("three members and a client beside the leader, by hand", () => {
  // eu-north and us-east have two notarize votes with the proposal, at 20 and 34. The last finalize vote reaches
  // eu-west at 34 + 34 = 68, and us-east at 20 + 56 = 76, whose report arrives at 110, as does that of eu-north.
  const three = ["eu-west", "eu-north", "us-east"] as const;
  const observers = { regions: three, count: 2, client: "eu-west" } as const;
  expect(floorOf("eu-west", observers, { regions: three, quorum: 2 }).settled).toBe(110);
});
