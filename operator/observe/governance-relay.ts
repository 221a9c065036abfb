/**
 * Relays user-signed governance transactions from the swarm's annotation to validators, repeatedly until each has an
 * outcome. The operator adds nothing to them, so write access to the annotation is useless without the keys.
 */

import { bytesToHex } from "@noble/hashes/utils.js";
import type { LightClient, TrackedTransaction } from "../../client/light-client.ts";
import { verifySignature } from "../../lib/keys/hybrid.ts";
import { checkAuthorization, isStaleTransaction } from "../../protocol/ledger/governance/authorization.ts";
import {
  checkNotWithdrawn,
  findDecision,
  findOpen,
  isDue,
  isWithdrawn,
  newApprovals,
} from "../../protocol/ledger/governance/proposals.ts";
import { isProposal, parseTransaction, transactionHash } from "../../protocol/ledger/state/governance/transaction.ts";
import type { Submission } from "../api/governance-status.ts";
import type { GovernanceStatus } from "../api/status.ts";
import type { Clock } from "../kube/clock.ts";
import type { ReportCollector } from "./reports/report-collector.ts";
import type { SubmissionResult } from "./reports/submit-governance.ts";

export type TransactionStatus = NonNullable<GovernanceStatus["transactions"]>[number];
type Outcome = Omit<TransactionStatus, "id">;

export interface GovernanceRelay {
  /** Submits those transactions to validators that have no outcome, and stops submitting any others. */
  readonly relay: (submissions: readonly Submission[]) => Promise<readonly TransactionStatus[]>;
  /** The transactions whose receipts are awaited. */
  readonly followed: () => readonly TrackedTransaction[];
}

interface Attempt {
  submittedAt: number;
  pastSince?: number;
  /** Answers to the last two submissions, newest first. They stand until the next, so that the status rests. */
  answers: readonly SubmissionResult[];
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
  let attempts = new Map<string, Attempt>();
  let followed: readonly string[] = [];

  async function advance(transaction: Uint8Array, attempt: Attempt): Promise<Outcome> {
    const proven = evaluateTransaction(transaction, collector.lightClient());
    const now = clock.monotonic();
    const isOpen = proven.outcome === "Pending" || proven.outcome === "Superseded";
    if (isOpen && now - attempt.submittedAt >= resubmitIntervalMs) {
      attempt.submittedAt = now;
      attempt.answers = [await collector.submitGovernance(transaction), ...attempt.answers.slice(0, 1)];
    }
    const [last] = attempt.answers;
    // Nothing supersedes a proposal: validators are ahead of the proven state, which will show its outcome.
    if (last?.kind === "superseded" && isOpen && proposalOf(transaction)) return proven;
    const status = proven.outcome === "Pending" ? withAnswers(proven, attempt.answers) : proven;
    const isDisputed = status.outcome === "Superseded" && (last?.kind !== "superseded" || last.disputed);
    if (!isDisputed && status.message !== unknownReasonMessage) return status;
    attempt.pastSince ??= now;
    return now - attempt.pastSince < proofTimeoutMs ? { outcome: "Pending", message: awaitingProofMessage } : status;
  }

  return {
    followed: () => followed.map((id) => ({ id, hash: Buffer.from(id, "hex") })),
    relay(submissions) {
      const before = { attempts, followed };
      followed = submissions.map(({ bytes }) => receiptOf(bytes, collector.lightClient()));
      if (followed.join() !== before.followed.join()) onFollow();
      attempts = new Map();
      return Promise.all(
        submissions.map(async ({ id, bytes }) => {
          const attempt = before.attempts.get(id) ?? { submittedAt: Number.NEGATIVE_INFINITY, answers: [] };
          attempts.set(id, attempt);
          return { id, ...(await advance(bytes, attempt)) };
        }),
      );
    },
  };
}

/** Adds what validators answered to the status of a transaction without a proven outcome. */
function withAnswers(status: Outcome, [last, previous]: readonly SubmissionResult[]): Outcome {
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
const awaitingProofMessage = "The chain has executed a transaction of this signer. Its receipt is not proven yet.";
const unknownReasonMessage = "The chain refused the proposal. The audit trail has the reason.";

function proposalOf(transaction: Uint8Array) {
  const parsed = parseTransaction(transaction);
  return parsed.kind === "ok" && isProposal(parsed.value) ? parsed.value : undefined;
}

/** Returns the hash whose receipt answers the transaction. A proposal may be decided by one with other signatures. */
function receiptOf(transaction: Uint8Array, known: LightClient | undefined): string {
  const decision = findDecision(known?.governance()?.governance ?? {}, proposalOf(transaction)?.id ?? "");
  return decision?.transaction ?? bytesToHex(transactionHash(transaction));
}

/** Evaluates the transaction from certified state only. */
function evaluateTransaction(transaction: Uint8Array, known: LightClient | undefined): Outcome {
  const statusOf = (outcome: Outcome["outcome"], message = "") => ({ outcome, message });
  const parsed = parseTransaction(transaction);
  if (parsed.kind === "refused") return statusOf("Refused", `This is not a valid transaction: ${parsed.error.reason}.`);
  const governance = known?.governance()?.governance;
  if (!known || !governance) return statusOf("Pending", "No validator has proven yet who governs the chain.");
  const hash = receiptOf(transaction, known);
  const receipt = known.outcomes().find(({ id }) => id === hash);
  const now = { governance, set: known.newest.set };
  const { action } = parsed.value;
  if (action.kind === "withdraw-approval" && isWithdrawn(governance, action.proposal, action.key))
    return statusOf("Granted");
  // Signatures are checked last: the transaction may have changed the keys.
  if (isProposal(parsed.value)) {
    const { id } = parsed.value;
    const decision = findDecision(governance, id);
    if (decision?.granted) return statusOf("Granted");
    if (decision) return statusOf("Refused", decision.reason || receipt?.reason || unknownReasonMessage);
    const withdrawn = checkNotWithdrawn(governance, parsed.value);
    if (withdrawn !== "") return statusOf("Refused", withdrawn);
    if (isDue(governance, id))
      return statusOf(
        "Pending",
        "The proposal has enough approvals, and waits for a block. A change of seats also waits until enough validators would be online after it.",
      );
    if (newApprovals(governance, parsed.value).length === 0)
      return statusOf("Recorded", `${findOpen(governance, id)?.approvals.length} of ${governance.threshold} approvals`);
  } else if (receipt) return statusOf(receipt.outcome === "granted" ? "Granted" : "Refused", receipt.reason);
  else if (isStaleTransaction(transaction, now)) return statusOf("Superseded", supersededMessage);
  const fault = checkAuthorization(now, known.chainId, parsed.value, verifySignature);
  return fault === "" ? statusOf("Pending") : statusOf("Refused", `The chain refuses the transaction: ${fault}.`);
}
