/**
 * A review's records on the chain (`submission/own-records.ts`). Their ids derive from the pending id, and their notes
 * name the people.
 *
 * The decision ends the review. An approval or release that still needs another person is a step: a refused record,
 * which moves nothing. Steps are numbered, so whoever writes one has read all before it.
 */

import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { decisionRecord } from "../../protocol/codec/decision-record.ts";
import { readRecord } from "../../protocol/codec/payment-message.ts";
import { dateAt } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { PendingPayment } from "../../protocol/proto/validator/v1/validator_pb.js";
import { decisionIdHash } from "../chain/decision-ids.ts";
import { readProgress } from "../chain/message-lookup.ts";
import { isAllRejected } from "../chain/message-outcome.ts";
import { reasonOf } from "../chain/receipt-reason-codes.ts";
import { refusedRecord } from "../chain/signed-message-builder.ts";
import type { View } from "../history/views.ts";
import { readNote, type Writer, writeOwnRecord } from "../submission/own-records.ts";
import { type ReviewDecision, type ReviewStep, reviewDecision, reviewStep } from "./schema.ts";

/** Two steps suffice, unless their people lose their roles or several approve. */
export const MAX_STEPS = 16;

const decisionId = (id: string) => decisionIdHash(`review/${id}`);
const stepId = ({ id }: PendingPayment, number: number) => decisionIdHash(`review/${toHex(id)}/${number}`);

/** Returns the applied decision on a pending id, hexadecimal; `forgotten` if it is not kept. */
export async function readDecision(view: View, id: string) {
  const found = await view.messages.find(view, decisionId(id), 0);
  if (found === undefined) return "unknown";
  if (found === "pruned") return "forgotten";
  // A decision that validators hold is about to be applied, so it must not read as none.
  if (typeof found === "string") return (await readProgress(view, decisionId(id))) === undefined ? "none" : "unknown";
  if (isAllRejected(found.outcome)) return "none";
  const decision = await readNote(view, found, reviewDecision);
  if (decision === undefined) return "unknown";
  return decision === "gone" ? "forgotten" : { ...decision, height: found.height };
}

export interface Steps {
  readonly steps: readonly ReviewStep[];
  /** The first number that is free; `MAX_STEPS` if none is. */
  readonly next: number;
}

/** Undefined while a source does not answer. A step that is no longer kept does not count, and can be taken again. */
export async function readSteps(view: View, payment: PendingPayment): Promise<Steps | undefined> {
  const steps: ReviewStep[] = [];
  for (let next = 0; next < MAX_STEPS; next++) {
    const found = await view.messages.find(view, stepId(payment, next), Number(payment.time));
    if (found === "none" || found === "forgotten") return { steps, next };
    const step = found === "pruned" ? "gone" : found && (await readNote(view, found, reviewStep));
    if (step === undefined) return undefined;
    if (step !== "gone") steps.push(step);
  }
  return { steps, next: MAX_STEPS };
}

/** `written`: a block has this record, or another with its id. */
type Written = "written" | "unknown" | { readonly refusal: string };

export async function writeDecision(
  writer: Writer,
  payment: PendingPayment,
  decision: ReviewDecision,
): Promise<Written> {
  const verdict = decision.action === "reject" ? "reject" : "accept";
  const record = decisionRecord({ pendingId: payment.id, record: readRecord(payment.record, 0), verdict });
  const idHash = decisionId(toHex(payment.id));
  const result = await writeOwnRecord(writer, { idHash, since: Number(payment.time), record, note: decision });
  if (typeof result === "string" || "refusal" in result) return result;
  return isAllRejected(result.outcome) ? { refusal: reasonOf(result.outcome.reasons[0]!).message } : "written";
}

export async function writeStep(
  writer: Writer,
  payment: PendingPayment,
  number: number,
  step: ReviewStep,
): Promise<Written> {
  // Outside its home, the hub takes only a bank's liquidity transfers.
  const type = readRecord(payment.record, 0).type === "liquidity-transfer" ? "liquidity-transfer" : "notice";
  const record = refusedRecord({}, type, dateAt(Math.max(Date.now(), writer.view.recent.time)));
  const idHash = stepId(payment, number);
  const result = await writeOwnRecord(writer, { idHash, since: Number(payment.time), record, note: step });
  return typeof result === "string" || "refusal" in result ? result : "written";
}
