/** Finds a bank's own payments by a reference, or by day, counterparty and amount, a page at a time. */

import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { currencyByNumber, currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { findOfEachSender } from "../chain/each-sender.ts";
import { idHashOf } from "../chain/id-hash.ts";
import { idProfileOf } from "../chain/participant-directory.ts";
import { isDeliveredAs } from "../delivery/delivery-id.ts";
import { parseDate } from "../iso20022/field-validation.ts";
import { institutionTransferIds } from "../iso20022/messages/pacs009.ts";
import { parseDecimal, toMinorUnits } from "../iso20022/money.ts";
import { idsOf, type PaymentIds } from "../iso20022/payment-ids.ts";
import { ledgerIdsOf, shownIdsOf } from "../iso20022/shown-ids.ts";
import { normalizeUuid } from "../iso20022/uetr.ts";
import { findById, type Lookup } from "./by-id.ts";
import { dateOf } from "./history.ts";
import { counterpartyOf, type KnownPayment, movedBy, type SearchScope, type Side } from "./known-payment.ts";
import { awaitNewestBlock, heightsOfDay, scanPayments, withFields } from "./scan.ts";

export interface DeskQuery {
  readonly reference?: string | undefined;
  readonly direction?: Side | undefined;
  /** YYYY-MM-DD. */
  readonly date?: string | undefined;
  /** Index of an institution. */
  readonly counterparty?: number | undefined;
  /** Decimal, in major units. */
  readonly amount?: string | undefined;
  readonly currency?: string | undefined;
  /** The page begins at this place. Height 0, of payments that have no block, comes first. */
  readonly after?: { readonly height: number; readonly position?: number | undefined } | undefined;
  readonly limit: number;
}

export interface DeskPage {
  readonly payments: readonly KnownPayment[];
  /** So many of them, at the start, were found by ids. No later page has these. */
  readonly foundById: number;
  readonly next: DeskQuery["after"];
  /** True if blocks or references that may match are no longer kept. */
  readonly hasGaps: boolean;
}

/** Returns the amount in the minor units of each currency of the bank that can have it. */
function amountsOf({ directory, institution }: SearchScope, { amount, currency }: DeskQuery) {
  const scaled = amount === undefined ? undefined : parseDecimal(amount);
  if (scaled === undefined) return undefined;
  return (currency ? [currency] : directory.currencies(institution)).flatMap((code) => {
    const known = currencyOf(code);
    const minor = known && toMinorUnits(scaled, known);
    return minor === undefined ? [] : [[known!.numeric, Number(minor)] as const];
  });
}

function hasReference(payment: KnownPayment, text: string): boolean {
  if (isDeliveredAs(payment, text)) return true;
  const { record, fields } = payment;
  const { messageId, instructionId, endToEndId, transactionId } = fields ?? {};
  if ([messageId, instructionId, endToEndId, transactionId].includes(text)) return true;
  const { uetr, paymentId } = shownIdsOf(record, fields);
  return [uetr, paymentId].includes(text.toLowerCase());
}

function filterOf(scope: SearchScope, query: DeskQuery): (payment: KnownPayment) => boolean {
  const { reference, date, counterparty, currency } = query;
  const amounts = amountsOf(scope, query);
  return (payment) => {
    const { record } = payment;
    if (reference !== undefined && !hasReference(payment, reference)) return false;
    // A refused record names no bank and no amount, so only a reference can find it.
    if (reference !== undefined && record.refused) return true;
    if (counterparty !== undefined && counterpartyOf(scope, payment) !== counterparty) return false;
    if (currency !== undefined && currencyByNumber(record.currency)?.code !== currency) return false;
    if (amounts && !amounts.some(([numeric, minor]) => numeric === record.currency && minor === movedBy(record)))
      return false;
    return date === undefined || dateOf(scope, payment) === date;
  };
}

/** A received payment's second reference is an id only with its sender. */
function idsFor(scope: SearchScope, side: Side, { reference: text = "", counterparty }: DeskQuery): PaymentIds[] {
  const named = ledgerIdsOf(text);
  if (named.length > 0 && normalizeUuid(text)) return [...named];
  const sender = side === "sent" ? scope.institution : counterparty;
  if (sender === undefined) return [...named];
  const bank = idProfileOf(scope.directory, sender);
  const quoted = { transactionId: text, endToEndId: text };
  const ids = [idsOf(bank, quoted), institutionTransferIds(bank, quoted)];
  return [...named, ...ids.flatMap(({ reference }) => (reference ? { reference } : []))];
}

/** Returns the payment of each bank that has used the id, and what is known of further ones. */
async function findAllById(scope: SearchScope, side: Side, ids: PaymentIds, sender?: number): Promise<Lookup[]> {
  if (side === "sent" || sender !== undefined) return [await findById(scope, side, ids, { sender })];
  const { payments, end } = await findOfEachSender<KnownPayment, Exclude<Lookup, KnownPayment>>((from) =>
    findById(scope, side, ids, from),
  );
  return [...payments, end === "endless" ? undefined : end];
}

/** Finds what the ledger's ids lead to, at any age. Undefined if a source does not answer. */
async function findByIds(scope: SearchScope, query: DeskQuery) {
  const sides = query.direction ? [query.direction] : (["sent", "received"] as const);
  const lookups = sides.flatMap((side) =>
    idsFor(scope, side, query).map(async (ids) => {
      const ofSenders = await findAllById(scope, side, ids, query.counterparty);
      // A bank learns of a payment to it only once that has settled.
      const visible = ofSenders.filter((one) => typeof one !== "object" || side === "sent" || one.code === 0);
      return Promise.all(visible.map(async (one) => (typeof one === "object" ? withFields(scope, one) : one)));
    }),
  );
  const found = (await Promise.all(lookups)).flat();
  const ofFile = sides.includes("sent") ? await findByMessageId(scope, query.reference ?? "") : [];
  if (found.includes(undefined) || ofFile === undefined) return undefined;
  return {
    payments: [...found.filter((one) => typeof one === "object"), ...ofFile],
    hasGaps: found.includes("forgotten"),
  };
}

/** Finds a file of one payment. Larger ones are left to the scan, which has pages. */
async function findByMessageId(scope: SearchScope, messageId: string) {
  const idHash = idHashOf(messageId);
  const message = await scope.messages.find(scope, idHash, 0);
  if (typeof message !== "object") return message && [];
  const { height } = message;
  const scanned = await scanPayments(scope, [height, height], {
    side: "sent",
    messageIdHash: idHash,
    isWanted: () => true,
  });
  return scanned && (scanned.payments.length === 1 ? scanned.payments : []);
}

const nameOf = ({ sender, record, height }: KnownPayment) =>
  `${sender}/${height}/${toHex(record.uetr)}/${toHex(record.commitment)}`;

/** Returns one more than fits a page, from the query's place on. */
async function searchBooks(scope: SearchScope, query: DeskQuery, heights: readonly [number, number]) {
  if (scope.books === undefined) return [];
  const { reference, direction, counterparty = -1, after, limit } = query;
  return scope.books.search({
    texts: reference === undefined ? undefined : [normalizeUuid(reference) ?? reference],
    side: direction,
    counterparty: scope.directory.institutions.get(counterparty)?.bic,
    amounts: amountsOf(scope, query),
    heights,
    lastPosition: after?.height === heights[1] ? after.position : undefined,
    limit: limit + 1,
  });
}

/**
 * Returns a page, newest first; undefined while a source does not answer. The first page also has the older payments
 * that ids lead to. A page may be empty and still have a next one: a scan has a budget.
 */
export async function searchPayments(scope: SearchScope, query: DeskQuery): Promise<DeskPage | undefined> {
  const { reference, direction: side, date, counterparty, after, limit } = query;
  const isWanted = filterOf(scope, query);
  // These come first, so that one which settles meanwhile is found in its block.
  const unsettled = after?.height ? [] : await searchBooks(scope, query, [0, 0]);
  const newest = await awaitNewestBlock(scope);
  const foundById = reference === undefined ? { payments: [], hasGaps: false } : await findByIds(scope, query);
  if (unsettled === undefined || newest === undefined || foundById === undefined) return undefined;
  const direct = new Map(foundById.payments.filter(isWanted).map((one) => [nameOf(one), one]));

  const [first, top] = date === undefined ? [1, newest] : heightsOfDay(scope, parseDate(date)!);
  const last = Math.min(top, after?.height || top);
  const booked = await searchBooks(scope, query, [first, last]);
  const pruned = scope.books ? await scope.books.prunedHeight() : 0;
  if (booked === undefined || pruned === undefined) return undefined;

  // Old rejections, unchecked returns and notices are only in the blocks, which a UETR that has led somewhere spares.
  const isUetrAlone = normalizeUuid(reference ?? "") !== undefined && date === undefined;
  const answers = isUetrAlone && !after ? [...direct.values(), ...unsettled, ...booked].filter(isWanted) : [];
  const isComplete = answers.some(({ sender }) => sender === scope.institution || counterparty !== undefined);
  // Any other bank could hide those with a payment under the same UETR, so its payment leaves them to the next page.
  const postponed = !isComplete && answers.length > 0 && booked.length === 0 ? { height: last } : undefined;
  const isAnswered = isComplete || postponed !== undefined;
  const wasListed = ({ height, position = 0 }: KnownPayment) =>
    height === after?.height && position > (after.position ?? position);
  const isNew = (one: KnownPayment) => !wasListed(one) && isWanted(one) && !direct.has(nameOf(one));
  const scanned =
    isAnswered || unsettled.length > limit
      ? { payments: [], first, unreadUpTo: 0 }
      : await scanPayments(scope, [first, last], { side, sender: counterparty, isWanted: isNew });
  if (scanned === undefined) return undefined;

  const inBlocks = [...scanned.payments, ...booked.filter(({ height }) => height >= scanned.first)];
  const all = [...unsettled, ...inBlocks.sort((a, b) => b.height - a.height || b.position! - a.position!)];
  return {
    // Filtering comes last, so that the books' limit cannot hide the rest of a span.
    payments: [...(after ? [] : direct.values()), ...all.slice(0, limit).filter(isWanted)],
    foundById: after ? 0 : direct.size,
    next: all[limit] ?? (scanned.first > first ? { height: scanned.first - 1 } : postponed),
    hasGaps: isAnswered ? foundById.hasGaps : scanned.unreadUpTo > 0 || pruned >= scanned.first,
  };
}
