import { expect, test } from "vitest";
import { type Cluster, createCluster, testConfig } from "../testing/cluster.ts";
import { config, others, startMember } from "../testing/single-member-harness.ts";
import { digest } from "../types.ts";
import { regionBitmap, regionsIn } from "./bitmap.ts";

/** Runs under load until this many regions are degraded, for at most `limitMs`. */
function coverageWith(cluster: Cluster, count: number, limitMs: number) {
  for (let ms = 0; ms < limitMs && cluster.nodes[0]?.coverage.degraded.length !== count; ms += 100) {
    cluster.batch(0);
    cluster.runFor(100);
  }
  return cluster.nodes[0]?.coverage;
}

function withSilentRegions(isLost: (regions: readonly string[]) => boolean) {
  const fault = { active: true };
  const options = { powers: [3, 3, 3, 3, 1, 1, 1, 1, 1], seed: 1 };
  const cluster = createCluster({
    ...options,
    intercept(from, _, message) {
      if (message.kind === "region-vote")
        return isLost(regionsIn(testConfig(options), message.vote.regions)) ? undefined : message;
      if (from < 4 || !fault.active) return message;
      if (message.kind === "proposal")
        return { ...message, proposal: { ...message.proposal, finalization: undefined } };
      return message.kind === "vote" && message.vote.kind !== "finalize" ? message : undefined;
    },
  });
  return { cluster, fault };
}

const silent = [4, 5, 6, 7, 8].map((seat) => `region-${seat}`);

test("one certificate degrades five regions, and they return together", () => {
  const { cluster, fault } = withSilentRegions(() => false);
  expect(coverageWith(cluster, 5, 1_600)).toEqual({ modeSeq: 1, degraded: silent });
  fault.active = false;
  expect(coverageWith(cluster, 0, 3_000)).toEqual({ modeSeq: 2, degraded: [] });
});

test("regions are degraded one by one if no list gets a quorum", () => {
  const { cluster } = withSilentRegions((regions) => regions.length > 1);
  expect(coverageWith(cluster, 5, 5_000)).toEqual({ modeSeq: 5, degraded: silent });
});

test("a member that votes on every subset fills one slot for each region, and one more", () => {
  const one = startMember();
  const signer = others[0]!;
  for (let bits = 0; bits < 64; bits++) {
    const regions = digest(bits.toString(16).padStart(64, "0"));
    const vote = {
      kind: "sight",
      epoch: config.epoch,
      modeSeq: 0,
      regions,
      signer,
      signature: new Uint8Array(96),
    } as const;
    one.feed({ kind: "region-vote", from: signer, vote });
  }
  expect(one.state().coverage.slots.size).toBe(5);
});

test("a bitmap holds 256 regions", () => {
  const large = testConfig({ powers: Array(256).fill(1) });
  const all = large.members.map(({ region }) => region).sort();
  expect(regionBitmap(large, all)).toBe("f".repeat(64));
  expect(regionsIn(large, regionBitmap(large, all.slice(100)))).toEqual(all.slice(100));
});
