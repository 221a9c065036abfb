/**
 * Serves clients, probes and other members.
 *
 * In: their requests. Out: responses from the other components' state and from the volume, with proofs where the reader
 * needs them. Read-only: submissions and governance are delegated to the components that own them.
 */

import type { Height } from "../../../protocol/consensus/types.ts";
import type { Execution } from "../execution/execution.ts";
import type { Mempool } from "../mempool/mempool.ts";
import type { DriverContext } from "../options.ts";
import type { Sealer } from "../seals/sealer.ts";
import type { ValidatorServices } from "../service-interfaces.ts";
import type { Signing } from "../signing/consensus-messaging.ts";
import { createRangeQueries } from "./block-ranges.ts";
import { createChainReports, withKnownOutcome } from "./chain-report.ts";
import { createBackups } from "./checkpoint-export.ts";
import { createFinalityProver } from "./finality-proofs.ts";
import { createReceivedPaymentLookup } from "./payment-lookup-by-receiver.ts";
import { createQueries } from "./payment-queries.ts";
import { createPeerRequestHandler } from "./peer-requests.ts";
import { createPendingLookup } from "./pending-payment-lookup.ts";
import { createBlockProver, createProofs } from "./settlement-proofs.ts";
import { createStatus } from "./validator-status.ts";

export interface QueryLayerOptions
  extends DriverContext,
    Pick<Signing, "guard" | "voting" | "shadow" | "staleStateCheck" | "governance">,
    Pick<Mempool, "batches" | "index" | "submissions" | "batchReceiver" | "dissemination" | "payload" | "zoneOutage">,
    Pick<Execution, "settlement" | "governanceOutcomes" | "rehearsal"> {
  /** Newest final height according to other members. */
  readonly target: () => Height;
  readonly sealer: Sealer | undefined;
}

export type QueryLayer = ReturnType<typeof createQueryLayer>;

export function createQueryLayer(options: QueryLayerOptions) {
  const { store, view, ledger, voting, staleStateCheck, governance, dissemination, payload, settlement } = options;
  const proofs = createProofs(options);
  const status = createStatus({
    ...options,
    executed: () => ledger().executed,
    waitingSince: () => dissemination.waitingSince,
    fault: () => voting.fault,
    diverged: () => voting.diverged,
    zones() {
      const names = new Set(options.membership().config.members.flatMap(({ zones }) => zones));
      return [...names].map((name) => ({ name, outage: options.zoneOutage(name) }));
    },
    awaitsSeal: () => options.sealer?.awaitsSeal() ?? false,
    isStaleCheckPending: () => staleStateCheck.isOverdue,
  });
  const queries = createQueries({ ...options, chain: view });
  const services: ValidatorServices = {
    ...queries,
    ...createRangeQueries(options, proofs),
    reportArchive: store.reportArchive,
    pending: createPendingLookup({ ...options, chain: view }),
    received: createReceivedPaymentLookup({ ...options, chain: view }, queries),
    proof: (institution, uetr, from = 0) => proofs.proof(institution, uetr, from),
    seals: options.sealer?.services,
    refreshProof: proofs.refresh,
    refreshBlockProof: createBlockProver(options, proofs),
    submit: payload.submit,
    shed: payload.shed,
    settlements: settlement.stream,
    horizon: view.horizon,
    directory: view.directory,
    sites: () => ledger().state.governance.sites,
    accounts: view.accounts,
    netting() {
      const { height } = settlement;
      const { chainId, netting } = ledger().state;
      const settled = ledger().stateAt(height);
      // A chain without groups has never had any.
      if (!settled && netting) return undefined;
      return { chainId, groups: settled?.state.netting ?? [], height, time: settled?.position.time ?? 0 };
    },
    status: status.current,
    watchStatus: status.watch,
    submitGovernance: (transaction) =>
      Promise.resolve(withKnownOutcome(governance.submit(transaction), transaction, options.governanceOutcomes)),
    backup: createBackups({ ...options, proofs, status }),
    finality: createFinalityProver(store, proofs),
    chainReport: createChainReports({ ...options, proofs }),
  };
  const serve = createPeerRequestHandler({
    ...options,
    chain: () => view,
    proofs,
    queries,
    settled: () => settlement.height,
  });
  return { proofs, status, queries, services, serve };
}
