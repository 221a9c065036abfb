/** Turns gossip into the core's inputs: decodes it, finds the sender's seat, checks signatures the core relies on. */
import { decodeGossip, type Gossip } from "../../../protocol/codec/peer.ts";
import { unwanted } from "../../../protocol/consensus/step.ts";
import type { Digest, SeatIndex } from "../../../protocol/consensus/types.ts";
import { verifyProposal } from "../../../protocol/crypto/proposals.ts";
import { statementOfProposal } from "../../../protocol/ledger/evidence.ts";
import type { Noting } from "../noting.ts";
import type { Common } from "../options.ts";
import type { PeerName } from "../ports.ts";
import type { Comparing } from "./comparing.ts";
import { measuredSteps } from "./measure.ts";

export interface RoutingOptions
  extends Pick<Common, "clock" | "observe" | "membership" | "keys" | "ledger" | "state" | "feed" | "inTurns"> {
  readonly penalize: (peer: PeerName, reason: string) => void;
  readonly governance: (from: PeerName, transaction: Uint8Array) => void;
  readonly noting: Pick<Noting, "taken">;
  readonly comparing: Pick<Comparing, "heard" | "told">;
  readonly announced: (by: SeatIndex, digest: Digest, holders: readonly SeatIndex[]) => void;
  /** Called when a member mentions an epoch that has not begun here. */
  readonly ahead: (seat: SeatIndex) => void;
  /** Keeps a message of the next epoch, which comes again when that begins. */
  readonly postpone: (from: PeerName, bytes: Uint8Array) => void;
}

/** Takes a message. Resolves when the sender's next one may follow. */
export type Routing = (from: PeerName, bytes: Uint8Array) => Promise<void>;

export function createRouting(options: RoutingOptions): Routing {
  const { membership, feed, penalize, comparing, noting } = options;

  /** Checks signatures that nobody is penalized for, however many are false: with a share of the time for long work. */
  function inTurn(from: PeerName, work: () => void): Promise<void> {
    const steps = function* () {
      yield;
      work();
    };
    return options.inTurns(workFor(from), steps());
  }

  async function route(from: PeerName, message: Gossip, bytes: Uint8Array): Promise<void> {
    const seat = membership().seatOf(from);
    const epoch = epochOf(message);
    const current = membership().config.epoch;
    if (epoch !== undefined && epoch > current) {
      if (epoch === current + 1) options.postpone(from, bytes);
      if (seat !== undefined) options.ahead(seat);
      return;
    }
    switch (message.kind) {
      case "vote":
        return vote(options, from, seat, message, bytes);
      case "region-vote":
        return regionVote(options, from, seat, message, bytes);
      case "certificate": {
        noting.taken(from, message, bytes);
        const take = () => feed({ kind: "certificate", from: seat, certificate: message.certificate });
        return seat === undefined ? inTurn(from, take) : take();
      }
      case "proposal":
        return seat === undefined ? undefined : proposal(options, from, seat, message, bytes);
      case "batch":
        if (seat === undefined) return;
        options.announced(seat, message.batch.digest, message.batch.holders);
        return feed({ kind: "batch-hinted", digest: message.batch.digest, holders: message.batch.holders });
      case "heard":
        if (seat === undefined) return;
        noting.taken(from, message, bytes);
        return comparing.told(from, message.statement);
      case "governance":
        return inTurn(from, () => options.governance(from, message.transaction));
      default:
        message satisfies never;
    }
  }

  return async (from, bytes) => {
    const decoded = decodeGossip(bytes);
    if (decoded.kind === "ok") return route(from, decoded.value, bytes);
    const { kind, reason } = decoded.error;
    if (kind !== "unknown") penalize(from, reason);
  };
}

/** Returns for whom a peer's gossip takes turns with other long work. The peer's batches have a share of their own. */
const workFor = (from: PeerName) => ({ sender: `gossip ${from}` });

type GossipOf<Kind extends Gossip["kind"]> = Extract<Gossip, { kind: Kind }>;

function vote(
  options: RoutingOptions,
  from: PeerName,
  seat: SeatIndex | undefined,
  message: GossipOf<"vote">,
  bytes: Uint8Array,
): void {
  const { membership, observe, penalize, comparing, noting, feed } = options;
  const { config } = membership();
  const { kind, epoch, view, block, signer } = message.vote;
  const member = signer === seat && epoch === config.epoch ? config.members[seat]?.id : undefined;
  observe({ kind: "vote-received", from, seat: member, vote: kind, epoch, view, block });
  if (seat === undefined) return;
  // The vote of an epoch that has ended here no longer counts, but is still compared with others.
  if (epoch !== config.epoch) return comparing.told(from, message.vote);
  if (signer !== seat) return penalize(from, "a vote in another member's name");
  const noteHeeded = noting.taken(from, message, bytes);
  comparing.heard(from, message.vote);
  feed({ kind: "vote", from: seat, vote: message.vote }, noteHeeded);
}

function regionVote(
  { membership, penalize, noting, feed }: RoutingOptions,
  from: PeerName,
  seat: SeatIndex | undefined,
  message: GossipOf<"region-vote">,
  bytes: Uint8Array,
): void {
  if (seat === undefined || message.vote.epoch !== membership().config.epoch) return;
  if (message.vote.signer !== seat) return penalize(from, "a vote in another member's name");
  feed({ kind: "region-vote", from: seat, vote: message.vote }, noting.taken(from, message, bytes));
}

/** Checks a proposal only if its block may count, because a liar can sign any number of them. */
async function proposal(
  options: RoutingOptions,
  from: PeerName,
  seat: SeatIndex,
  message: GossipOf<"proposal">,
  bytes: Uint8Array,
): Promise<void> {
  const { clock, observe, membership, keys, state, comparing, noting, feed, penalize } = options;
  const given = message.proposal;
  const { header, hash } = given.block;
  if (state().rounds.get(header.view)?.proposal?.block.hash === hash) return;
  if (unwanted(state(), header) !== undefined) return comparing.told(from, statementOfProposal(given));
  const work = measuredSteps(clock, observe, "bls-verify", verifyProposal(keys(), given, options.ledger()));
  const begun = work.next();
  const check = begun.done === true ? begun.value : await options.inTurns(workFor(from), work);
  if (check.kind === "forged") return penalize(from, check.reason);
  // The epoch may have ended meanwhile.
  if (header.epoch !== membership().config.epoch) return;
  const noteHeeded = noting.taken(from, message, bytes);
  if (check.kind === "invalid") {
    comparing.heard(from, given);
    const { proposer, view } = header;
    return feed({ kind: "invalid-proposal", from: proposer, view, reason: check.reason }, noteHeeded);
  }
  comparing.heard(from, check.proposal);
  feed({ kind: "proposal", from: seat, proposal: check.proposal }, noteHeeded);
}

function epochOf(message: Gossip): number | undefined {
  switch (message.kind) {
    case "vote":
    case "region-vote":
      return message.vote.epoch;
    case "certificate":
      return message.certificate.epoch;
    case "proposal":
      return message.proposal.block.header.epoch;
    case "heard":
      return message.statement.epoch;
    case "batch":
    case "governance":
      return undefined;
  }
}
