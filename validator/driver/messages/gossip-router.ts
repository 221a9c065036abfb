/** Turns gossip into the core's inputs: decodes it, finds the sender's seat, checks signatures the core relies on. */
import { type Attestations, type CertifiedBatch, decodeGossip, type Gossip } from "../../../protocol/codec/gossip.ts";
import { isVouchedFor } from "../../../protocol/consensus/member-activity.ts";
import { proposalIgnoreReason } from "../../../protocol/consensus/state-machine-step.ts";
import type { Digest, SeatIndex } from "../../../protocol/consensus/types.ts";
import { verifyProposal } from "../../../protocol/crypto/proposal-verification.ts";
import { statementOfProposal } from "../../../protocol/ledger/governance/membership/equivocation-evidence.ts";
import type { AuditLogger } from "../audit-logger.ts";
import type { PeerName } from "../io-interfaces.ts";
import type { DriverContext } from "../options.ts";
import { measureSteps } from "../stage-timing.ts";
import type { NextQuorumCheck } from "../voting/next-quorum-check.ts";
import type { EquivocationDetector } from "./equivocation-detector.ts";

export interface GossipRouterOptions
  extends Pick<
    DriverContext,
    "clock" | "observe" | "membership" | "keys" | "ledger" | "state" | "feed" | "runCooperatively"
  > {
  readonly penalize: (peer: PeerName, reason: string) => void;
  readonly governance: (from: PeerName, transaction: Uint8Array) => void;
  readonly nextQuorum: Pick<NextQuorumCheck, "checkBlock">;
  readonly auditLogger: Pick<AuditLogger, "logReceived">;
  readonly equivocationDetector: Pick<EquivocationDetector, "receiveDirect" | "receiveRelayed">;
  readonly announced: (by: SeatIndex, digest: Digest, holders: readonly SeatIndex[]) => void;
  readonly offered: (by: SeatIndex, digests: readonly Digest[]) => void;
  readonly attested: (by: SeatIndex, message: Attestations | CertifiedBatch) => void;
  /** Called when a member mentions an epoch that has not begun here. */
  readonly ahead: (seat: SeatIndex) => void;
  /** Keeps a message of the next epoch, which comes again when that begins. */
  readonly postpone: (from: PeerName, bytes: Uint8Array) => void;
}

/** Takes a message. Resolves when the sender's next one may follow. */
export type GossipRouter = (from: PeerName, bytes: Uint8Array) => Promise<void>;

export function createGossipRouter(options: GossipRouterOptions): GossipRouter {
  const { membership, feed, penalize, equivocationDetector, auditLogger } = options;

  /** Runs signature checks whose failure carries no penalty within the sender's share of the cooperative scheduler. */
  function runThrottled(from: PeerName, work: () => void): Promise<void> {
    const steps = function* () {
      yield;
      work();
    };
    return options.runCooperatively(schedulerNameOf(from), steps());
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
        handleVote(options, from, seat, message, bytes);
        return observeVote(options, from, seat, message);
      case "region-vote":
        return handleRegionVote(options, from, seat, message, bytes);
      case "certificate": {
        auditLogger.logReceived(from, message, bytes);
        const feedCertificate = () => feed({ kind: "certificate", from: seat, certificate: message.certificate });
        return seat === undefined ? runThrottled(from, feedCertificate) : feedCertificate();
      }
      case "proposal":
        return seat === undefined ? undefined : handleProposal(options, from, seat, message, bytes);
      case "batch":
        if (seat === undefined) return;
        options.announced(seat, message.batch.digest, message.batch.holders);
        return feed({ kind: "batch-hinted", digest: message.batch.digest, holders: message.batch.holders });
      case "offer":
        return seat === undefined ? undefined : options.offered(seat, message.digests);
      case "attestations":
      case "certified":
        return seat === undefined ? undefined : options.attested(seat, message);
      case "relayed":
        if (seat === undefined) return;
        auditLogger.logReceived(from, message, bytes);
        return equivocationDetector.receiveRelayed(from, message.statement);
      case "governance":
        return runThrottled(from, () => options.governance(from, message.transaction));
      case "wake":
        return seat === undefined ? undefined : feed({ kind: "wake", from: seat });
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

/** Returns the scheduler key of a peer's gossip. The peer's batches have a separate share. */
const schedulerNameOf = (from: PeerName) => ({ sender: `gossip ${from}` });

type GossipOf<Kind extends Gossip["kind"]> = Extract<Gossip, { kind: Kind }>;

function handleVote(
  options: GossipRouterOptions,
  from: PeerName,
  seat: SeatIndex | undefined,
  message: GossipOf<"vote">,
  bytes: Uint8Array,
): void {
  const { membership, penalize, equivocationDetector, auditLogger, feed } = options;
  const { config } = membership();
  const { epoch, signer } = message.vote;
  if (seat === undefined) return;
  // The vote of an epoch that has ended here no longer counts, but is still compared with others.
  if (epoch !== config.epoch) return equivocationDetector.receiveRelayed(from, message.vote);
  if (signer !== seat) return penalize(from, "a vote in another member's name");
  const logAccepted = auditLogger.logReceived(from, message, bytes);
  equivocationDetector.receiveDirect(from, message.vote);
  feed({ kind: "vote", from: seat, vote: message.vote }, logAccepted);
}

/** Reports a vote that the core has seen. It is credited to its member only if it counts as a sign of life. */
function observeVote(
  { clock, state, observe }: GossipRouterOptions,
  from: PeerName,
  seat: SeatIndex | undefined,
  { vote: { kind, epoch, view, block, signer } }: GossipOf<"vote">,
): void {
  const { config } = state();
  const counts = signer === seat && epoch === config.epoch && isVouchedFor(state(), signer, clock.now().monotonic);
  const member = counts ? config.members[signer]?.id : undefined;
  observe({ kind: "vote-received", from, seat: member, vote: kind, epoch, view, block });
}

function handleRegionVote(
  { membership, penalize, auditLogger, feed }: GossipRouterOptions,
  from: PeerName,
  seat: SeatIndex | undefined,
  message: GossipOf<"region-vote">,
  bytes: Uint8Array,
): void {
  if (seat === undefined || message.vote.epoch !== membership().config.epoch) return;
  if (message.vote.signer !== seat) return penalize(from, "a vote in another member's name");
  feed({ kind: "region-vote", from: seat, vote: message.vote }, auditLogger.logReceived(from, message, bytes));
}

/** Verifies a proposal only if its block may count, because a Byzantine leader can sign any number of them. */
async function handleProposal(
  options: GossipRouterOptions,
  from: PeerName,
  seat: SeatIndex,
  message: GossipOf<"proposal">,
  bytes: Uint8Array,
): Promise<void> {
  const { clock, observe, membership, keys, state, equivocationDetector, auditLogger, feed, penalize } = options;
  const received = message.proposal;
  const { header, hash } = received.block;
  if (state().rounds.get(header.view)?.proposal?.block.hash === hash) {
    // The leader's signature does not cover the finalization, so a relay may have stripped it from the first copy.
    const { finalization: certificate } = received;
    if (certificate && certificate.view > state().finalized.view)
      feed({ kind: "certificate", from: seat, certificate });
    return;
  }
  if (proposalIgnoreReason(state(), header) !== undefined)
    return equivocationDetector.receiveRelayed(from, statementOfProposal(received));
  const work = measureSteps(clock, observe, "bls-verify", verifyProposal(keys(), received, options.ledger()));
  const begun = work.next();
  const check = begun.done === true ? begun.value : await options.runCooperatively(schedulerNameOf(from), work);
  if (check.kind === "forged") return penalize(from, check.reason);
  // The epoch may have ended meanwhile.
  if (header.epoch !== membership().config.epoch) return;
  auditLogger.logReceived(from, message, bytes);
  const reason = check.kind === "invalid" ? check.reason : options.nextQuorum.checkBlock(received.block);
  if (check.kind === "invalid" || reason !== "") {
    equivocationDetector.receiveDirect(from, received);
    const { proposer, view } = header;
    return feed({ kind: "invalid-proposal", from: proposer, view, reason });
  }
  equivocationDetector.receiveDirect(from, check.proposal);
  feed({ kind: "proposal", from: seat, proposal: check.proposal });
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
    case "relayed":
      return message.statement.epoch;
    case "attestations":
    case "certified":
    case "batch":
    case "governance":
    case "wake":
    case "offer":
      return undefined;
  }
}
