/**
 * Exchanges consensus messages with the other members.
 *
 * In: gossip, and the core's verification requests and ballots. Out: inputs of the core; votes, proposals and
 * certificates, each in the log before it is sent. It leaves this member's own signatures to `voting/`, which decides
 * whether anything may be signed at all. It reads the ledger to validate governance transactions, and never reads a
 * payment.
 */
import type { DriverContext } from "../options.ts";
import { createNextQuorumCheck } from "../voting/next-quorum-check.ts";
import { createOwnVotes } from "../voting/own-votes.ts";
import { createVotingEligibility, type VotingOptions } from "../voting/voting-eligibility.ts";
import { createEquivocationDetector } from "./equivocation-detector.ts";
import { createEvidenceReporter } from "./evidence-reporter.ts";
import { createEvidenceStore } from "./evidence-store.ts";
import { createGossipRouter, type GossipRouterOptions } from "./gossip-router.ts";
import { createGovernancePool } from "./governance-pool.ts";
import { createInboundQueue, type InboundQueue } from "./inbound-queue.ts";
import { createVerifier } from "./signature-verifier.ts";

export type MessagingOptions = Pick<GossipRouterOptions, "announced" | "offered" | "attested" | "ahead"> &
  Pick<VotingOptions, "onEnd" | "onVoting">;

export type Messaging = ReturnType<typeof createMessaging>;

export function createMessaging(
  context: DriverContext,
  { announced, offered, attested, ahead, onEnd, onVoting }: MessagingOptions,
) {
  const { clock, network, store, limits, observe, auditLogger, runCooperatively, penalizePeer: penalize } = context;
  const { keys, membership, ledger, state, feed } = context;
  const voting = createVotingEligibility({ clock, store, observe, onEnd, onVoting });
  const { guard, shadow } = voting;
  const evidence = createEvidenceStore(store, guard);
  const nextQuorum = createNextQuorumCheck(context);
  const governance = createGovernancePool({
    network,
    auditLogger,
    feed,
    state,
    ledger,
    evidence,
    nextQuorum,
    penalize,
  });
  const evidenceReporter = createEvidenceReporter({ membership, observe, governance });
  const { isAccused, charge } = evidenceReporter;
  const { outbox, staleStateCheck } = createOwnVotes(context, voting, nextQuorum);
  const equivocationDetector = createEquivocationDetector({
    clock,
    keys,
    state,
    isAccused,
    charge,
    penalize,
    send: outbox.send,
  });
  const router = createGossipRouter({
    clock,
    observe,
    auditLogger,
    runCooperatively,
    keys,
    membership,
    ledger,
    state,
    announced,
    offered,
    attested,
    ahead,
    feed: (input, onAccepted) => feed(staleStateCheck.recordVotes(input), onAccepted),
    penalize,
    governance: governance.receive,
    nextQuorum,
    equivocationDetector,
    postpone: (from, bytes) => inbound.postpone(from, bytes),
  });
  const inbound: InboundQueue = createInboundQueue({
    clock,
    messagesPerPeer: limits.inboundMessagesPerPeer,
    bytesPerPeer: limits.inboundBytesPerPeer,
    handle: router,
  });

  return {
    voting,
    guard,
    shadow,
    governance,
    evidenceReporter,
    equivocationDetector,
    staleStateCheck,
    inbound,
    outbox,
    verify: createVerifier({ clock, observe, feed, keys, penalize: context.penalize }),
    listen() {
      network.onBroadcast(inbound.push);
      staleStateCheck.start();
    },
    stop() {
      for (const part of [guard, inbound, staleStateCheck]) part.stop();
    },
  };
}
