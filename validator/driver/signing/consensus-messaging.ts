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
import { createVerifier } from "./signature-verifier.ts";
import { createStaleStateCheck } from "./stale-signing-record-check.ts";
import { createOutbox } from "./vote-signing-queue.ts";
import { createVotingEligibility, type VotingOptions } from "./voting-eligibility.ts";

export type SigningOptions = DriverContext &
  Pick<GossipRouterOptions, "announced" | "attested" | "ahead"> &
  Pick<VotingOptions, "onEnd" | "onVoting">;

export type Signing = ReturnType<typeof createSigning>;

export function createSigning(options: SigningOptions) {
  const { clock, network, limits, feed, penalizePeer: penalize } = options;
  const voting = createVotingEligibility(options);
  const { guard, shadow } = voting;
  const evidence = createEvidenceStore(options.store, guard);
  const governance = createGovernancePool({ ...options, evidence, penalize });
  const evidenceReporter = createEvidenceReporter({ ...options, governance });
  const outbox = createOutbox({ ...options, guard });
  const equivocationDetector = createEquivocationDetector({
    ...options,
    ...evidenceReporter,
    penalize,
    send: outbox.send,
  });
  const staleStateCheck = createStaleStateCheck({ ...options, guard, voting });
  const router = createGossipRouter({
    ...options,
    feed: (input, onAccepted) => feed(staleStateCheck.recordVotes(input), onAccepted),
    penalize,
    governance: governance.receive,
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
    verify: createVerifier(options),
    listen() {
      network.onBroadcast(inbound.push);
      staleStateCheck.start();
    },
    stop() {
      for (const part of [guard, inbound, staleStateCheck]) part.stop();
    },
  };
}
