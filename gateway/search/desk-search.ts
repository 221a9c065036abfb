/** Finds a bank's own payments by anything that was shown of them, a page at a time. */

import { bytesEqual, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import type { Booking } from "../../protocol/ledger/bookings.ts";
import { currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { isReceived } from "../../protocol/ledger/state/receipt-codes.ts";
import { dayMs, maxScheduleMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { findOfEachSender } from "../chain/each-sender.ts";
import { idHashOf } from "../chain/id-hash.ts";
import { asksReceiver } from "../chain/message-outcome.ts";
import { idProfileOf } from "../chain/participant-directory.ts";
import { pendingIdIn, readPendingStates } from "../chain/pending-lookup.ts";
import { parseDate } from "../iso20022/field-validation.ts";
import { institutionTransferIds } from "../iso20022/messages/pacs009.ts";
import { parseDecimal, toMinorUnits } from "../iso20022/money.ts";
import { idsOf, type PaymentIds } from "../iso20022/payment-ids.ts";
import { ledgerIdsOf } from "../iso20022/shown-ids.ts";
import { isUetr, normalizeUuid, uuidFromBytes } from "../iso20022/uetr.ts";
import { findEntry } from "../statements/find-entry.ts";
import { findById, type Lookup } from "./by-id.ts";
import { type DeskConditions, filterOf } from "./desk-filter.ts";
import type { KnownPayment, SearchScope, Side } from "./known-payment.ts";
import { awaitNewestBlock, heightsOfDay, scanPage, scanPayments, withFields } from "./scan.ts";
import type { ScanFilter } from "./scan-types.ts";
import { dateAfter, pendingIdOf } from "./shown.ts";

export interface DeskQuery extends DeskConditions {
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

/** Returns the index of the participant that the query names. */
const participantIn = ({ directory }: SearchScope, { counterparty }: DeskQuery) =>
  counterparty === undefined ? undefined : directory.institution(counterparty);

/** A received payment's second reference is an id only with its sender. */
function idsFor(scope: SearchScope, side: Side, query: DeskQuery): PaymentIds[] {
  const { reference: text = "" } = query;
  const named = ledgerIdsOf(text);
  if (named.length > 0 && normalizeUuid(text)) return [...named];
  const sender = side === "sent" ? scope.institution : participantIn(scope, query);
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

/** A bank learns of a payment to it once that has settled, or asks it. A notice's sender may take any UETR as its id. */
const hasReached = ({ code, pending, record }: KnownPayment): boolean =>
  code === 0 || asksReceiver(pending?.reason) || (isReceived(code) && !isUetr(uuidFromBytes(record.uetr)));

/** Finds what the ledger's ids lead to, at any age. Undefined if a source does not answer. */
export async function findByIds(scope: SearchScope, query: DeskQuery) {
  const sides = query.direction ? [query.direction] : (["sent", "received"] as const);
  const lookups = sides.flatMap((side) =>
    idsFor(scope, side, query).map(async (ids) => {
      const ofSenders = await findAllById(scope, side, ids, participantIn(scope, query));
      const visible = ofSenders.filter((one) => typeof one !== "object" || side === "sent" || hasReached(one));
      return Promise.all(visible.map(async (one) => (typeof one === "object" ? withFields(scope, one) : one)));
    }),
  );
  const found = (await Promise.all(lookups)).flat();
  const ofFile = sides.includes("sent") ? await findByMessageId(scope, query.reference ?? "") : [];
  const waited = await findByPendingId(scope, query);
  if (found.includes(undefined) || ofFile === undefined || waited === undefined) return undefined;
  return {
    payments: [...found.filter((one) => typeof one === "object"), ...ofFile, ...waited],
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
    isForDesk: true,
    isWanted: () => true,
  });
  return scanned && (scanned.payments.length === 1 ? scanned.payments : []);
}

/** Returns the bank's payments of one block that a test selects; undefined if a source does not answer. */
const findInBlock = async (scope: SearchScope, height: number, query: DeskQuery, isWanted: ScanFilter["isWanted"]) =>
  (await scanPayments(scope, [height, height], { side: query.direction, isForDesk: true, isWanted }))?.payments;

/** Finds a payment by its pending id, or by the MsgId of the request that asked for its decision. */
async function findByPendingId(scope: SearchScope, query: DeskQuery) {
  const { reference = "" } = query;
  const id = pendingIdIn(reference) ?? /^[0-9a-f]{32}$/.exec(reference.toLowerCase())?.[0];
  if (id === undefined) return [];
  const [state] = await readPendingStates(scope, [id]);
  if (state?.kind === "unknown") return [];
  const height = state?.kind === "resolved" ? state.height : state?.payment && Number(state.payment.height);
  return height === undefined ? undefined : findInBlock(scope, height, query, (one) => pendingIdOf(scope, one) === id);
}

const nameOf = ({ sender, record, height }: KnownPayment) =>
  `${sender}/${height}/${toHex(record.uetr)}/${toHex(record.commitment)}`;

/** Returns one more than fits a page, from the query's place on. */
async function searchBooks(scope: SearchScope, query: DeskQuery, heights: readonly [number, number]) {
  if (scope.books === undefined) return [];
  const { reference, direction, counterparty, after, limit } = query;
  const id = ledgerIdsOf(reference ?? "")[0]?.uetr;
  return scope.books.search({
    texts: reference === undefined ? undefined : [...new Set([id ?? reference, normalizeUuid(reference) ?? reference])],
    side: direction,
    counterparty,
    amounts: amountsOf(scope, query),
    heights,
    lastPosition: after?.height === heights[1] ? after.position : undefined,
    limit: limit + 1,
  });
}

/**
 * Returns the heights at which a day's payments may have their newest receipt: one may be scheduled days before, and a
 * late one is rejected on the next business day.
 */
function heightsAround(scope: SearchScope, date: number): readonly [number, number] {
  return [
    heightsOfDay(scope, dateAfter(date, -maxScheduleMs - dayMs))[0],
    heightsOfDay(scope, dateAfter(date, dayMs))[1],
  ];
}

/**
 * Returns a page, newest first; undefined while a source does not answer. The first page also has the older payments
 * that ids lead to. A page may be empty and still have a next one: a scan has a budget.
 */
export async function searchPayments(scope: SearchScope, query: DeskQuery): Promise<DeskPage | undefined> {
  const entry = await findEntry(scope, query.reference ?? "");
  if (entry === undefined) return undefined;
  if (typeof entry === "object") return searchEntry(scope, query, entry);
  const page = await searchBlocksAndBooks(scope, query);
  return page && entry === "forgotten" ? { ...page, hasGaps: true } : page;
}

/** Finds the payments behind a statement's entry: one or, for a netting cycle's net, all of that cycle. */
async function searchEntry(scope: SearchScope, query: DeskQuery, { height, record, cycle }: Booking) {
  if (cycle !== undefined) return searchBlocksAndBooks(scope, { ...query, reference: cycle });
  const meetsOthers = filterOf(scope, { ...query, reference: undefined });
  const isBooked = (one: KnownPayment) =>
    one.code === 0 &&
    bytesEqual(one.record.uetr, record!.uetr) &&
    bytesEqual(one.record.commitment, record!.commitment);
  const found = record && !query.after ? await findInBlock(scope, height, query, isBooked) : [];
  if (found === undefined) return undefined;
  const payments = found.filter(meetsOthers);
  return { payments, foundById: payments.length, next: undefined, hasGaps: record !== undefined && found.length === 0 };
}

async function searchBlocksAndBooks(scope: SearchScope, query: DeskQuery): Promise<DeskPage | undefined> {
  const { reference, direction: side, date, counterparty, after, limit } = query;
  const isWanted = filterOf(scope, query);
  // These come first, so that one which settles meanwhile is found in its block.
  const unsettled = after?.height ? [] : await searchBooks(scope, query, [0, 0]);
  const newest = await awaitNewestBlock(scope);
  const foundById = reference === undefined ? { payments: [], hasGaps: false } : await findByIds(scope, query);
  if (unsettled === undefined || newest === undefined || foundById === undefined) return undefined;
  const direct = new Map(foundById.payments.filter(isWanted).map((one) => [nameOf(one), one]));

  const bookedWithin = date === undefined ? ([1, newest] as const) : heightsOfDay(scope, parseDate(date)!);
  const [first, top] = date === undefined ? bookedWithin : heightsAround(scope, parseDate(date)!);
  const last = Math.min(top, after?.height || top);
  const booked = await searchBooks(scope, query, [bookedWithin[0], Math.min(last, bookedWithin[1])]);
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
      : await scanPage(scope, [first, last], {
          side,
          sender: participantIn(scope, query),
          isForDesk: true,
          bookedWithin,
          isWanted: isNew,
        });
  if (scanned === undefined) return undefined;

  const inBlocks = [...scanned.payments, ...booked.filter(({ height }) => height >= scanned.first)];
  const all = [...unsettled, ...inBlocks.sort((a, b) => b.height - a.height || b.position! - a.position!)];
  return {
    // Filtering comes last, so that the books' limit cannot hide the rest of a span.
    payments: [...(after ? [] : direct.values()), ...all.slice(0, limit).filter(isWanted)],
    foundById: after ? 0 : direct.size,
    next: all[limit] ?? (scanned.first > first ? { height: scanned.first - 1 } : postponed),
    hasGaps: isAnswered
      ? foundById.hasGaps
      : scanned.unreadUpTo > 0 || pruned >= Math.max(scanned.first, bookedWithin[0]),
  };
}
