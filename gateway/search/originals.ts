/** Finds the payments that returns, recalls and answers refer to, by whichever references they quote. */

import { hash } from "node:crypto";
import { bytesEqual, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { uetrOrId } from "../../protocol/codec/stated-uetr.ts";
import { midnightOf } from "../../protocol/ledger/state/business-days.ts";
import { isRejection, receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { REFUSED } from "../chain/message-outcome.ts";
import { idProfileOf } from "../chain/participant-directory.ts";
import { isDeliveredAs, withoutRange } from "../delivery/delivery-id.ts";
import { agentName } from "../iso20022/field-validation.ts";
import { orderTypeOf } from "../iso20022/message-table.ts";
import { idsOfOriginal } from "../iso20022/messages/camt056.ts";
import type { OriginalPayment } from "../iso20022/original-payment.ts";
import type { PaymentIds, PaymentReferences } from "../iso20022/payment-ids.ts";
import { debtorAgentIn, refusalIn } from "../iso20022/private-fields.ts";
import { uuidFromBytes } from "../iso20022/uetr.ts";
import { OVERRIDING_REASONS } from "../outcomes/idempotency.ts";
import { lookUpAll } from "../runtime/concurrent-lookups.ts";
import { findById, type Lookup } from "./by-id.ts";
import {
  type BooksQuery,
  foundOn,
  homesOf,
  isTransfer,
  type KnownPayment,
  type SearchScope,
  type Side,
} from "./known-payment.ts";
import { awaitNewestBlock, heightsOfDay, SCAN_BUDGET, scanPayments, scanWaiting, withFields } from "./scan.ts";
import type { DeepScanner } from "./scan-types.ts";

/** What a document says about an earlier payment. */
export interface Quote extends OriginalPayment {
  /** Index of the institution that is said to have sent it. */
  readonly sender: number;
  /** Its settlement date, yyyymmdd. */
  readonly date?: number | undefined;
}

/**
 * `several`: the references fit more than one payment. `contradictory`: the payment with the UETR has other references.
 * `forgotten` also stands for beyond a scan's budget.
 */
export type Original = NonNullable<Lookup> | "several" | "contradictory";

/** No duplicate window is shorter. */
const minReuseMs = 3 * dayMs;

const REFERENCES = ["transactionId", "endToEndId", "instructionId"] as const;

function hasType({ version }: Quote, { record }: KnownPayment): boolean {
  const named = orderTypeOf(version)?.recordType;
  return named === undefined ? isTransfer(record) : named === (record.type ?? "customer-transfer");
}

const hasMessageId = ({ messageId }: Quote, payment: KnownPayment): boolean =>
  messageId !== undefined && (messageId === payment.fields?.messageId || isDeliveredAs(payment, messageId));

/** Payments whose dates, yyyymmdd, are further apart may have the same references. */
const isNear = (date: number, other: number): boolean => Math.abs(midnightOf(date) - midnightOf(other)) <= minReuseMs;

const fitsDate = ({ date }: Quote, { record }: KnownPayment): boolean =>
  date === undefined || isNear(date, record.valueDate);

/** An earlier one may have waited until the quoted day. */
const isLater = (quote: Quote, payment: KnownPayment): boolean =>
  !fitsDate(quote, payment) && payment.record.valueDate > quote.date!;

/** Tells apart the payments that share the quoted references: the highest rank is meant. */
const rankOf = (quote: Quote, payment: KnownPayment): number =>
  4 * Number(fitsDate(quote, payment)) + 2 * Number(hasMessageId(quote, payment)) + Number(!isRejection(payment.code));

/** False while another payment with the same references might outrank this one. */
const isCertain = (quote: Quote, payment: KnownPayment): boolean =>
  fitsDate(quote, payment) &&
  (quote.uetr !== undefined ||
    (!isRejection(payment.code) && (quote.messageId === undefined || hasMessageId(quote, payment))));

const uetrOf = ({ record }: KnownPayment): string => uuidFromBytes(uetrOrId(record.uetr));

/** A MsgId decides only if nothing else is quoted: sender and receiver know a payment under different ones. */
function matches(quote: Quote, payment: KnownPayment): boolean {
  if (payment.sender !== quote.sender || !hasType(quote, payment) || isLater(quote, payment)) return false;
  if (quote.uetr !== undefined) return quote.uetr === uetrOf(payment);
  const quoted = REFERENCES.filter((name) => quote[name] !== undefined);
  if (quoted.length === 0) return hasMessageId(quote, payment);
  return quoted.every((name) => quote[name] === payment.fields?.[name]);
}

/** True if a reference is quoted that the payment does not have. It may be that of another payment. */
export const contradicts = (quote: OriginalPayment, payment: PaymentReferences): boolean =>
  REFERENCES.some((name) => quote[name] !== undefined && quote[name] !== payment[name]);

/** A UETR finds its payment by itself, so the other references are compared afterwards. Undefined: no answer. */
async function unlessContradictory(scope: SearchScope, quote: Quote, found: Original): Promise<Original | undefined> {
  if (typeof found === "string" || quote.uetr === undefined || isRejection(found.code)) return found;
  if (REFERENCES.every((name) => quote[name] === undefined)) return found;
  const described = await withFields(scope, found);
  return described && (described.fields && contradicts(quote, described.fields) ? "contradictory" : found);
}

function hasAgent({ debtorAgent }: Quote, { fields }: KnownPayment): boolean {
  const named = fields && debtorAgentIn(fields);
  return debtorAgent !== undefined && named !== undefined && agentName(debtorAgent) === agentName(named);
}

/** `candidates`: newest first. */
function choose(quote: Quote, candidates: readonly KnownPayment[]): KnownPayment | "several" | undefined {
  const highest = candidates.reduce((rank, one) => Math.max(rank, rankOf(quote, one)), 0);
  const preferences = [
    (one: KnownPayment) => rankOf(quote, one) === highest,
    ({ record }: KnownPayment) => record.valueDate === quote.date,
    (one: KnownPayment) => hasAgent(quote, one),
  ];
  let best = candidates;
  for (const isPreferred of preferences) if (best.some(isPreferred)) best = best.filter(isPreferred);
  const [first] = best;
  const isAmbiguous = first && best.some(({ record }) => !bytesEqual(record.uetr, first.record.uetr));
  return isAmbiguous && !isRejection(first.code) ? "several" : first;
}

/** Returns the better of what was found before and what a further scan has found. */
function betterOf(quote: Quote, before: Original, scanned: Original): Original {
  if (typeof before === "string") return scanned;
  if (typeof scanned === "object") return rankOf(quote, scanned) > rankOf(quote, before) ? scanned : before;
  return scanned === "several" && isRejection(before.code) ? scanned : before;
}

/** Without a type, references name the pacs.008 or, if none is known, the pacs.009. */
function idsOfQuote({ directory }: SearchScope, quote: Quote): readonly PaymentIds[] {
  const bank = idProfileOf(directory, quote.sender);
  const versions = orderTypeOf(quote.version) ? [quote.version] : ["pacs.008", "pacs.009"];
  return versions.flatMap((version) => {
    const { uetr, reference } = idsOfOriginal(bank, { ...quote, version });
    if (uetr === undefined) return [];
    return quote.uetr !== undefined || reference === undefined ? { uetr } : { reference };
  });
}

const isLive = (found: Lookup): found is KnownPayment => typeof found === "object" && !isRejection(found.code);

/** Asks about one sender at a time, so that another's payments with the same references cannot use up the limit. */
async function searchBooksOf(scope: SearchScope, side: Side, sender: number | undefined, query: BooksQuery) {
  const counterparty = side === "received" ? scope.directory.institutions.get(sender ?? -1)?.bic : undefined;
  return scope.books ? scope.books.search({ ...query, side, counterparty }) : [];
}

/** Finds a payment by one id, on the ledger or off it. */
export async function findOnAnyRoute(scope: SearchScope, side: Side, ids: PaymentIds, sender?: number) {
  const onLedger = await findById(scope, side, ids, { sender });
  if (isLive(onLedger) || ids.uetr === undefined || scope.books === undefined) return onLedger;
  const booked = await searchBooksOf(scope, side, sender, { texts: [ids.uetr], limit: 100 });
  if (booked === undefined) return undefined;
  const own = booked.filter(
    (one) => uuidFromBytes(one.record.uetr) === ids.uetr && one.sender === (sender ?? one.sender),
  );
  const found = own.find(isLive) ?? (onLedger === "none" ? (own[0] ?? onLedger) : onLedger);
  if (found !== "none") return found;
  const pruned = await scope.books.prunedHeight();
  if (pruned === undefined) return undefined;
  return pruned > 0 ? "forgotten" : "none";
}

/** Like `findOnAnyRoute`, on one chain after another, until one has a payment that is not rejected. */
export async function findOnAnyChain(
  scopes: readonly (SearchScope | undefined)[],
  side: Side,
  ids: PaymentIds,
  sender?: number,
): Promise<Lookup> {
  let best: Lookup = "none";
  for (const scope of scopes) {
    const found = scope && foundOn(scope, await findOnAnyRoute(scope, side, ids, sender));
    if (found === undefined || isLive(found)) return found;
    if (typeof best === "string" && found !== "none") best = found;
  }
  return best;
}

async function findByIds(scope: SearchScope, side: Side, quote: Quote): Promise<Lookup> {
  let best: Lookup = "none";
  for (const ids of idsOfQuote(scope, quote)) {
    const foundById = await findOnAnyRoute(scope, side, ids, quote.sender);
    // A sender may give one second reference to another payment after the duplicate window.
    const found = typeof foundById === "object" && ids.reference ? await withFields(scope, foundById) : foundById;
    if (found === undefined) return undefined;
    if (typeof found === "object" && !(ids.reference && found.fields ? matches : hasType)(quote, found)) continue;
    if (typeof found === "object" && ids.reference && isLater(quote, found)) continue;
    if (isLive(found)) return found;
    if (typeof best === "string" && found !== "none") best = found;
  }
  return best;
}

const textsOf = (quote: Quote): readonly string[] => {
  if (quote.uetr !== undefined) return [quote.uetr];
  const quoted = REFERENCES.flatMap((name) => quote[name] ?? []);
  return quoted.length > 0 ? quoted.slice(0, 1) : [quote.messageId ?? ""];
};

/** Lets the search for a document's received payments go on when that is sent again. */
export interface Continuation {
  readonly scanDeeply: DeepScanner;
  readonly documentId: string;
}

/**
 * How much of a span a scan that can be continued reads for a quote. `whole`: until its payment is found. `newest`: one
 * budget, because another pass or an id has the better chance. `ruled-out`: one budget, and then the answer is no,
 * because the ledger does not know the second reference, and only a payment for another agent could still be meant.
 */
type Reach = "whole" | "newest" | "ruled-out";

interface Pass {
  /** The business day that the span stands for, yyyymmdd; undefined for the whole chain. */
  readonly date: number | undefined;
  readonly span: readonly [number, number];
  readonly reach: ReadonlyMap<Quote, Reach>;
}

/** Returns each quote's payment among those in the blocks of a span, and the netted ones. One scan serves all. */
async function findByScan(scope: SearchScope, side: Side, { date, span, reach }: Pass, continuation?: Continuation) {
  const quotes = [...reach.keys()];
  const booksBySender = await lookUpAll([...Map.groupBy(quotes, ({ sender }) => sender)], ([sender, some]) =>
    searchBooksOf(scope, side, sender, { texts: some.flatMap(textsOf), limit: SCAN_BUDGET.found }),
  );
  const booked = booksBySender?.flat();
  const pruned = scope.books ? await scope.books.prunedHeight() : 0;
  if (booked === undefined || pruned === undefined) return undefined;
  const byText = Map.groupBy(quotes, (quote) => withoutRange(textsOf(quote)[0]));
  const isWanted = (payment: KnownPayment) =>
    [
      ...REFERENCES.map((name) => payment.fields?.[name]),
      payment.fields?.messageId,
      payment.deliveryId,
      uetrOf(payment),
    ].some((text) => byText.get(withoutRange(text))?.some((quote) => matches(quote, payment)));
  const senders = new Set(quotes.map(({ sender }) => sender));
  const sender = senders.size === 1 ? quotes[0]!.sender : undefined;
  const filter = { side, sender, isWanted };
  const isAmong = (payments: readonly KnownPayment[], quote: Quote) => payments.some((one) => matches(quote, one));
  const isEnough = (found: readonly KnownPayment[]) =>
    quotes.every((quote) => reach.get(quote) !== "whole" || isAmong(found, quote) || isAmong(booked, quote));
  const name = hash("sha256", JSON.stringify([continuation?.documentId, scope.directory.name, date, quotes]));
  const scanned = await (continuation?.scanDeeply(scope, { name, span, filter, isEnough }) ??
    scanPayments(scope, span, filter));
  if (scanned === undefined) return undefined;
  const isComplete = scanned.first <= span[0] && scanned.unreadUpTo === 0;
  const waiting = side === "sent" && !isComplete ? await scanWaiting(scope, isWanted) : [];
  if (waiting === undefined) return undefined;
  const all = [...scanned.payments, ...waiting, ...booked];
  const answer = (quote: Quote): Original => {
    const fitting = all.filter((one) => matches(quote, one));
    const isDecided = isComplete || reach.get(quote) === "ruled-out";
    return choose(quote, fitting) ?? (isDecided && pruned < span[0] ? "none" : "forgotten");
  };
  return new Map(quotes.map((quote) => [quote, answer(quote)]));
}

/**
 * Returns the payment that each quote names, among those that the bank sent or received; undefined while a source that
 * may have one does not answer. It is sought in all homes that its sender has had.
 * A UETR or second reference is found at any age. Other references are sought on the
 * quoted date, and then among the newest payments. So is an id whose payment has another date or MsgId than quoted.
 * With a continuation, the result is undefined until the whole day has been read, or the whole chain if the quote has
 * neither a date nor an id.
 */
export async function findOriginals(
  scope: SearchScope,
  side: Side,
  quotes: readonly Quote[],
  continuation?: Continuation,
): Promise<readonly Original[] | undefined> {
  const found = await findInHomes(scope, side, quotes, continuation);
  return found && lookUpAll([...quotes.keys()], (at) => unlessContradictory(scope, quotes[at]!, found[at]!));
}

async function findInHomes(
  scope: SearchScope,
  side: Side,
  quotes: readonly Quote[],
  continuation?: Continuation,
): Promise<readonly Original[] | undefined> {
  if (!scope.linked) return findOnChain(scope, side, quotes, continuation);
  // An id that settles the matter saves the scans of the sender's other homes.
  const certain = await lookUpAll(quotes, (quote) => findCertain(scope, side, quote));
  if (certain === undefined) return undefined;
  const open = quotes.filter((_, at) => certain[at] === "open");
  const asked = open.flatMap((quote) => homesOf(scope, quote.sender).map((home) => ({ quote, home })));
  const answers = new Map(open.map((quote) => [quote, [] as Original[]]));
  for (const some of Map.groupBy(asked, ({ home }) => home?.directory.name).values()) {
    const { home } = some[0]!;
    const there = some.map(({ quote }) => quote);
    const found = home && (await findOnChain(home, side, there, continuation));
    if (home === undefined || found === undefined) return undefined;
    for (const [at, quote] of there.entries()) answers.get(quote)!.push(foundOn(home, found[at]!));
  }
  return certain.map((one, at) => (one === "open" ? bestOfHomes(quotes[at]!, answers.get(quotes[at]!)!) : one));
}

/** Finds a payment by its ids alone. `open`: a scan may find it, or a better one. Undefined: a source does not answer. */
export async function findCertain(
  scope: SearchScope,
  side: Side,
  quote: Quote,
): Promise<KnownPayment | "open" | undefined> {
  for (const home of homesOf(scope, quote.sender)) {
    const found = home && foundOn(home, await findByIds(home, side, quote));
    if (found === undefined || (isLive(found) && isCertain(quote, found))) return found;
  }
  return "open";
}

/** A rejection in one home says nothing about a payment that another one has paid, or may have. */
function bestOfHomes(quote: Quote, answers: readonly Original[]): Original {
  if (answers.includes("several")) return "several";
  const payments = answers.filter((one) => typeof one === "object");
  const live = payments.filter(({ code }) => !isRejection(code));
  if (live.length === 0 && answers.includes("forgotten")) return "forgotten";
  const isCopy = ({ record }: KnownPayment) => live.some((one) => bytesEqual(one.record.uetr, record.uetr));
  return choose(quote, [...live, ...payments.filter((one) => !isCopy(one))]) ?? "none";
}

async function findOnChain(scope: SearchScope, side: Side, quotes: readonly Quote[], continuation?: Continuation) {
  const foundById = await lookUpAll(quotes, (quote) => findByIds(scope, side, quote));
  if (foundById === undefined) return undefined;
  const found = new Map<Quote, Original>(quotes.map((quote, at) => [quote, foundById[at]!]));
  function isOpen(quote: Quote): boolean {
    const known = found.get(quote);
    return typeof known === "object" ? !isCertain(quote, known) : known !== "several" && quote.uetr === undefined;
  }
  const newest = quotes.some(isOpen) ? await awaitNewestBlock(scope) : 0;
  if (newest === undefined) return undefined;
  const dates = new Set(quotes.filter(isOpen).flatMap(({ date }) => date ?? []));
  const days = [...dates.values().take(MAX_SCANNED_DAYS)];
  function reachOf(quote: Quote, date: number | undefined): Reach {
    if (date !== undefined) return "whole";
    const known = found.get(quote);
    if (typeof known === "object" || days.some((day) => day === quote.date)) return "newest";
    // Reading the whole chain takes longer with every day of its age, so an id that the ledger does not know spares it.
    const isUnknownId = known === "none" && idsOfQuote(scope, quote).some(({ reference }) => reference);
    return continuation && quote.date === undefined && isUnknownId ? "ruled-out" : "whole";
  }
  for (const date of [...days, undefined]) {
    const open = quotes.filter((quote) => isOpen(quote) && (date ? quote.date === date : quote.uetr === undefined));
    if (open.length === 0) continue;
    const span = date === undefined ? ([1, newest] as const) : heightsOfDay(scope, date);
    const reach = new Map(open.map((quote) => [quote, reachOf(quote, date)]));
    const scanned = await findByScan(scope, side, { date, span, reach }, continuation);
    if (scanned === undefined) return undefined;
    for (const [quote, one] of scanned) found.set(quote, betterOf(quote, found.get(quote)!, one));
  }
  const originals = quotes.map((quote) => found.get(quote)!);
  return side === "sent" ? lookUpAll(originals, (one) => behindCopy(scope, one)) : originals;
}

/** A rejected record may be the copy of a payment that has settled or waits, and then stands for that. */
async function behindCopy(scope: SearchScope, found: Original): Promise<Original | undefined> {
  if (typeof found === "string" || !isRejection(found.code)) return found;
  const { uetr, reference, valueDate } = found.record;
  const withUetr = await findOnAnyRoute(scope, "sent", { uetr: uuidFromBytes(uetr) });
  if (withUetr === undefined || isLive(withUetr)) return withUetr;
  const described = found.code === REFUSED ? await withFields(scope, found) : found;
  const other = reference ? await findOnAnyRoute(scope, "sent", { reference: uuidFromBytes(reference) }) : "none";
  if (described === undefined || other === undefined) return undefined;
  const refusal = refusalIn(described.fields)?.code;
  const hasSettled = found.code === receiptCode("duplicate-payment") || refusal === OVERRIDING_REASONS.settled.code;
  const isCopy = hasSettled || found.code === receiptCode("duplicate-pending");
  if (isLive(other) && (isCopy || isNear(valueDate, other.record.valueDate))) return other;
  return hasSettled || found.code === receiptCode("forgotten-date") ? "forgotten" : found;
}

/** Returns whether a bank other than the quoted one has paid under this UETR; undefined if that is not known. */
export async function isFromOtherBank(scope: SearchScope, quote: Quote): Promise<boolean | undefined> {
  for (const ids of quote.uetr === undefined ? [] : idsOfQuote(scope, quote)) {
    for (const chain of scope.linked?.all() ?? [scope]) {
      const found = chain && (await findOnAnyRoute(chain, "received", ids));
      if (found === undefined) return undefined;
      if (typeof found === "object" && found.code === 0 && found.sender !== quote.sender) return true;
    }
  }
  return false;
}

/** Quoted dates of one document that get a scan of their own. */
const MAX_SCANNED_DAYS = 4;

/** Identifies a payment among all that one bank has sent or received. */
export const nameOfPayment = ({ sender, record }: KnownPayment): string =>
  `${sender}/${record.valueDate}/${toHex(record.uetr)}`;
