/** Finds the payments that returns, recalls and answers refer to, by whichever references they quote. */
import { bytesEqual, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { dayMs } from "../../protocol/ledger/executed-keys/duplicate-window.ts";
import { midnightOf } from "../../protocol/ledger/payments/business-days.ts";
import { isRejection, receiptCode } from "../../protocol/ledger/payments/receipt-codes.ts";
import { keyProfileOf } from "../chain/participant-directory.ts";
import { agentName } from "../iso20022/field-validation.ts";
import { orderTypeOf } from "../iso20022/message-table.ts";
import { keysOfOriginal } from "../iso20022/messages/camt056.ts";
import type { OriginalPayment } from "../iso20022/original-payment.ts";
import type { PaymentKeys } from "../iso20022/payment-keys.ts";
import { debtorAgentIn } from "../iso20022/private-fields.ts";
import { uuidFromBytes } from "../iso20022/uetr.ts";
import { forEachConcurrently } from "../submission/reconciliation.ts";
import { findByKey, type Lookup } from "./by-key.ts";
import { isTransfer, type KnownPayment, type SearchScope, type Side } from "./known-payment.ts";
import { awaitNewestBlock, heightsOfDay, SCAN_BUDGET, scanPayments, scanWaiting, withFields } from "./scan.ts";

/** What a document says about an earlier payment. */
export interface Quote extends OriginalPayment {
  /** Index of the institution that is said to have sent it. */
  readonly sender: number;
  /** Its settlement date, yyyymmdd. */
  readonly date?: number | undefined;
}

/** `several`: the references fit more than one payment. `forgotten` also stands for beyond a scan's budget. */
export type Original = NonNullable<Lookup> | "several";

/** No duplicate window is shorter. */
const minReuseMs = 3 * dayMs;

const REFERENCES = ["transactionId", "endToEndId", "instructionId"] as const;

function hasType({ version }: Quote, { record }: KnownPayment): boolean {
  const named = orderTypeOf(version)?.recordType;
  return named === undefined ? isTransfer(record) : named === (record.type ?? "customer-transfer");
}

const hasMessageId = ({ messageId }: Quote, { fields, deliveryId }: KnownPayment): boolean =>
  messageId !== undefined && (messageId === fields?.messageId || messageId === deliveryId);

/** References may be used again after the duplicate window. */
const isLater = ({ date }: Quote, { record }: KnownPayment): boolean =>
  date !== undefined && midnightOf(record.valueDate) - midnightOf(date) > minReuseMs;

/** A MsgId decides only if nothing else is quoted: sender and receiver know a payment under different ones. */
function matches(quote: Quote, payment: KnownPayment): boolean {
  if (payment.sender !== quote.sender || !hasType(quote, payment) || isLater(quote, payment)) return false;
  const quoted = REFERENCES.filter((name) => quote[name] !== undefined);
  if (quoted.length === 0) return hasMessageId(quote, payment);
  return quoted.every((name) => quote[name] === payment.fields?.[name]);
}

function hasAgent({ debtorAgent }: Quote, { fields }: KnownPayment): boolean {
  const named = fields && debtorAgentIn(fields);
  return debtorAgent !== undefined && named !== undefined && agentName(debtorAgent) === agentName(named);
}

/** `candidates`: newest first. */
function choose(quote: Quote, candidates: readonly KnownPayment[]): KnownPayment | "several" | undefined {
  const preferences = [
    ({ code }: KnownPayment) => !isRejection(code),
    (one: KnownPayment) => hasMessageId(quote, one),
    ({ record }: KnownPayment) => record.valueDate === quote.date,
    (one: KnownPayment) => hasAgent(quote, one),
  ];
  let best = candidates;
  for (const isPreferred of preferences) if (best.some(isPreferred)) best = best.filter(isPreferred);
  const [first] = best;
  const isAmbiguous = first && best.some(({ record }) => !bytesEqual(record.uetr, first.record.uetr));
  return isAmbiguous && !isRejection(first.code) ? "several" : first;
}

/** Without a type, references name the pacs.008 or, if none is known, the pacs.009. */
function keysOfQuote({ directory }: SearchScope, quote: Quote): readonly PaymentKeys[] {
  const bank = keyProfileOf(directory, quote.sender);
  const versions = orderTypeOf(quote.version) ? [quote.version] : ["pacs.008", "pacs.009"];
  return versions.flatMap((version) => {
    const { uetr, reference } = keysOfOriginal(bank, { ...quote, version });
    if (uetr === undefined) return [];
    return quote.uetr !== undefined || reference === undefined ? { uetr } : { reference };
  });
}

const isLive = (found: Lookup): found is KnownPayment => typeof found === "object" && !isRejection(found.code);

/** Finds a payment by one key, on the ledger or off it. */
export async function findOnAnyRoute(scope: SearchScope, side: Side, keys: PaymentKeys, sender?: number) {
  const onLedger = await findByKey(scope, side, keys, sender);
  if (isLive(onLedger) || keys.uetr === undefined || scope.books === undefined) return onLedger;
  const booked = await scope.books.search({ texts: [keys.uetr], side, limit: 100 });
  if (booked === undefined) return undefined;
  const own = booked.filter(
    (one) => uuidFromBytes(one.record.uetr) === keys.uetr && one.sender === (sender ?? one.sender),
  );
  return own.find(isLive) ?? (onLedger === "none" ? (own[0] ?? onLedger) : onLedger);
}

async function findByKeys(scope: SearchScope, side: Side, quote: Quote): Promise<Lookup> {
  let best: Lookup = "none";
  for (const keys of keysOfQuote(scope, quote)) {
    const keyed = await findOnAnyRoute(scope, side, keys, quote.sender);
    // A sender may give one second reference to another payment after the duplicate window.
    const found = typeof keyed === "object" && keys.reference ? await withFields(scope, keyed) : keyed;
    if (found === undefined) return undefined;
    if (typeof found === "object" && !(keys.reference && found.fields ? matches : hasType)(quote, found)) continue;
    if (typeof found === "object" && keys.reference && isLater(quote, found)) continue;
    if (isLive(found)) return found;
    if (typeof best === "string" && found !== "none") best = found;
  }
  return best;
}

const textsOf = (quote: Quote): readonly string[] => {
  const quoted = REFERENCES.flatMap((name) => quote[name] ?? []);
  return quoted.length > 0 ? quoted.slice(0, 1) : [quote.messageId ?? ""];
};

/** Returns each quote's payment among those in the blocks of a span, and off the ledger. One scan serves all. */
async function findByScan(scope: SearchScope, side: Side, quotes: readonly Quote[], span: readonly [number, number]) {
  const byText = Map.groupBy(quotes, (quote) => textsOf(quote)[0]);
  const isWanted = (payment: KnownPayment) =>
    [...REFERENCES.map((name) => payment.fields?.[name]), payment.fields?.messageId, payment.deliveryId].some((text) =>
      byText.get(text)?.some((quote) => matches(quote, payment)),
    );
  const senders = new Set(quotes.map(({ sender }) => sender));
  const sender = senders.size === 1 ? quotes[0]!.sender : undefined;
  const scanned = await scanPayments(scope, span, { side, sender, isWanted });
  if (scanned === undefined) return undefined;
  const isComplete = scanned.first <= span[0] && scanned.unreadUpTo === 0;
  const waiting = side === "sent" && !isComplete ? await scanWaiting(scope, isWanted) : [];
  const query = { texts: quotes.flatMap(textsOf), side, limit: SCAN_BUDGET.found };
  const booked = scope.books ? await scope.books.search(query) : [];
  if (waiting === undefined || booked === undefined) return undefined;
  const all = [...scanned.payments, ...waiting, ...booked];
  return quotes.map((quote): Original => {
    const chosen = choose(
      quote,
      all.filter((one) => matches(quote, one)),
    );
    return chosen ?? (isComplete ? "none" : "forgotten");
  });
}

/**
 * Returns the payment that each quote names, among those that the bank sent or received; undefined while a source that
 * may have one does not answer. A UETR or second reference is found at any age. Other references are sought on the
 * quoted date, and then among the newest payments.
 */
export async function findOriginals(scope: SearchScope, side: Side, quotes: readonly Quote[]) {
  const found = new Map<Quote, Original | undefined>();
  let hasFailed = false;
  await forEachConcurrently(quotes, async (quote) => {
    found.set(quote, hasFailed ? undefined : await findByKeys(scope, side, quote));
    hasFailed ||= found.get(quote) === undefined;
  });
  if (hasFailed) return undefined;
  const isOpen = (quote: Quote) =>
    quote.uetr === undefined && found.get(quote) !== "several" && !isLive(found.get(quote) as Lookup);
  const newest = quotes.some(isOpen) ? await awaitNewestBlock(scope) : 0;
  if (newest === undefined) return undefined;
  const dates = new Set(quotes.filter(isOpen).flatMap(({ date }) => date ?? []));
  for (const date of [...dates.values().take(MAX_SCANNED_DAYS), undefined]) {
    const open = quotes.filter((quote) => isOpen(quote) && quote.date === (date ?? quote.date));
    if (open.length === 0) continue;
    const scanned = await findByScan(scope, side, open, date === undefined ? [1, newest] : heightsOfDay(scope, date));
    if (scanned === undefined) return undefined;
    for (const [at, quote] of open.entries())
      if (typeof found.get(quote) === "string" || !["none", "forgotten"].includes(scanned[at] as string))
        found.set(quote, scanned[at]);
  }
  await forEachConcurrently(side === "sent" ? quotes : [], async (quote) => {
    found.set(quote, await behindCopy(scope, found.get(quote)!));
  });
  const originals = quotes.map((quote) => found.get(quote));
  return originals.every((one) => one !== undefined) ? originals : undefined;
}

/** A rejected record may be the copy of a payment that has settled or waits, and then stands for that. */
async function behindCopy(scope: SearchScope, found: Original): Promise<Original | undefined> {
  if (typeof found === "string" || !isRejection(found.code)) return found;
  const { uetr, reference } = found.record;
  for (const keys of [{ uetr: uuidFromBytes(uetr) }, ...(reference ? [{ reference: uuidFromBytes(reference) }] : [])]) {
    const other = await findOnAnyRoute(scope, "sent", keys);
    if (other === undefined || isLive(other)) return other;
  }
  const hasSettled = found.code === receiptCode("duplicate-payment") || found.fields?.reason?.code === "DU03";
  return hasSettled ? "forgotten" : found;
}

/** Returns whether a bank other than the quoted one has paid under this UETR; undefined if that is not known. */
export async function isFromOtherBank(scope: SearchScope, quote: Quote): Promise<boolean | undefined> {
  for (const keys of quote.uetr === undefined ? [] : keysOfQuote(scope, quote)) {
    const found = await findOnAnyRoute(scope, "received", keys);
    if (found === undefined) return undefined;
    if (typeof found === "object" && found.code === 0 && found.sender !== quote.sender) return true;
  }
  return false;
}

/** Quoted dates of one document that get a scan of their own. */
const MAX_SCANNED_DAYS = 4;

/** Identifies a payment among all that one bank has sent or received. */
export const nameOfPayment = ({ sender, record }: KnownPayment): string =>
  `${sender}/${record.valueDate}/${toHex(record.uetr)}`;
