/**
 * Disks are slow. For many votes as they are signed, and many proposals as they leave, the member's volume is opened as
 * a power cut at that instant would have left it. It must contain the message and what that relies on (internals/consensus.md,
 * Durable before sent), because keys may be in another process, and any existing signature may be seen.
 */
import type { Gossip } from "../../../../protocol/codec/peer.ts";
import { type SeatIndex, seatIndex, type Vote } from "../../../../protocol/consensus/types.ts";
import { openStore } from "../../../storage/store.ts";
import { type Arena, type ArenaOptions, createArena } from "../arena.ts";
import { type Scenario, Violation } from "../violation.ts";

/** Number of volumes opened in one world. */
const cuts = 80;

export const powerCut: Scenario = {
  name: "power-cut",
  async run(seed) {
    const arena: Arena = createArena({
      seed,
      signers: seeingVotes((vote) => look(vote.signer, { kind: "vote", vote })),
    });
    const { swarm } = arena;
    const { random } = swarm.world;
    const checks: Promise<Violation | undefined>[] = [];
    const said = new Set<string>();
    const look = (from: SeatIndex, message: Gossip) => {
      const key = nameOf(from, message);
      if (key !== undefined && !said.has(key) && checks.length < cuts && random() < 0.4)
        checks.push(lost(arena, from, message));
      if (key !== undefined) said.add(key);
    };
    await swarm.startAll();
    for (const node of swarm.nodes) node.syncDelay = 1 + 20 * random();
    arena.meddle((from, _to, message, bytes) => {
      look(from, message);
      return bytes;
    });
    const ids = Array.from({ length: 15 }, (_, i) => `m${i}`);
    for (const [i, id] of ids.entries()) {
      arena.pay(id, i % 4);
      await arena.runFor(300 * random());
    }
    await arena.settled(ids, 60_000, "liveness");
    for (const check of checks) {
      const violation = await check;
      if (violation) throw violation;
    }
  },
};

/** Returns signers that tell of each vote as soon as its signature exists. */
export const seeingVotes =
  (see: (vote: Vote) => void): NonNullable<ArenaOptions["signers"]> =>
  (member, signers) => ({
    ...signers,
    signBallot(config, ballot) {
      const signature = signers.signBallot(config, ballot);
      if (!("region" in ballot)) see({ ...ballot, signer: seatIndex(member), signature });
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
export async function lost(arena: Arena, from: number, message: Gossip): Promise<Violation | undefined> {
  const disk = arena.swarm.nodes[from]?.disk.copy();
  if (!disk) throw new Error(`no member ${from}`);
  // This is the worst case: nothing unsynced survives.
  disk.crash(() => 0);
  const opening = await openStore(disk, "/volume", {
    random: (bytes) => new Uint8Array(bytes),
    segmentBytes: 1 << 18,
    leastFree: 1 << 12,
    keysInMemory: 1 << 12,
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
  const batches = kind === "notarize" ? (arena.audit.blocks.get(block)?.body.batches ?? []) : [];
  if (!batches.every(({ digest }) => store.hasBatch(digest))) return violation(`a batch of the block of view ${view}`);
  return undefined;
}
