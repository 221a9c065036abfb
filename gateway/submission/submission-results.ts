/** Results of submitting a file. */

import type { Unavailable } from "../chain/chains.ts";
import { unavailable } from "../chain/chains.ts";
import type { Busy } from "../chain/validator-client.ts";
import type { Reported, Unknown } from "../history/answers.ts";
import type { MessageReject } from "../iso20022/writers/admi002-reject.ts";
import type { StatusReport } from "../iso20022/writers/pacs002-status.ts";
import type { SentMessage } from "../outcomes/sent-messages.ts";
import type { Metrics } from "../runtime/metrics.ts";

export type FileResult =
  /** The file's outcome, or a dry run's prediction. `repeated`: an earlier request had it executed. */
  | (Reported & { readonly repeated?: true | undefined; readonly sent?: SentMessage | undefined })
  /** Nothing was executed, and that is no verdict on the file's payments. */
  | { readonly kind: "declined"; readonly reject: MessageReject }
  /** A recall has found nothing to act on. It stops nothing, and may be sent again. */
  | { readonly kind: "no-original"; readonly report: StatusReport }
  | Unknown
  | Busy
  | Unavailable;

export const NO_KEY = unavailable("the institution's key cannot be used now");

export const NOT_EXECUTED_YET = unavailable(
  "no block has executed it yet, and one still may: repeat the request, unchanged",
);

type DeclineReason = { readonly reason: string; readonly description: string };

export function declineFile(
  time: number,
  reference: string | undefined,
  { reason, description }: DeclineReason,
): FileResult {
  return { kind: "declined", reject: { reference, reason, description, time } };
}

/** Gives no verdict on a document whose id is taken, since its payments may still settle under that id. */
export function declineUsedId(time: number, messageId: string): FileResult {
  const description =
    "DU01 this document was not executed, because an earlier one has its message id. Nothing was paid or withdrawn by this request: ask for that one's status";
  return declineFile(time, messageId, { reason: "DU01", description });
}

/** Neither a rejection nor a payment would be true of the copy of something that waits. */
export const declinePending = (time: number, messageId: string, why: string): FileResult =>
  declineFile(time, messageId, { reason: "PENDING", description: `nothing was executed: ${why}` });

/** Counts a file once, when it has an answer that asks for no retry. `startedAt`: `performance.now()`. */
export function countFile(metrics: Metrics, answer: FileResult, startedAt: number): void {
  if (answer.kind === "declined") metrics.gateway_files_total.inc({ result: "declined" });
  if (answer.kind !== "reported") return;
  const { report, repeated } = answer;
  if (repeated) return metrics.gateway_files_total.inc({ result: "repeated" });
  metrics.gateway_settlement_seconds.observe((performance.now() - startedAt) / 1000);
  metrics.gateway_files_total.inc({
    result: report.status === "RJCT" ? "rejected" : report.status === "PART" ? "partial" : "accepted",
  });
  for (const { code } of report.reasons) metrics.gateway_refusals_total.inc({ code });
  let rejected = 0;
  let byCode: Map<string, number> | undefined;
  for (const { status, reason } of report.transactions) {
    if (status === "RJCT") rejected += 1;
    if (reason && status !== "CNCL")
      byCode = (byCode ?? new Map()).set(reason.code, (byCode?.get(reason.code) ?? 0) + 1);
  }
  metrics.gateway_payments_total.inc({ result: "accepted" }, report.transactions.length - rejected);
  if (rejected > 0) metrics.gateway_payments_total.inc({ result: "rejected" }, rejected);
  byCode?.forEach((count, code) => void metrics.gateway_refusals_total.inc({ code }, count));
}
