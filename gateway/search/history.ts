/** Describes a payment and all that has followed it, for a desk. The fields are described in `http/search-schemas.ts`. */

import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { followUpCodeOf, noticeRoleOf } from "../../protocol/codec/follow-up.ts";
import { identityOf } from "../../protocol/ledger/bookings.ts";
import { isPending, isReceived } from "../../protocol/ledger/state/receipt-codes.ts";
import { readBlockTime } from "../chain/block-history.ts";
import { requestIn } from "../chain/funding-requests.ts";
import { HELD } from "../chain/message-outcome.ts";
import { calendarIn, shardOf } from "../chain/participant-directory.ts";
import { readWaitState } from "../chain/pending-lookup.ts";
import { shownIds, shownIdsOf } from "../iso20022/shown-ids.ts";
import { uuidFromBytes } from "../iso20022/uetr.ts";
import { lookUpAll } from "../runtime/concurrent-lookups.ts";
import { readEveryKind } from "./follow-ups.ts";
import { chainOf, isTransfer, type KnownPayment, type SearchScope } from "./known-payment.ts";
import { partiesOf } from "./parties.ts";
import { casesOf, describeCase } from "./recall-case.ts";
import { amountOf, bicOf, dateOf, outcomeOf, pendingIdOf, receiverOf, typeOf } from "./shown.ts";

/** Each time costs the read of a block, and the other bank decides how many follow-ups there are. */
export const MAX_TIMED_FOLLOW_UPS = 64;

/** A height alone does not give the date while a day is closing, or on the day after one that had no block. */
async function withTimeIfNeeded(chain: SearchScope, one: KnownPayment): Promise<KnownPayment> {
  const time = dateOf(chain, one) ?? (await readBlockTime(chain, chain.recent, one.height));
  return typeof time === "number" ? { ...one, time } : one;
}

/** Returns a transfer's follow-ups, oldest first; undefined unless all of them are known. */
export async function describeFollowUps(scope: SearchScope, payment: KnownPayment) {
  const { debtor, creditor, currency } = payment.record;
  const lists = await readEveryKind(scope, payment);
  if (typeof lists !== "object") return undefined;
  // Between two agents behind one account, recalls and answers share their numbers.
  const all = [...lists.recall, ...(debtor === creditor ? [] : lists.answer), ...lists.return];
  if (!all.every((one) => chainOf(scope, one))) return undefined;
  const caseOf = new Map(
    casesOf(payment, lists).flatMap((one) => {
      const described = describeCase(one, calendarIn(scope.directory, currency), scope.now());
      return one.recalls.map((recall) => [recall, described] as const);
    }),
  );
  // A queue or a rejection shows that a bank is short of funds, so the other one sees only what has reached it.
  const isVisible = ({ sender, code }: KnownPayment) => sender === scope.institution || isReceived(code);
  const visible = await lookUpAll([...all.filter(isVisible).entries()], async ([at, one]) =>
    at < MAX_TIMED_FOLLOW_UPS ? withTimeIfNeeded(chainOf(scope, one)!, one) : one,
  );
  const described = visible!.map((one) => {
    const { record, height, shard } = one;
    const chain = chainOf(scope, one)!;
    const { status, reason } = outcomeOf(chain, one);
    return {
      kind: record.type === "return" ? ("return" as const) : noticeRoleOf(record),
      paymentId: toHex(record.uetr),
      code: followUpCodeOf(record),
      ...caseOf.get(record),
      ...amountOf(one),
      status,
      reason,
      date: dateOf(chain, one),
      height,
      shard,
    };
  });
  // The heights of different chains say nothing about order.
  if (scope.linked) return described.sort((a, b) => (a.date ?? "").localeCompare(b.date ?? ""));
  return described.sort((a, b) => a.height - b.height);
}

/** A lookup by a payment's id does not say why it is queued. */
async function withWaitState(scope: SearchScope, payment: KnownPayment): Promise<KnownPayment> {
  const { code, pending, waitState } = payment;
  if (!isPending(code) || !pending || waitState) return payment;
  return { ...payment, waitState: await readWaitState(scope, pending) };
}

export async function describePayment(scope: SearchScope, payment: KnownPayment) {
  const { sender, record, fields, height, deliveryId, code, pending } = payment;
  const { original, returnReason } = identityOf(record);
  // The recall of a payment that is held, or open in netting, is forwarded too.
  const mayHaveFollowUps = isTransfer(record) && (code === 0 || code === HELD || pending?.reason === HELD);
  return {
    direction: sender === scope.institution ? "sent" : "received",
    type: typeOf(payment),
    ...shownIdsOf(record, fields),
    messageId: fields?.messageId,
    enteredBy: sender === scope.institution ? fields?.enteredBy : undefined,
    deliveryId,
    instructionId: fields?.instructionId,
    endToEndId: fields?.endToEndId,
    transactionId: fields?.transactionId,
    from: bicOf(scope, sender),
    to: receiverOf(scope, payment),
    funding: requestIn(scope.directory, sender, record)?.direction,
    ...amountOf(payment),
    ...partiesOf(payment),
    ...outcomeOf(scope, await withWaitState(scope, payment)),
    pendingId: pendingIdOf(scope, payment),
    date: dateOf(scope, payment),
    height: height || undefined,
    shard: shardOf(scope.directory),
    originalId: original && shownIds(uuidFromBytes(original)).paymentId,
    returnReason,
    followUps: mayHaveFollowUps ? await describeFollowUps(scope, payment) : [],
  };
}
