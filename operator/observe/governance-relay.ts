/**
 * Relays a user-signed governance transaction (`swarm govern`) from the swarm's annotation to validators, repeatedly
 * until it has an outcome. The operator adds nothing to it, so write access to the annotation is useless without the
 * keys.
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex } from "@noble/hashes/utils.js";
import { verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { checkAuthorization, isStaleTransaction } from "../../protocol/ledger/governance-authorization.ts";
import { parseTransaction } from "../../protocol/ledger/governance-transaction.ts";
import type { GovernanceStatus } from "../api/status.ts";
import type { Clock } from "../kube/clock.ts";
import { keyOf, type StoredObject } from "../kube/object-types-and-accessors.ts";
import { governanceAnnotation } from "../objects/names.ts";
import type { LightClient, TrackedTransaction } from "./reports/light-client.ts";
import type { ReportCollector } from "./reports/report-collector.ts";
import type { SubmissionResult } from "./reports/submit-governance.ts";
import type { Validators } from "./validator-client-interface.ts";

/** Outcome of the transaction. */
export type TransactionStatus = NonNullable<GovernanceStatus["transaction"]>;

export interface GovernanceRelay {
  /**
   * Submits the transaction to validators unless it has an outcome. Another transaction replaces it; `undefined` stops
   * the submission.
   */
  readonly relay: (transaction: Uint8Array | undefined) => Promise<TransactionStatus | undefined>;
  /** The transaction whose outcome is awaited, if there is one. */
  readonly followed: () => readonly TrackedTransaction[];
}

/** Interval between submissions; validators forward the transaction to each other. */
export const resubmitIntervalMs = 5_000;
/**
 * How long to wait for a proven outcome after the transaction's turn has passed, ms, if a validator claims to have one or
 * most do not answer.
 */
const proofTimeoutMs = 30_000;

/** `onFollow` is called when `followed` changes. */
export function createGovernanceRelay(
  collector: Pick<ReportCollector, "lightClient" | "submitGovernance">,
  clock: Clock,
  onFollow: () => void,
): GovernanceRelay {
  let current: TrackedTransaction | undefined;
  let submittedAt = Number.NEGATIVE_INFINITY;
  let pastSince: number | undefined;
  /** Answers to the last two submissions, newest first. They stand until the next, so that the status rests. */
  let answers: readonly SubmissionResult[] = [];

  function track(next: TrackedTransaction | undefined): void {
    if (next?.id === current?.id) return;
    current = next;
    submittedAt = Number.NEGATIVE_INFINITY;
    pastSince = undefined;
    answers = [];
    onFollow();
  }

  return {
    followed: () => (current ? [current] : []),
    async relay(transaction) {
      const hash = transaction && sha256(transaction);
      track(hash && { id: bytesToHex(hash), hash });
      if (!transaction) return undefined;
      const proven = evaluateTransaction(transaction, collector.lightClient());
      const now = clock.monotonic();
      const isOpen = proven.outcome === "Pending" || proven.outcome === "Superseded";
      if (isOpen && now - submittedAt >= resubmitIntervalMs) {
        submittedAt = now;
        answers = [await collector.submitGovernance(transaction), ...answers.slice(0, 1)];
      }
      const status = proven.outcome === "Pending" ? withAnswers(proven, answers) : proven;
      if (status.outcome !== "Superseded") return status;
      if (answers[0]?.kind === "superseded" && !answers[0].disputed) return status;
      pastSince ??= now;
      return now - pastSince < proofTimeoutMs
        ? { ...status, outcome: "Pending", message: awaitingProofMessage }
        : status;
    },
  };
}

/** Adds what validators answered to the status of a transaction without a proven outcome. */
function withAnswers(status: TransactionStatus, [last, previous]: readonly SubmissionResult[]): TransactionStatus {
  if (!last || last.kind === "done") return status;
  if (last.kind === "superseded") return { ...status, outcome: "Superseded", message: supersededMessage };
  if (last.kind !== "refused")
    return { ...status, message: `No validator has accepted the transaction yet: ${last.reason}.` };
  // A validator that accepted it gets the time to propose it.
  const outcome = last.disputed && previous?.kind !== "refused" ? "Pending" : "Refused";
  return { ...status, outcome, message: `Validators refuse the transaction: ${last.reason}.` };
}

const supersededMessage =
  "Another transaction was executed first, and no validator knows this one. Check the current values before you sign again.";
const awaitingProofMessage =
  "The chain has executed a transaction of this signer. It is not proven yet whether it was this one.";

/** Evaluates the transaction from certified state only. */
export function evaluateTransaction(
  transaction: Uint8Array,
  known: Pick<LightClient, "chainId" | "newest" | "governance" | "outcomes"> | undefined,
): TransactionStatus {
  const id = bytesToHex(sha256(transaction));
  const statusOf = (outcome: TransactionStatus["outcome"], message = "") => ({ id, outcome, message });
  const parsed = parseTransaction(transaction);
  if (parsed.kind === "refused") return statusOf("Refused", `This is not a valid transaction: ${parsed.error.reason}.`);
  const found = known?.outcomes().find((each) => each.id === id);
  if (found) return found.outcome === "granted" ? statusOf("Granted") : statusOf("Refused", found.reason);
  const governance = known?.governance()?.governance;
  if (!known || !governance) return statusOf("Pending", "No validator has proven yet who governs the chain.");
  const { set } = known.newest;
  // This check comes first: the transaction may have changed the governance set, and the present keys then say nothing
  // about its signatures.
  if (isStaleTransaction(transaction, { governance, set })) return statusOf("Superseded", supersededMessage);
  const fault = checkAuthorization({ governance, set }, known.chainId, parsed.value, verifyEd25519);
  return fault === "" ? statusOf("Pending") : statusOf("Refused", `The chain refuses the transaction: ${fault}.`);
}

/** Builds `status.governance` and submits a pending transaction. `before` is the present value. */
export async function reconcileGovernance(
  swarm: StoredObject,
  before: GovernanceStatus | undefined,
  validators: Pick<Validators, "govern">,
): Promise<GovernanceStatus | undefined> {
  const text = swarm.metadata.annotations?.[governanceAnnotation] ?? "";
  const given = text === "" ? undefined : Buffer.from(text, "base64");
  const last = before?.transaction;
  const hasOutcome = given && last?.id === bytesToHex(sha256(given)) && last.outcome !== "Pending";
  const governed = await validators.govern(keyOf(swarm), hasOutcome ? undefined : given);
  const effective = governed.governance ?? before;
  if (!effective) return undefined;
  const { threshold, keys, sequence } = effective;
  const transaction = hasOutcome ? last : governed.transaction;
  return {
    threshold,
    keys: [...keys],
    sequence,
    ...(transaction ? { transaction } : {}),
  };
}
