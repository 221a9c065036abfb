/**
 * Faulty members of two regions show their signatures only in part, so that no finalization has both and neither region
 * is silent. Settlement goes on, and no region that signs is taken off the list.
 */
import { expect, test } from "vitest";
import { type Cluster, createCluster } from "./testing/cluster.ts";
import type { Broadcast, Certificate, SeatIndex, Vote } from "./types.ts";
import { seatIndex } from "./types.ts";

const honest = [0, 1, 2, 3, 4].map(seatIndex);
const [one, other] = [seatIndex(5), seatIndex(6)];
const faulty: readonly SeatIndex[] = [one, other];

/** What the faulty members do. */
interface Attack {
  /** Returns whether the member sends its signature of the view to all members in time. */
  readonly signs?: (cluster: Cluster, who: SeatIndex, view: number) => boolean;
  /** Members that hear of the signature later: in a finalization without the other faulty member, or as a vote. */
  readonly later?: { readonly to: (who: SeatIndex) => readonly SeatIndex[]; readonly as: "certificate" | "vote" };
}

const isDegraded = (cluster: Cluster, seat: SeatIndex) =>
  cluster.nodes[0]?.coverage.degraded.includes(`region-${seat}`);

const attacks: Readonly<Record<string, Attack>> = {
  "sign in turns": { signs: (_, who, view) => view % 2 === who % 2 },
  "sign in turns of a second": { signs: (cluster, who) => Math.floor(cluster.now() / 1_000) % 2 === who % 2 },
  "sign while their region is not required": { signs: (cluster, who) => isDegraded(cluster, who) === true },
  "sign one at a time, and the first while it is not required": {
    signs: (cluster, who) => isDegraded(cluster, one) === (who === one),
  },
  "sign only in finalizations without the other": { later: { to: () => honest, as: "certificate" } },
  "show such finalizations to one member each": {
    later: { to: (who) => honest.slice(who - one, who - one + 1), as: "certificate" },
  },
  "send to one member each, late": { later: { to: (who) => honest.slice(who - one, who - one + 1), as: "vote" } },
  "send to the same member, late": { later: { to: () => honest.slice(0, 1), as: "vote" } },
};

test.each(Object.entries(attacks))("two faulty members %s", (_, { signs, later }) => {
  const late: { readonly at: number; readonly vote: Vote }[] = [];
  let shownLater = 0;
  const shown = new Map<string, boolean>();

  /** Returns whether the faulty member shows its signature of the view. It decides once. */
  function isShown(who: SeatIndex, view: number): boolean {
    const key = `${who} ${view}`;
    const decided = shown.get(key) ?? signs?.(cluster, who, view) === true;
    shown.set(key, decided);
    return decided;
  }

  /** Leaves out the signatures that are not shown. By now every correct member has signed. */
  function censored(certificate: Certificate): Certificate {
    if (certificate.kind !== "finalize") return certificate;
    return { ...certificate, signers: [...honest, ...faulty.filter((who) => isShown(who, certificate.view))] };
  }

  function intercept(from: SeatIndex, to: SeatIndex, message: Broadcast): Broadcast | undefined {
    // The faulty members cast no suspect votes and contribute to no certificate on a region.
    if (message.kind === "region-vote" && [from, to].some((seat) => faulty.includes(seat))) return undefined;
    if (!faulty.includes(from)) return message;
    if (message.kind === "vote" && message.vote.kind === "finalize" && !isShown(from, message.vote.view)) {
      if (to === honest[0]) late.push({ at: cluster.now() + 60, vote: message.vote });
      return undefined;
    }
    if (message.kind === "certificate") return { ...message, certificate: censored(message.certificate) };
    if (message.kind !== "proposal") return message;
    const { finalization } = message.proposal;
    return {
      kind: "proposal",
      proposal: { ...message.proposal, finalization: finalization && censored(finalization) },
    };
  }

  function showLater({ vote }: (typeof late)[number]): void {
    const { signer, ...ballot } = vote;
    if (later) shownLater += 1;
    for (const to of later?.to(signer) ?? [])
      cluster.input(
        to,
        later?.as === "vote"
          ? { kind: "vote", from: signer, vote }
          : { kind: "certificate", from: signer, certificate: { ...ballot, signers: [...honest, signer] } },
      );
  }

  const cluster = createCluster({ powers: [1, 1, 1, 1, 1, 1, 1], seed: 1, intercept });
  const heights: number[] = [];
  let longest = 0;
  for (let step = 0; step < 200; step++) {
    cluster.batch(step % 5);
    cluster.runFor(50);
    while ((late[0]?.at ?? Number.POSITIVE_INFINITY) <= cluster.now()) showLater(late.shift()!);
    heights.push(cluster.height(0));
    const settled = Math.min(...honest.map((seat) => cluster.settled(seat)));
    const waiting = heights.findIndex((height) => height > settled);
    if (waiting >= 0) longest = Math.max(longest, 50 * (step - waiting));
    for (const seat of honest) expect(isDegraded(cluster, seat)).toBe(false);
  }
  for (const who of faulty)
    expect(
      [...shown].some(([key, isSeen]) => key.startsWith(`${who} `) && !isSeen),
      `${who} hid a signature`,
    ).toBe(true);
  expect([...shown.values()].includes(true) || shownLater > 0, "a signature was shown").toBe(true);
  expect(cluster.settled(0)).toBeGreaterThan(50);
  expect(longest).toBeLessThan(5_000);
});
