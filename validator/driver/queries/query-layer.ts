/**
 * Serves clients, probes and other members.
 *
 * In: their requests. Out: responses from the other components' state and from the volume, with proofs where the reader
 * needs them. Read-only: submissions and governance are delegated to the components that own them.
 */

import { gatherMs } from "../../../protocol/consensus/pacing.ts";
import { isCoveredBy } from "../../../protocol/consensus/time-gap.ts";
import type { Height } from "../../../protocol/consensus/types.ts";
import { sectionNames } from "../../../protocol/ledger/state/extension-sections.ts";
import { type BlockDemand, createBlockDemand } from "../block-demand.ts";
import type { Execution } from "../execution/execution.ts";
import type { Mempool } from "../mempool/mempool.ts";
import type { Messaging } from "../messages/consensus-messaging.ts";
import type { DriverContext } from "../options.ts";
import type { Sealer } from "../seals/sealer.ts";
import type { ReleaseChecks, ValidatorServices } from "../service-interfaces.ts";
import { createRangeQueries } from "./block-ranges.ts";
import { createChainReports, withKnownOutcome } from "./chain-report.ts";
import { createBackups } from "./checkpoint-export.ts";
import { createFinalityProver } from "./finality-proofs.ts";
import { createPacketQuery } from "./link-packets.ts";
import { createReceivedPaymentLookup } from "./payment-lookup-by-receiver.ts";
import { createQueries } from "./payment-queries.ts";
import { createPeerRequestHandler } from "./peer-requests.ts";
import { createPendingLookup } from "./pending-payment-lookup.ts";
import { createBlockProver, createProofs } from "./settlement-proofs.ts";
import { createStatus } from "./validator-status.ts";

export interface QueryLayerOptions {
  readonly messaging: Pick<Messaging, "guard" | "voting" | "shadow" | "staleStateCheck" | "governance">;
  readonly mempool: Pick<
    Mempool,
    "batches" | "index" | "submissions" | "batchReceiver" | "dissemination" | "payload" | "zoneOutage" | "offerOverdue"
  >;
  readonly execution: Pick<Execution, "settlement" | "governanceOutcomes" | "rehearsal">;
  /** Newest final height according to other members. */
  readonly target: () => Height;
  /** Says how far the move to a peer's checkpoint has come; "" if none is under way. */
  readonly joining: () => string;
  readonly sealer: Sealer | undefined;
  readonly releaseChecks: () => ReleaseChecks;
}

export type QueryLayer = ReturnType<typeof createQueryLayer>;

export function createQueryLayer(context: DriverContext, options: QueryLayerOptions) {
  const { clock, store, limits, auditLogger, runCooperatively, onFatal, penalizePeer } = context;
  const { chain, keys, membership, ledger, view, state } = context;
  const { guard, shadow, staleStateCheck, governance } = options.messaging;
  const { batches, index, batchReceiver, payload } = options.mempool;
  const { settlement, governanceOutcomes, rehearsal } = options.execution;
  const { sealer } = options;
  const proofSources = { clock, store, auditLogger, onFatal, chain, keys, ledger, guard, batches, settlement };
  const proofs = createProofs(proofSources);
  const demand = createBlockDemand(context, governance.hasDeferred);
  const status = watchComponents(context, options, demand);
  const queries = createQueries({ clock, store, ledger, state, batches, index, settlement, chain: view });
  const services: ValidatorServices = {
    ...queries,
    ...createRangeQueries(proofSources, proofs),
    packet: createPacketQuery(ledger, proofs),
    reportArchive: store.reportArchive,
    pending: createPendingLookup({ clock, store, ledger, state, batches, index, settlement, chain: view }),
    received: createReceivedPaymentLookup({ clock, store, ledger, batches, chain: view }, queries),
    proof: (institution, uetr, from = 0) => proofs.proof(institution, uetr, from),
    seals: sealer?.services,
    refreshProof: proofs.refresh,
    refreshBlockProof: createBlockProver({ store, ledger }, proofs),
    submit: payload.submit,
    shed: payload.shed,
    gatherMs: () => gatherMs(state(), clock.now().monotonic),
    requestBlocks: demand.request,
    settlements: settlement.stream,
    horizon: view.horizon,
    directory: view.directory,
    sites: () => ledger().state.governance.sites,
    accounts: view.accounts,
    shares: view.shares,
    settledSections() {
      const { height } = settlement;
      const newest = ledger().state;
      const settled = ledger().stateAt(height);
      // A chain without sections has never had any.
      if (!settled && sectionNames.some((name) => newest[name])) return undefined;
      return { chainId: newest.chainId, sections: settled?.state ?? {}, height, time: settled?.position.time ?? 0 };
    },
    status: status.current,
    watchStatus: status.watch,
    confirmDate: (date) => confirmDate(context, date),
    submitGovernance: (transaction) =>
      Promise.resolve(withKnownOutcome(governance.submit(transaction), transaction, governanceOutcomes)),
    backup: createBackups({ clock, store, chain, guard, sealer, proofs, status, requestBlocks: demand.request }),
    finality: createFinalityProver(store, proofs),
    chainReport: createChainReports({ store, membership, ledger, shadow, governanceOutcomes, rehearsal, proofs }),
  };
  const serve = createPeerRequestHandler({
    store,
    limits,
    runCooperatively,
    penalizePeer,
    membership,
    state,
    ledger,
    sealer,
    batchReceiver,
    staleStateCheck,
    chain: () => view,
    proofs,
    queries,
    settled: () => settlement.height,
  });
  return { proofs, status, queries, services, serve };
}

function confirmDate({ clock, feed }: DriverContext, date: number): string {
  const { wall } = clock.now();
  if (!isCoveredBy(date, wall))
    return `this validator's clock shows ${new Date(wall).toISOString()}, more than a day from that date`;
  feed({ kind: "date-confirmed", date });
  return "";
}

/** Creates the validator's status from what each component knows. */
function watchComponents(context: DriverContext, options: QueryLayerOptions, demand: BlockDemand) {
  const { messaging, mempool, execution, target, joining, sealer } = options;
  const { clock, network, membership, ledger, state } = context;
  const { voting, staleStateCheck } = messaging;
  const { submissions, dissemination, zoneOutage } = mempool;
  return createStatus({
    clock,
    network,
    membership,
    ledger,
    state,
    submissions,
    target,
    joining,
    settlement: execution.settlement,
    executed: () => ledger().executed,
    waitingSince: () => dissemination.waitingSince,
    fault: () => voting.fault,
    diverged: () => voting.diverged,
    zones() {
      const names = new Set(membership().config.members.flatMap(({ zones }) => zones));
      return [...names].map((name) => ({ name, outage: zoneOutage(name) }));
    },
    awaitsSeal: () => sealer?.awaitsSeal() ?? false,
    releaseChecks: options.releaseChecks,
    onCheck() {
      demand.check();
      options.mempool.offerOverdue();
    },
    isStaleCheckPending: () => staleStateCheck.isOverdue,
  });
}
