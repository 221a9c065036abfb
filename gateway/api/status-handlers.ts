/** Answers status queries, and status requests (pacs.028), from the caller's history. */

import type { Work } from "../../lib/async/slices.ts";
import { recipientOf } from "../chain/participant-directory.ts";
import type { Answer, Reported, Unknown } from "../history/answers.ts";
import { isUnknown } from "../history/answers.ts";
import { checkHeaderSender } from "../iso20022/agent-routing.ts";
import type { StatusRequest } from "../iso20022/messages/pacs028.ts";
import { reportOutput } from "../iso20022/output.ts";
import { ledgerIdsOf, NO_UETR, shownIds, type UetrKind } from "../iso20022/shown-ids.ts";
import { normalizeUuid } from "../iso20022/uetr.ts";
import type { SentMessage } from "../outcomes/sent-messages.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { HttpResponse } from "../runtime/http-responses.ts";
import { jsonReport, problem, rejectResponse, retryLater, xmlResponse } from "../runtime/http-responses.ts";
import type { Exchange } from "./exchange.ts";
import { historyOf } from "./handler-context.ts";

export const TOO_MANY_UNREAD = retryLater(429, 1000, "too many answers have not been read");

/** For each answer without a report: its HTTP status, and its reason in an admi.002. */
const UNKNOWN = {
  absent: { status: 404, reason: "NOTFOUND" },
  forgotten: { status: 410, reason: "NOLONGERKNOWN" },
  ambiguous: { status: 422, reason: "NOTSUPPORTED" },
} as const;

export const answerFileQuery = async (exchange: Exchange, xml: boolean, messageId: string) =>
  respond(exchange, xml, await historyOf(exchange).fileStatus(messageId, exchange.reserveCapacity));

export async function answerPaymentQuery(
  exchange: Exchange,
  xml: boolean,
  text: string,
  type?: UetrKind,
): Promise<HttpResponse> {
  const ids = ledgerIdsOf(text, type);
  if (ids.length === 0) return problem(400, NO_UETR);
  return respond(exchange, xml, await historyOf(exchange).paymentStatus(ids, exchange.reserveCapacity));
}

export async function answerStatusRequest(
  exchange: Exchange,
  { messageId, original, sender }: StatusRequest,
  xml: boolean,
): Promise<HttpResponse> {
  const { gateway, caller, reserveCapacity } = exchange;
  const reject = (status: number, reason: string, description: string) =>
    rejectResponse(
      status,
      { reference: messageId, reason, description, time: Date.now() },
      xml,
      recipientFor(exchange),
    );
  // Banks' references overlap, so another bank's request could get the status of an unrelated payment.
  const wrongSender = checkHeaderSender(gateway.chains.directory()!, caller.index, sender);
  if (wrongSender) return reject(400, wrongSender.code, wrongSender.message);
  const uetr = original.uetr && normalizeUuid(original.uetr);
  if (original.uetr !== undefined && !uetr) return reject(400, "NOTFOUND", "this is not a UETR");
  const answer = await historyOf(exchange).quotedStatus({ ...original, uetr }, reserveCapacity);
  return isUnknown(answer) ? rejectUnknown(exchange, answer, messageId, xml) : respond(exchange, xml, answer);
}

const recipientFor = ({ gateway, caller }: Exchange) => recipientOf(caller.institution, gateway.chains.directory());

/** Answers a document with an admi.002. `reference`: its MsgId. */
export function rejectUnknown(
  exchange: Exchange,
  { kind, detail }: Unknown,
  reference: string | undefined,
  xml: boolean,
) {
  const { status, reason } = UNKNOWN[kind];
  const reject = { reference, reason, description: detail, time: Date.now() };
  // For a document, 422 is a final rejection.
  return rejectResponse(status === 422 ? 400 : status, reject, xml, recipientFor(exchange));
}

async function respond(exchange: Exchange, xml: boolean, answer: Answer): Promise<HttpResponse> {
  if (answer.kind === "too-large") return TOO_MANY_UNREAD;
  if (answer.kind === "unavailable") return retryLater(503, 1000, answer.reason);
  if (answer.kind !== "reported") return problem(UNKNOWN[answer.kind].status, answer.detail);
  return runCooperatively(reportResponse(exchange, 200, answer, xml));
}

/** Writes a report as XML or JSON. `sent`: its message, if this gateway's feeds will want the same XML. */
export function reportResponse(
  exchange: Exchange,
  status: number,
  { report, heights, shard, about, sent }: Omit<Reported, "kind"> & { readonly sent?: SentMessage | undefined },
  xml: boolean,
): Work<HttpResponse> {
  if (!xml) {
    const { id, ...more } = about ?? {};
    return jsonReport(status, report, {
      ...(id && shownIds(id, report.transactions[0]?.uetr)),
      ...more,
      heights,
      shard,
    });
  }
  const to = recipientFor(exchange);
  return xmlResponse(status, sent ? sent.write(report, to) : reportOutput(report, to));
}
