/** Passes on to the payer's bank what the creditor's bank has done with a settled payment: credited it, or not yet. */

import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { confirmationStatuses } from "../../protocol/codec/follow-up.ts";
import { isUnavailable } from "../chain/chains.ts";
import { recipientOf } from "../chain/participant-directory.ts";
import { pendingIdIn } from "../chain/pending-lookup.ts";
import { checkHeaderSender } from "../iso20022/agent-routing.ts";
import type { Decision, Decisions } from "../iso20022/messages/pacs002.ts";
import { postingNotice } from "../iso20022/messages/posting-status.ts";
import { reportOutput } from "../iso20022/output.ts";
import { shownIdsOf } from "../iso20022/shown-ids.ts";
import type { StatusReason } from "../iso20022/writers/pacs002-status.ts";
import { toReportedPayment } from "../outcomes/message-content.ts";
import { buildRequestReport, statusOf } from "../outcomes/status-report-builder.ts";
import { lookUpAll } from "../runtime/concurrent-lookups.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { type HttpResponse, jsonReport, rejectResponse, retryLater, xmlResponse } from "../runtime/http-responses.ts";
import { runTask } from "../runtime/tasks.ts";
import { findConfirmed } from "../search/confirmed-payment.ts";
import { readFollowUps } from "../search/follow-ups.ts";
import { foundOn, type KnownPayment } from "../search/known-payment.ts";
import { nameOfPayment } from "../search/originals.ts";
import { scanPayments } from "../search/scan.ts";
import type { ReceivedFile } from "../submission/attempt.ts";
import { confirmedStatusIn } from "../submission/follow-ups/answers.ts";
import type { Caller } from "./authentication.ts";
import { type GatewayContext, searchScopeFor } from "./handler-context.ts";

export interface Creditor {
  readonly gateway: GatewayContext;
  readonly caller: Pick<Caller, "institution" | "index">;
}

/** What a pacs.002 says about one payment, with that document's MsgId. */
interface Confirmation extends Pick<ReceivedFile, "entry"> {
  readonly documentId: string;
  readonly status: string;
  readonly reasonCode: string | undefined;
}

/** Each takes a search and a message of its own. */
const MAX_CONFIRMATIONS = 100;

const NOT_YET = retryLater(
  503,
  1_000,
  "the payment cannot be looked up or confirmed now: send the same document again",
);

const UNMATCHED = {
  none: [404, "NOOR", "OrgnlMsgId is no request to you, and no payment with these references has settled to you"],
  forgotten: [
    410,
    "NOLONGERKNOWN",
    "no such payment is among those that can be searched; quote its UETR, if you have not",
  ],
  several: [400, "CH21", "several payments have these references; quote each one's UETR, and its payer as InstdAgt"],
} as const;

/** True for a pacs.002 that names no request, and so decides no hold. */
export const isConfirmation = ({ decisions }: Decisions): boolean =>
  decisions.every(({ status, original }) => confirmationStatuses.includes(status) && !pendingIdIn(original.messageId));

/** Answers with the payments' status. Nothing is passed on unless all of them are found, nor in a dry run. */
export async function answerConfirmations(
  creditor: Creditor,
  { messageId: documentId, sender, decisions }: Decisions,
  { isDryRun, xml, entry }: Pick<ReceivedFile, "isDryRun" | "entry"> & { readonly xml: boolean },
): Promise<HttpResponse> {
  const { gateway, caller } = creditor;
  const directory = gateway.chains.directory()!;
  const to = recipientOf(caller.institution, directory);
  const decline = (status: number, reason: string, description: string) =>
    rejectResponse(status, { reference: documentId, reason, description, time: Date.now() }, xml, to);
  const wrongSender = checkHeaderSender(directory, caller.index, sender);
  if (wrongSender) return decline(400, wrongSender.code, wrongSender.message);
  if (decisions.length > MAX_CONFIRMATIONS)
    return decline(400, "AM18", `nothing was passed on: a document confirms at most ${MAX_CONFIRMATIONS} payments`);
  const chains = gateway.chains.all();
  if (isUnavailable(chains)) return NOT_YET;
  const scopes = chains.map((chain) => searchScopeFor(chain, caller));
  const find = ({ original, payer }: Decision) => findConfirmed(scopes, original, payer);
  const found = await lookUpAll(decisions, find);
  if (found === undefined) return NOT_YET;
  const unmatched = found.find((one) => typeof one === "string");
  if (unmatched) {
    const [status, reason, why] = UNMATCHED[unmatched];
    return decline(status, reason, `nothing was decided or passed on: ${why}`);
  }

  const payments = found.filter((one) => typeof one === "object");
  const results = await lookUpAll(isDryRun ? [] : [...decisions.entries()], ([at, { status, reasonCode }]) =>
    forward(creditor, payments[at]!, {
      documentId,
      status,
      reasonCode: status === "ACWP" ? undefined : reasonCode,
      entry,
    }),
  );
  if (results === undefined) return NOT_YET;
  const refusal = results.find((one) => one !== "delivered");
  if (refusal) {
    const others = results.includes("delivered") ? "; others were passed on" : "";
    return decline(400, refusal.code, `transaction ${results.indexOf(refusal) + 1}: ${refusal.message}${others}`);
  }
  const outcome = { status: "ACSC", reason: undefined } as const;
  const transactions = payments.map(({ record, fields }, at) => {
    const note = isDryRun ? undefined : `the payer's bank has your ${decisions[at]!.status}`;
    return statusOf({ ...toReportedPayment(record, fields), note }, outcome);
  });
  const ids = decisions.map(({ original }) => original.messageId ?? documentId);
  const report = buildRequestReport(ids, decisions[0]!.original.version, Date.now(), transactions);
  return runCooperatively(xml ? xmlResponse(200, reportOutput(report, to)) : jsonReport(200, report));
}

/**
 * Like `forward`, for the payment of a hold that the block of this height has settled, on the chain of `creditor.gateway`.
 * `none`: the hold was not the caller's.
 */
export async function confirmHeld(
  creditor: Creditor,
  { id, height }: { readonly id: string; readonly height: number },
  confirmation: Confirmation,
) {
  const scope = searchScopeFor(creditor.gateway, creditor.caller);
  const isWanted = ({ pending }: KnownPayment) => pending !== undefined && toHex(pending.id) === id;
  const scanned = await scanPayments(scope, [height, height], { side: "received", isWanted });
  const [payment] = scanned?.payments ?? [];
  return payment ? forward(creditor, foundOn(scope, payment), confirmation) : scanned && ("none" as const);
}

/** Sends the notice, unless the payer's bank has this status already. Returns why it is refused; undefined: not known. */
async function forward(
  { gateway, caller }: Creditor,
  payment: KnownPayment,
  { entry, ...confirmation }: Confirmation,
): Promise<"delivered" | StatusReason | undefined> {
  const scope = searchScopeFor(gateway, caller);
  const answers = await readFollowUps(scope, payment, "answer");
  if (answers === undefined) return undefined;
  if (answers !== "forgotten" && confirmedStatusIn(answers) === confirmation.status) return "delivered";
  const { record, sender, fields } = payment;
  const payer = scope.directory.institutions.get(sender)!.bic;
  const { uetr } = shownIdsOf(record);
  const posting = { ...confirmation, name: nameOfPayment(payment), uetr, payer, fields };
  const transfer = postingNotice(posting, gateway.now());
  const file = {
    parsed: { kind: "parsed", transfer },
    digest: transfer.content,
    atomic: false,
    isDryRun: false,
    entry,
    original: payment,
    reserve: () => false,
  } as const;
  const home = gateway.chains.homeOf(caller.index);
  if (isUnavailable(home)) return undefined;
  const result = await runTask(home.files.receive(caller.institution, file));
  if (result.kind !== "reported") return undefined;
  const { status, reasons, transactions } = result.report;
  return status === "RJCT" ? (reasons[0] ?? transactions[0]?.reason) : "delivered";
}
