/**
 * Answers clients, probes and other members.
 *
 * In: their questions. Out: answers from the other rooms' state and from the volume, with proofs where the reader needs
 * them. This room changes nothing: submissions and governance go to the rooms that take them.
 */
import type { Height } from "../../../protocol/consensus/types.ts";
import type { Execution } from "../execution/execution.ts";
import type { Intake } from "../mempool/intake.ts";
import type { Common } from "../options.ts";
import type { ValidatorServices } from "../services.ts";
import type { Signing } from "../signing/signing.ts";
import { createBackups } from "./backup.ts";
import { createChainReports } from "./chain-report.ts";
import { createFinality } from "./finality.ts";
import { createProofs } from "./proofs.ts";
import { createQueries } from "./queries.ts";
import { createReceived } from "./received.ts";
import { createServing } from "./serving.ts";
import { createStatus } from "./status.ts";

export interface AnswersOptions
  extends Common,
    Pick<Signing, "guard" | "voting" | "shadow" | "witnesses" | "governance">,
    Pick<Intake, "batches" | "index" | "submissions" | "receiving" | "dissemination" | "payload">,
    Pick<Execution, "settlement" | "governed" | "rehearsal"> {
  /** Newest final height according to other members. */
  readonly target: () => Height;
}

export type Answers = ReturnType<typeof createAnswers>;

export function createAnswers(options: AnswersOptions) {
  const { store, view, ledger, voting, witnesses, governance, dissemination, payload, settlement } = options;
  const proofs = createProofs(options);
  const status = createStatus({
    ...options,
    executed: () => ledger().executed,
    waitingSince: () => dissemination.waitingSince,
    fault: () => voting.fault,
    diverged: () => voting.diverged,
    unheard: () => witnesses.late,
  });
  const queries = createQueries({ ...options, chain: view });
  const services: ValidatorServices = {
    ...queries,
    received: createReceived({ ...options, chain: view }, queries),
    proof: (institution, uetr, from = 0) => proofs.proof(institution, uetr, from),
    submit: payload.submit,
    shed: payload.shed,
    settlements: settlement.stream,
    directory: view.directory,
    accounts: view.accounts,
    status: status.current,
    watchStatus: status.watch,
    submitGovernance: (transaction) => Promise.resolve(governance.submit(transaction)),
    backup: createBackups({ ...options, proofs, status }),
    finality: createFinality(store, proofs),
    chainReport: createChainReports({ ...options, proofs }),
  };
  const serve = createServing({
    ...options,
    chain: () => view,
    proofs,
    settled: () => settlement.height,
    penalize: options.penalizePeer,
  });
  return { proofs, status, queries, services, serve };
}
