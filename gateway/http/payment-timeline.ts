/** Completes the JSON status of one payment with what has followed it, so that a desk reads its whole story. */

import { receiptOf } from "../../protocol/ledger/state/receipt-codes.ts";
import type { Exchange } from "../api/exchange.ts";
import { searchScopeFor } from "../api/handler-context.ts";
import { readBlockTime } from "../chain/block-history.ts";
import { isUnavailable } from "../chain/chains.ts";
import type { TimelineStep } from "../history/timeline.ts";
import { formatTime } from "../iso20022/field-validation.ts";
import { ledgerIdsOf } from "../iso20022/shown-ids.ts";
import { lookUpAll } from "../runtime/concurrent-lookups.ts";
import { type HttpResponse, jsonResponse } from "../runtime/http-responses.ts";
import { describeFollowUps, MAX_TIMED_FOLLOW_UPS } from "../search/history.ts";
import { isTransfer, type KnownPayment, type SearchScope } from "../search/known-payment.ts";
import { findOnAnyRoute } from "../search/originals.ts";
import { dateOf } from "../search/shown.ts";

type FollowUp = NonNullable<Awaited<ReturnType<typeof describeFollowUps>>>[number];

/** After these steps a payment may wait for something else, which no block records. */
const FIRST_WAITS = ["scheduled", "under-review"];

/** The status stands if the rest cannot be read. `followUps` is absent then. */
export async function withFollowUps({ gateway, caller }: Exchange, status: HttpResponse): Promise<HttpResponse> {
  if (status.status !== 200 || status.type !== "application/json") return status;
  const body = JSON.parse(String(status.body));
  const steps: readonly TimelineStep[] = body.timeline ?? [];
  // The recall of a payment that is held, or open in netting, is forwarded too.
  const mayHaveFollowUps = ["ACSC", "ACSP"].includes(body.status) || steps.some(({ event }) => event === "held");
  if (!mayHaveFollowUps && !steps.some(({ event }) => FIRST_WAITS.includes(event))) return status;
  const chain = gateway.chains.named(body.shard ?? gateway.name);
  if (isUnavailable(chain)) return status;
  const scope = searchScopeFor(chain, caller);
  const [ids] = ledgerIdsOf(body.paymentId ?? body.uetr ?? "", body.type ?? "pacs.008");
  const payment = ids && (await findPayment(scope, ids, body.from, body.status === "ACSC"));
  if (typeof payment !== "object") return status;
  // A status from the ledger's ids alone lacks the currency, and so the date.
  if (body.status === "ACSC") body.payments[0].settlementDate ??= dateOf(scope, payment);
  const followUps =
    mayHaveFollowUps && isTransfer(payment.record) ? await describeFollowUps(scope, payment) : undefined;
  const later = await lookUpAll([...(followUps ?? []).entries()], ([at, one]) =>
    toStep(scope, one, at < MAX_TIMED_FOLLOW_UPS),
  );
  return jsonResponse({ ...body, timeline: inOrder([...withLastWait(steps, payment), ...(later ?? [])]), followUps });
}

/** `from`: the sender's BIC, if the status names one. `isSettled`: an attempt of the bank that has not paid is not meant. */
async function findPayment(
  scope: SearchScope,
  ids: { readonly uetr: string },
  from: string | undefined,
  isSettled: boolean,
) {
  const sender = from === undefined ? undefined : scope.directory.institution(from);
  const sent = (sender ?? scope.institution) === scope.institution ? await findOnAnyRoute(scope, "sent", ids) : "none";
  const isSent = sent === undefined || (typeof sent === "object" && (sent.code === 0 || !isSettled));
  return isSent ? sent : findOnAnyRoute(scope, "received", ids, sender);
}

/** Adds the step, without a time, at which a payment that was scheduled or under review began to wait for the next thing. */
function withLastWait(steps: readonly TimelineStep[], { pending }: KnownPayment): readonly TimelineStep[] {
  const event = pending && receiptOf(pending.reason)!.name;
  const first = steps.findIndex((step) => FIRST_WAITS.includes(step.event));
  const isMissing = event !== undefined && first >= 0 && steps.every((step) => step.event !== event);
  return isMissing ? steps.toSpliced(first + 1, 0, { event }) : steps;
}

async function toStep(scope: SearchScope, { kind, ...followUp }: FollowUp, isTimed: boolean): Promise<TimelineStep> {
  const { shard, height, code } = followUp;
  const chain = shard === undefined || shard === scope.directory.name ? scope : scope.linked?.named(shard);
  const time = isTimed && chain ? await readBlockTime(chain, chain.recent, height) : undefined;
  const event = code === "ACCC" ? "credited" : kind;
  return { event, time: typeof time === "number" ? formatTime(time) : undefined, ...followUp };
}

/** Sorts by time, since a hold may be recalled before it ends. A step without a time stays after the one before it. */
function inOrder(steps: readonly TimelineStep[]): readonly TimelineStep[] {
  let newest = "";
  const timed = steps.map((step) => {
    newest = step.time ?? newest;
    return { step, time: newest };
  });
  return timed.sort((a, b) => Number(a.time > b.time) - Number(a.time < b.time)).map(({ step }) => step);
}
