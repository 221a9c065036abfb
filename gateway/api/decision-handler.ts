/** Takes the pacs.002 of a creditor's bank, from any transport, and answers with the payments' outcomes. */

import type { SpanContext } from "@opentelemetry/api";
import { untilFirst } from "../../lib/async/until-first.ts";
import { acceptedWithoutPosting } from "../../protocol/codec/decision-record.ts";
import { type PaymentRecord, readRecord } from "../../protocol/codec/payment-message.ts";
import { isUnavailable } from "../chain/chains.ts";
import { HELD } from "../chain/message-outcome.ts";
import { recipientOf } from "../chain/participant-directory.ts";
import { pendingIdIn, readPendingStates } from "../chain/pending-lookup.ts";
import type { Resolved } from "../chain/recent-blocks.ts";
import { checkHeaderSender } from "../iso20022/agent-routing.ts";
import { type Decision, type Decisions, NO_DECISION } from "../iso20022/messages/pacs002.ts";
import type { OriginalPayment } from "../iso20022/original-payment.ts";
import { reportOutput } from "../iso20022/output.ts";
import { shownIdsOf } from "../iso20022/shown-ids.ts";
import { uuidFromBytes } from "../iso20022/uetr.ts";
import type { TransactionStatus } from "../iso20022/writers/pacs002-status.ts";
import { buildRequestReport, outcomeOfResolution, statusOf } from "../outcomes/status-report-builder.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import {
  type HttpResponse,
  jsonReport,
  problem,
  rejectResponse,
  retryLater,
  xmlResponse,
} from "../runtime/http-responses.ts";
import { parseFrom } from "../submission/parse-from.ts";
import { type Creditor, confirmHeld } from "./confirmation-handler.ts";
import type { GatewayContext } from "./handler-context.ts";

/** The attempt that a document names. Its record is absent if it is about to end, or has ended long ago. */
interface Hold {
  /** The chain that holds the payment, which is its sender's home. */
  readonly chain: GatewayContext;
  readonly id: string;
  readonly original: OriginalPayment;
  readonly record: PaymentRecord | undefined;
  readonly resolved: Resolved | undefined;
}

/** A document about requests: it decides those with a verdict, and asks for the status of the others. */
type AboutRequests = Pick<Decisions, "sender"> & {
  readonly messageId: string | undefined;
  readonly traceContext?: SpanContext | undefined;
  readonly decisions: readonly (Partial<Decision> & Pick<Decision, "original">)[];
};

const NO_OUTCOME = retryLater(503, 250, "the payment's outcome is not known yet: send the same document again");
const NO_REQUEST = problem(
  404,
  "nothing was decided: OrgnlMsgId is not the MsgId of a request to you that is still known",
);
/** How long the block that has ended a hold is waited for, ms. */
const SETTLING_MS = 2_000;

const isUnposted = (end: Resolved | undefined) => end?.code === 0 && end.reasonCode === acceptedWithoutPosting;
const onlyFollowsAcwp = ({ verdict, postingStatus }: Partial<Decision>) => postingStatus !== undefined && !verdict;

/** A document with an unknown request decides nothing. */
export async function answerDecisions(
  creditor: Creditor,
  document: AboutRequests,
  xml: boolean,
): Promise<HttpResponse> {
  const to = recipientOf(creditor.caller.institution, creditor.gateway.chains.directory());
  const decline = (status: number, reason: string, description = "") =>
    rejectResponse(status, { reference: document.messageId, reason, description, time: Date.now() }, xml, to);
  const { signingRefusal } = creditor.caller.institution.permit();
  if (signingRefusal !== undefined) return retryLater(503, 1_000, signingRefusal);
  const holds = await findHolds(creditor, document);
  if (holds === NO_OUTCOME) return NO_OUTCOME;
  if ("status" in holds) return decline(holds.status, holds.status === 404 ? "NOOR" : "AGNT", holds.detail);
  const misplaced = holds.filter(
    ({ resolved }, at) => onlyFollowsAcwp(document.decisions[at]!) && !isUnposted(resolved),
  );
  if (misplaced.some(({ resolved, record }) => !resolved && !record)) return NO_OUTCOME;
  if (misplaced.length > 0) return decline(400, "CH16", `CH16 TxSts: ${NO_DECISION}`);
  const ends = await Promise.all(
    holds.map((hold, at) => decide(creditor, hold, document.decisions[at]!, document.traceContext)),
  );
  if (ends.some((end, at) => !end && document.decisions[at]!.verdict)) return NO_OUTCOME;
  // A decision may find that ACWP has ended its hold, and is then the status that follows.
  for (const [at, { status: stated, postingStatus: status, reasonCode }] of document.decisions.entries()) {
    const end = ends[at];
    const isCredited = stated === "ACCC" && end?.code === 0;
    if (status === undefined || !(isCredited || isUnposted(end))) continue;
    const { chain, id } = holds[at]!;
    const confirmation = { documentId: document.messageId!, status, reasonCode };
    const result = await confirmHeld({ ...creditor, gateway: chain }, { id, height: end!.height }, confirmation);
    if (result === undefined) return NO_OUTCOME;
    if (result === "none") return NO_REQUEST;
    // A decision stands, whatever becomes of its confirmation.
    if (result !== "delivered" && isUnposted(end)) return decline(400, result.code, result.message);
  }
  const transactions = holds.map(({ chain, id, original, record }, at): TransactionStatus => {
    const { directory } = chain.scopeOf(creditor.caller.index);
    const uetr = record ? uuidFromBytes(record.uetr) : original.uetr;
    const outcome = ends[at] && outcomeOfResolution(directory, ends[at], record?.currency);
    return statusOf({ ...original, uetr }, { pendingId: id, status: "PDNG", reason: undefined, ...outcome });
  });
  const time = Math.max(...ends.map((end) => end?.time ?? Date.now()));
  const requestIds = holds.map(({ original }) => original.messageId!);
  const report = buildRequestReport(requestIds, holds[0]?.original.version, time, transactions);
  return runCooperatively(xml ? xmlResponse(200, reportOutput(report, to)) : jsonReport(200, report));
}

/** Submits the decision in a webhook's response. Returns why there is none; throws if the request should be repeated. */
export async function takeWebhookAnswer(
  creditor: Creditor,
  requestId: string,
  body: Uint8Array,
): Promise<string | undefined> {
  const parsed = await parseFrom(creditor.caller.institution, creditor.gateway.config, body);
  if (parsed.kind !== "decisions")
    return parsed.kind === "declined" ? parsed.description : "the response is not a pacs.002";
  const [decision, other] = parsed.decisions;
  if (other || decision?.original.messageId !== requestId) return "OrgnlMsgId must be the MsgId of the request";
  if (decision.verdict === undefined) return NO_DECISION;
  const holds = await findHolds(creditor, parsed);
  if ("status" in holds && holds !== NO_OUTCOME) return holds.detail;
  if ("status" in holds || !(await decide(creditor, holds[0]!, decision)))
    throw new Error("the decision has not settled");
  return undefined;
}

async function findHolds(
  creditor: Creditor,
  { sender, decisions }: AboutRequests,
): Promise<readonly Hold[] | HttpResponse> {
  const { index } = creditor.caller;
  const wrongSender = checkHeaderSender(creditor.gateway.chains.directory()!, index, sender);
  if (wrongSender) return problem(400, wrongSender.message);
  const found = await Promise.all(decisions.map((decision) => findHold(creditor, decision)));
  return found.find((one) => "status" in one) ?? found.filter((one) => "id" in one);
}

/** A request's MsgId does not name its chain. Unless this gateway knows it, all are asked, and none waits for another. */
async function findHold(
  { gateway: { chains }, caller }: Creditor,
  decision: AboutRequests["decisions"][number],
): Promise<Hold | HttpResponse> {
  const id = pendingIdIn(decision.original.messageId);
  if (id === undefined) return NO_REQUEST;
  const known = chains.followed().find(({ recent }) => recent.requested.has(id) || recent.resolutionOf(id));
  if (known) return findHoldOn({ gateway: known, caller }, id, decision);
  const asked = chains.names().map(async (name) => {
    const chain = chains.named(name);
    return isUnavailable(chain) ? NO_OUTCOME : findHoldOn({ gateway: chain, caller }, id, decision);
  });
  const found = await untilFirst(asked, (one) => one !== NO_REQUEST && one !== NO_OUTCOME);
  return found.find((one) => one !== NO_REQUEST) ?? NO_REQUEST;
}

/** Only the request's MsgId selects the attempt: a UETR may belong to a newer one, which the bank has not seen. */
async function findHoldOn(
  { gateway, caller }: Creditor,
  id: string,
  decision: AboutRequests["decisions"][number],
): Promise<Hold | HttpResponse> {
  const { original } = decision;
  // ACWP may have gone through a gateway that is a block ahead.
  const requested = !onlyFollowsAcwp(decision) && gateway.recent.requested.get(id);
  const known = requested
    ? ({ kind: "pending", payment: requested } as const)
    : await gateway.decider.find(caller.index, id);
  // A payment may stay unposted for longer than validators remember its hold.
  const askArchive = () => readPendingStates({ ...gateway.scopeOf(caller.index), recent: gateway.recent }, [id]);
  const state = known?.kind === "unknown" ? (await askArchive())[0] : known;
  if (state === undefined) return NO_OUTCOME;
  const { kind, payment } = state;
  if (kind === "unknown" || (payment && (payment.receiver !== caller.index || payment.reason !== HELD)))
    return NO_REQUEST;
  const record = payment && readRecord(payment.record, 0);
  if (record && original.uetr && original.uetr !== shownIdsOf(record).uetr)
    return problem(404, "nothing was decided: OrgnlUETR is not that of the request with this OrgnlMsgId");
  return { chain: gateway, id, original, record, resolved: kind === "resolved" ? state : undefined };
}

function decide(creditor: Creditor, hold: Hold, decision: Partial<Decision>, traceContext?: SpanContext) {
  const { tracing } = hold.chain;
  const { verdict } = decision;
  const ending = endHold(creditor, hold, decision);
  // Without its record, the hold is not known to be this bank's.
  if (tracing && verdict && hold.record) {
    const { bic } = creditor.caller.institution;
    const { uetr } = shownIdsOf(hold.record);
    tracing.decisions.follow({ bic, id: hold.id, uetr, verdict, traceContext }, ending);
  }
  return ending;
}

async function endHold(
  { caller }: Creditor,
  { chain, id, record, resolved }: Hold,
  { verdict, reasonCode }: Partial<Decision>,
) {
  if (resolved || !verdict) return resolved;
  if (!record) return chain.recent.awaitResolution(id, SETTLING_MS);
  const bank = { client: caller.institution, institution: caller.index };
  return chain.decider.decide(bank, { pendingId: Buffer.from(id, "hex"), record, verdict, reasonCode });
}
