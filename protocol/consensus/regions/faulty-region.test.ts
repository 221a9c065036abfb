/** One faulty member, alone in its region, decides each time who sees its signature. */
import { expect, test } from "vitest";
import { type Cluster, createCluster } from "../testing/cluster.ts";
import { type Broadcast, type Certificate, seatIndex, type Vote } from "../types.ts";
import { regionBitmap } from "./bitmap.ts";

const [a, b, c, byzantine] = [seatIndex(0), seatIndex(1), seatIndex(2), seatIndex(3)];
const honest = [a, b, c];
const isDegraded = (cluster: Cluster) => cluster.nodes[a]?.coverage.degraded.includes(`region-${byzantine}`) === true;

/** Creates four members. The last one's finalize votes go only where `shows` says; `kept` has the newest of them. */
function withByzantineMember(shows: (cluster: Cluster, view: number) => boolean, seed = 1) {
  const kept: { vote?: Vote } = {};
  const shown = new Map<number, boolean>();
  function isShown(view: number): boolean {
    const decided = shown.get(view) ?? shows(cluster, view);
    shown.set(view, decided);
    return decided;
  }
  const censored = (certificate: Certificate): Certificate =>
    certificate.kind === "finalize" && !isShown(certificate.view) ? { ...certificate, signers: honest } : certificate;
  const cluster: Cluster = createCluster({
    powers: [1, 1, 1, 1],
    seed,
    parameters: { maxPace: 0 },
    intercept(from, _, message): Broadcast | undefined {
      if (from !== byzantine) return message;
      if (message.kind === "region-vote") return undefined;
      if (message.kind === "certificate") return { ...message, certificate: censored(message.certificate) };
      if (message.kind === "vote" && message.vote.kind === "finalize" && !isShown(message.vote.view)) {
        kept.vote = message.vote;
        return undefined;
      }
      if (message.kind !== "proposal") return message;
      const { finalization } = message.proposal;
      return {
        ...message,
        proposal: { ...message.proposal, finalization: finalization && censored(finalization) },
      };
    },
  });
  return { cluster, kept };
}

test("a region that signs only while it is not required holds up settlement ever more rarely", () => {
  const { cluster } = withByzantineMember(isDegraded);
  const outages: number[] = [];
  let was = false;
  for (let step = 0; step < 1_200; step++) {
    if (step % 5 === 0) cluster.batch(step % 3);
    cluster.runFor(100);
    if (isDegraded(cluster) && !was) outages.push(cluster.now());
    was = isDegraded(cluster);
  }
  expect(outages.length).toBeGreaterThan(3);
  expect(outages.length).toBeLessThan(9);
});

test("a region that accuses itself and signs for one member only is degraded, and does not delay the others' blocks", () => {
  const { cluster, kept } = withByzantineMember(() => false);
  const regions = regionBitmap(cluster.config, [`region-${byzantine}`]);
  let [newest, seen, longest] = [0, 0, 0];
  let wasDegraded = false;
  for (let step = 0; step < 2_000; step++) {
    if (step % 5 === 0) cluster.batch(step % 3);
    cluster.runFor(10);
    // So often that this member never misses the region.
    if (step % 50 === 0 && kept.vote) cluster.input(a, { kind: "vote", from: byzantine, vote: kept.vote });
    const { epoch } = cluster.config;
    const ballot = { kind: "suspect", epoch, modeSeq: 0, regions } as const;
    const suspicion = { ...ballot, signer: byzantine, signature: new Uint8Array(0) };
    for (const seat of [b, c]) cluster.input(seat, { kind: "region-vote", from: byzantine, vote: suspicion });
    if (cluster.height(a) > newest) [newest, seen] = [cluster.height(a), cluster.now()];
    longest = Math.max(longest, cluster.now() - seen);
    wasDegraded ||= isDegraded(cluster);
  }
  expect(kept.vote, "a finalize vote was withheld").toBeDefined();
  expect(wasDegraded).toBe(true);
  expect(longest).toBeLessThan(250);
});
