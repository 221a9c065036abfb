/**
 * Casts this member's own votes and proposals.
 *
 * In: the core's ballots. Out: signed messages, each in the log before it is sent. Only this component asks the signing
 * guard for new signatures.
 */
import type { DriverContext } from "../options.ts";
import type { NextQuorumCheck } from "./next-quorum-check.ts";
import { createStaleStateCheck } from "./stale-signing-record-check.ts";
import { createOutbox } from "./vote-signing-queue.ts";
import type { createVotingEligibility } from "./voting-eligibility.ts";

/** Creates the users of the signing guard: one sends what it signs, the other checks that its record is current. */
export function createOwnVotes(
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
