/** Decides whether a payment is one that a desk asks for. Pure. */

import { originalIdOf } from "../../protocol/codec/follow-up.ts";
import { identityOf } from "../../protocol/ledger/bookings.ts";
import { isPending } from "../../protocol/ledger/state/receipt-codes.ts";
import { pendingIdIn } from "../chain/pending-lookup.ts";
import { isDeliveredAs } from "../delivery/delivery-id.ts";
import { escapeXml } from "../iso20022/escape.ts";
import { ORDER_TYPES } from "../iso20022/message-table.ts";
import { parseDecimal } from "../iso20022/money.ts";
import { shownIds, shownIdsOf } from "../iso20022/shown-ids.ts";
import { uuidFromBytes } from "../iso20022/uetr.ts";
import type { KnownPayment, SearchScope, Side } from "./known-payment.ts";
import { amountOf, bicOf, dateOf, outcomeOf, pendingIdOf, receiverOf, typeOf } from "./shown.ts";

/** A payment must meet every condition that is given. They are described in `http/search-schemas.ts`. */
export interface DeskConditions {
  readonly reference?: string | undefined;
  readonly direction?: Side | undefined;
  /** YYYY-MM-DD. */
  readonly date?: string | undefined;
  /** A participant's BIC with eleven letters or, as a refused payment may name it, any other agent. */
  readonly counterparty?: string | undefined;
  /** Decimal, in major units. */
  readonly amount?: string | undefined;
  readonly currency?: string | undefined;
  readonly status?: string | undefined;
  readonly reason?: string | undefined;
  readonly type?: string | undefined;
  readonly enteredBy?: string | undefined;
}

/** True if an element of the XML has this whole text. What a follow-up quotes of its original is not its own. */
function hasElement(xml: string, ending: string): boolean {
  for (let at = xml.indexOf(ending); at >= 0; at = xml.indexOf(ending, at + 1))
    if (!xml.startsWith("Orgnl", at + ending.length)) return true;
  return false;
}

function referenceFilter(scope: SearchScope, text: string): (payment: KnownPayment) => boolean {
  const id = pendingIdIn(text) ?? text.toLowerCase();
  // Exports write a `paymentId` with dashes, and audit reports a UETR without.
  const undashed = id.replaceAll("-", "");
  const ending = `>${escapeXml(text)}</`;
  return (payment) => {
    const { record, fields, outcome } = payment;
    const { messageId, instructionId, endToEndId, transactionId, clearingSystemReference, recalled } = fields ?? {};
    const references = [messageId, instructionId, endToEndId, transactionId, clearingSystemReference];
    if ([...references, recalled?.caseId, outcome?.cycle].includes(text) || isDeliveredAs(payment, text)) return true;
    const { uetr, paymentId } = shownIdsOf(record, fields);
    const original = originalIdOf(record);
    const originalId = original && shownIds(uuidFromBytes(original)).paymentId;
    if ([uetr?.replaceAll("-", ""), paymentId, originalId, pendingIdOf(scope, payment)].includes(undashed)) return true;
    return fields !== undefined && hasElement(fields.parties, ending);
  };
}

/** False for a record that no document orders, such as a decision, whose id is the pending id of its payment. */
const isOrdered = ({ record: { type = "customer-transfer" } }: KnownPayment): boolean =>
  ORDER_TYPES.some(({ recordType }) => recordType === type);

export function filterOf(scope: SearchScope, conditions: DeskConditions): (payment: KnownPayment) => boolean {
  const { reference, date, counterparty, amount, currency, status, reason, type, enteredBy } = conditions;
  const hasReference = reference === undefined ? undefined : referenceFilter(scope, reference);
  const scaled = amount === undefined ? undefined : parseDecimal(amount);
  const isSent = ({ sender }: KnownPayment) => sender === scope.institution;
  const reasonsOf = (one: KnownPayment) => [outcomeOf(scope, one).reason?.code, identityOf(one.record).returnReason];
  function statusesOf(one: KnownPayment) {
    const outcome = outcomeOf(scope, one);
    return [outcome.status, outcome.creditorStatus];
  }
  // A scan learns only afterwards until when a payment waits, and then asks again.
  const isUndated = ({ code, pending, outcome }: KnownPayment) => isPending(code) && !pending && !outcome;
  return (one) =>
    isOrdered(one) &&
    (hasReference?.(one) ?? true) &&
    (counterparty === undefined ||
      counterparty === (isSent(one) ? receiverOf(scope, one) : bicOf(scope, one.sender))) &&
    (currency === undefined || currency === amountOf(one).currency) &&
    (scaled === undefined || scaled === parseDecimal(amountOf(one).amount ?? "")) &&
    (status === undefined || statusesOf(one).some((each) => each === status)) &&
    (reason === undefined || reasonsOf(one).includes(reason)) &&
    (type === undefined || type === typeOf(one)) &&
    (enteredBy === undefined || (isSent(one) && enteredBy === one.fields?.enteredBy)) &&
    (date === undefined || isUndated(one) || date === dateOf(scope, one));
}
