/**
 * Receives the members' consensus messages, and signs this member's own.
 *
 * In: gossip, and the core's verification requests and ballots. Out: inputs of the core; votes, proposals and
 * certificates, each in the log before it is sent. Only this component has the keys, behind the signing guard, and it
 * decides whether anything may be signed at all. It reads the ledger to validate governance transactions, and never
 * reads a payment.
 */
import type { DriverContext } from "../options.ts";
import { createEquivocationDetector } from "./equivocation-detector.ts";
import { createEvidenceReporter } from "./evidence-reporter.ts";
import { createEvidenceStore } from "./evidence-store.ts";
import { createGossipRouter, type GossipRouterOptions } from "./gossip-router.ts";
import { createGovernancePool } from "./governance-pool.ts";
import { createInboundQueue, type InboundQueue } from "./inbound-queue.ts";
import { createNextQuorumCheck, type NextQuorumCheck } from "./next-quorum-check.ts";
import { createVerifier } from "./signature-verifier.ts";
import { createStaleStateCheck } from "./stale-signing-record-check.ts";
import { createOutbox } from "./vote-signing-queue.ts";
import { createVotingEligibility, type VotingOptions } from "./voting-eligibility.ts";

export type SigningOptions = Pick<GossipRouterOptions, "announced" | "attested" | "ahead"> &
  Pick<VotingOptions, "onEnd" | "onVoting">;

export type Signing = ReturnType<typeof createSigning>;

export function createSigning(context: DriverContext, { announced, attested, ahead, onEnd, onVoting }: SigningOptions) {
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

/** Creates the users of the signing guard: one sends what it signs, the other checks that its record is current. */
function createOwnVotes(
  context: DriverContext,
  voting: ReturnType<typeof createVotingEligibility>,
  nextQuorum: NextQuorumCheck,
) {
  const { clock, network, store, limits, observe, auditLogger, signingGuard, onFatal, onRetired } = context;
  const { chain, keys, membership, ledger, state, feed } = context;
  const { guard } = voting;
  return {
    outbox: createOutbox({
      clock,
      network,
      store,
      observe,
      auditLogger,
      signingGuard,
      onFatal,
      chain,
      keys,
      membership,
      ledger,
      state,
      feed,
      guard,
      nextQuorum,
    }),
    staleStateCheck: createStaleStateCheck({
      clock,
      network,
      store,
      limits,
      signingGuard,
      onFatal,
      onRetired,
      keys,
      membership,
      state,
      guard,
      voting,
    }),
  };
}
