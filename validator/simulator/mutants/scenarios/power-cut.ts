/**
 * Disks are slow. For many votes as they are signed, and many proposals as they leave, the member's volume is opened as
 * a power cut at that instant would have left it. It must contain the message and what that relies on (internals/consensus.md,
 * Durable before sent), because keys may be in another process, and any existing signature may be seen.
 */
import type { Gossip } from "../../../../protocol/codec/gossip.ts";
import { type SeatIndex, seatIndex, type Vote } from "../../../../protocol/consensus/types.ts";
import { openStore } from "../../../storage/store.ts";
import { createHarness, type Harness, type HarnessOptions, payInTurn } from "../harness.ts";
import { type Scenario, Violation } from "../violation.ts";

/** Number of volumes opened in one world. */
const cuts = 80;

export const powerCut: Scenario = {
  name: "power-cut",
  async run(seed) {
    const harness: Harness = createHarness({
      seed,
      signers: observeVotes((vote) => sampleMessage(vote.signer, { kind: "vote", vote })),
    });
    const { swarm } = harness;
    const { random } = swarm.world;
    const checks: Promise<Violation | undefined>[] = [];
    const seen = new Set<string>();
    const sampleMessage = (from: SeatIndex, message: Gossip) => {
      const key = nameOf(from, message);
      if (key !== undefined && !seen.has(key) && checks.length < cuts && random() < 0.4)
        checks.push(checkDurableAfterCut(harness, from, message));
      if (key !== undefined) seen.add(key);
    };
    await swarm.startAll();
    for (const node of swarm.nodes) node.syncDelay = 1 + 20 * random();
    harness.intercept((from, _to, message, bytes) => {
      sampleMessage(from, message);
      return bytes;
    });
    const ids = await payInTurn(harness, 15, () => 300 * random());
    await harness.settled(ids, 60_000, "liveness");
    for (const violation of await Promise.all(checks)) if (violation) throw violation;
  },
};

/** Returns signers that report each vote as soon as its signature exists. */
export const observeVotes =
  (onVote: (vote: Vote) => void): NonNullable<HarnessOptions["signers"]> =>
  (member, signers) => ({
    ...signers,
    signBallot(config, ballot) {
      const signature = signers.signBallot(config, ballot);
      if (!("regions" in ballot)) onVote({ ...ballot, signer: seatIndex(member), signature });
      return signature;
    },
  });

/** Returns a name that is equal for repetitions of a message; undefined for messages that are not checked. */
function nameOf(from: number, message: Gossip): string | undefined {
  if (message.kind === "proposal") return `${from} propose ${message.proposal.block.hash}`;
  if (message.kind !== "vote" || message.vote.signer !== from) return undefined;
  return `${from} ${message.vote.kind} ${message.vote.view} ${message.vote.block}`;
}

/** Returns a violation if a power cut right now would lose something of the message. */
export async function checkDurableAfterCut(
  harness: Harness,
  from: number,
  message: Gossip,
): Promise<Violation | undefined> {
  const disk = harness.swarm.nodes[from]?.disk.copy();
  if (!disk) throw new Error(`no member ${from}`);
  // This is the worst case: nothing unsynced survives.
  disk.crash(() => 0);
  const opening = await openStore(disk, "/volume", {
    random: (bytes) => new Uint8Array(bytes),
    segmentBytes: 1 << 18,
    minFreeBytes: 1 << 12,
    idsInMemory: 1 << 12,
  });
  const violation = (what: string) => new Violation("durable before sent", `member ${from} lost ${what}`);
  if (opening.kind === "fault") return violation(`its volume: ${opening.fault.message}`);
  const { store } = opening;
  if (message.kind === "proposal") {
    const { block } = message.proposal;
    const held =
      block.header.proposer !== from || store.recovered.proposals.some((kept) => kept.block.hash === block.hash);
    return held ? undefined : violation(`its proposal of view ${block.header.view}`);
  }
  if (message.kind !== "vote") return undefined;
  const { kind, view, block } = message.vote;
  const { ballots, finalized } = store.recovered;
  // Nothing is signed in a view below a final one, so the log keeps no vote of it.
  if (view < (finalized?.block.header.view ?? 0)) return undefined;
  if (!ballots.some((ballot) => ballot.kind === kind && ballot.view === view && ballot.block === block))
    return violation(`its ${kind} of view ${view}`);
  const batches = kind === "notarize" ? (harness.audit.blocks.get(block)?.body.batches ?? []) : [];
  if (!batches.every(({ digest }) => store.hasBatch(digest))) return violation(`a batch of the block of view ${view}`);
  return undefined;
}
