/** A camt.056 cancels a payment that is queued or scheduled. Any other recall is delivered to the creditor's bank. */

import { messageKey, readRecord } from "../../protocol/codec/payment-message.ts";
import { isPending, receiptCode } from "../../protocol/ledger/payments/receipt-codes.ts";
import { isMessageKnown, readSettledMessage } from "../chain/message-lookup.ts";
import { HELD, isAllRejected, UNDER_REVIEW } from "../chain/message-outcome.ts";
import { recipientOf } from "../chain/participant-directory.ts";
import { readPayment } from "../chain/payment-lookup.ts";
import { checkHeaderSender } from "../iso20022/agent-routing.ts";
import { parseDate } from "../iso20022/field-validation.ts";
import { writeCancellation } from "../iso20022/messages/camt029.ts";
import { keysOfOriginal, type Recall } from "../iso20022/messages/camt056.ts";
import type { KeyProfile } from "../iso20022/payment-keys.ts";
import { timeContextAt } from "../iso20022/settlement-times.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { type HttpResponse, jsonResponse, rejectResponse, XML_TYPE } from "../runtime/http-responses.ts";
import { decisionKey } from "../submission/decisions.ts";
import { type IdempotencyScope, wasSettled } from "../submission/idempotency.ts";
import type { Exchange } from "./exchange.ts";
import { isOfFile, TRY_AGAIN } from "./status-query-handlers.ts";

const CANCELLED = receiptCode("cancelled");

const DECLINED = {
  "under-review": {
    reason: "PENDING",
    description: "nothing was executed: only your compliance desk can end a payment under review",
  },
  forgotten: {
    reason: "NOLONGERKNOWN",
    description: "this recall was executed before, and its result is no longer known: ask for the payment's status",
  },
};

/** Returns the answer to a recall that cancels, or may yet; undefined for one that is to be delivered. */
export async function answerCancellation(
  exchange: Exchange,
  recall: Recall,
  xml: boolean,
): Promise<HttpResponse | undefined> {
  const result = await cancel(exchange, recall);
  if (result === "deliver") return undefined;
  if (result === "unknown") return TRY_AGAIN;
  const to = recipientOf(exchange.caller.institution, exchange.gateway.directory());
  if (result === "under-review" || result === "forgotten")
    return rejectResponse(422, { reference: recall.messageId, ...DECLINED[result], time: Date.now() }, xml, to);
  const { bic } = exchange.caller.institution;
  const answer = xml
    ? { status: 200, type: XML_TYPE, body: writeCancellation({ recall, bic, time: Date.now() }, to) }
    : jsonResponse({ messageId: recall.messageId, status: "CNCL" });
  return { ...answer, repeated: result === "repeated" || undefined };
}

async function cancel({ gateway, caller: { index: institution, institution: client } }: Exchange, recall: Recall) {
  const scope = {
    ...gateway.scopeOf(institution),
    store: gateway.store,
    archives: [],
    books: undefined,
    awaitsPending: true,
  };
  const keys = keysOfOriginal(client, recall);
  // The validation of notices refuses these.
  const isForeign = [recall.sender, recall.assigner].some((one) =>
    checkHeaderSender(scope.directory, institution, one),
  );
  if (isForeign || (keys.uetr ?? keys.reference) === undefined) return "deliver";

  // The ledger executes this key once, so a resent recall never cancels the payment's replacement.
  const key = decisionKey(JSON.stringify([recall.messageId, recall.original.messageId, keys.uetr, keys.reference]));
  const [wasSent, wasDelivered] = await Promise.all(
    [key, messageKey(recall.messageId)].map((one) => isMessageKnown(scope, one)),
  );
  const earlier = wasSent && (await readSettledMessage(scope, key));
  if (earlier && "outcome" in earlier && !isAllRejected(earlier.outcome)) return "repeated";
  if (earlier === undefined || wasDelivered === undefined) return "unknown";
  // The ledger forgets the key, so the date must end a recall's effect first. Validation refuses it.
  const [first, last] = timeContextAt(Date.now()).days;
  const date = parseDate(recall.date) ?? 0;
  if (wasDelivered || date < first || date > last) return "deliver";

  const found = await findRecalled(scope, client, recall);
  if (found === "no-quorum") return "unknown";
  const { pending, reason = 0 } = found ?? {};
  // Without its receipt, a payment that has settled may be the recalled one or its replacement.
  if (earlier && !("outcome" in earlier)) return found && reason !== 0 ? "repeated" : "forgotten";
  if (earlier) return reason === CANCELLED ? "repeated" : "deliver";
  if (reason === UNDER_REVIEW) return "under-review";
  if (!pending || !(await runCooperatively(isOfFile(pending.messageKey, recall.original.messageId)))) return "deliver";
  if (!isPending(reason) || reason === HELD) return reason === CANCELLED ? "repeated" : "deliver";
  const decision = { pendingId: pending.id, record: readRecord(pending.record, 0), verdict: "cancel" } as const;
  const resolved = await gateway.decider.decide({ client, institution }, decision, key);
  if (resolved === undefined) return "unknown";
  return resolved.code === CANCELLED ? "cancelled" : "deliver";
}

/** As in a status request, references without a type name the pacs.008 or, if none is known, the pacs.009. */
async function findRecalled(scope: IdempotencyScope, bank: KeyProfile, { original }: Recall) {
  for (const version of original.version ? [original.version] : ["pacs.008", "pacs.009"]) {
    const keys = keysOfOriginal(bank, { original: { ...original, version } });
    // A payment that waits for its block may be about to queue.
    if ((await wasSettled(scope, [{ ...keys, since: Date.now() }])) === undefined) return "no-quorum";
    const sought = original.uetr || !keys.reference ? keys : { reference: keys.reference };
    const found = await readPayment(scope, "sent", sought, scope.store.appliedHeight);
    if (found) return found;
  }
  return undefined;
}
