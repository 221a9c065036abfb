/** A possible result of a payment: one byte, its name, and the ISO reason code that a gateway answers with. */
export interface Receipt {
  readonly code: number;
  readonly name: string;
  /** ISO 20022 external status reason code; "" unless it is a rejection. */
  readonly reason: string;
  readonly help: string;
}

export const receiptTable = [
  { code: 0, name: "settled", reason: "", help: "The money has moved." },
  { code: 1, name: "unknown-debtor", reason: "AC02", help: "The debtor's settlement account does not exist." },
  { code: 2, name: "unknown-creditor", reason: "AC03", help: "The creditor's settlement account does not exist." },
  { code: 3, name: "not-the-owner", reason: "DS0H", help: "The debtor's account belongs to another institution." },
  { code: 4, name: "wrong-currency", reason: "AM03", help: "The accounts are not both in the payment's currency." },
  { code: 5, name: "zero-amount", reason: "AM01", help: "The amount is zero." },
  { code: 6, name: "amount-too-large", reason: "AM02", help: "The amount is above what the ledger can hold." },
  { code: 7, name: "payment-limit", reason: "AM14", help: "The amount is above the account's limit for one payment." },
  { code: 8, name: "day-limit", reason: "AM21", help: "The day's limit of the account would be passed." },
  { code: 9, name: "insufficient-funds", reason: "AM04", help: "The balance would fall below the debit cap." },
  {
    code: 10,
    name: "duplicate-payment",
    reason: "DU03",
    help: "A payment of this institution with this UETR or reference has settled.",
  },
  { code: 11, name: "expired", reason: "TM01", help: "The message's expiry has passed, or lies beyond the window." },
  { code: 12, name: "suspended", reason: "AG10", help: "The institution, or the creditor's, is suspended." },
  { code: 13, name: "bad-signature", reason: "DS17", help: "The message is not signed by its institution." },
  { code: 14, name: "unknown-institution", reason: "DNOR", help: "No such institution on this chain." },
  { code: 15, name: "atomic-abort", reason: "ED05", help: "Another payment of the same all-or-none message failed." },
  {
    code: 16,
    name: "repeated-in-message",
    reason: "AM05",
    help: "The all-or-none message has this UETR or reference twice.",
  },
  {
    code: 17,
    name: "repeated-message",
    reason: "DU01",
    help: "A message of this institution with this id was executed: its outcome stands.",
  },
  {
    code: 18,
    name: "delegate-limit",
    reason: "",
    help: "The amount is above what the institution lets its delegate sign: the institution's own key can.",
  },
  {
    code: 19,
    name: "forgotten-date",
    reason: "DT01",
    help: "The date is before the duplicate window. Whether the payment settled earlier is no longer known.",
  },
  { code: 20, name: "future-date", reason: "DT04", help: "The date or time is further ahead than it may wait." },
  { code: 21, name: "held", reason: "", help: "The money is reserved until the creditor's bank decides." },
  { code: 22, name: "queued", reason: "", help: "The payment waits in its account's queue." },
  { code: 23, name: "scheduled", reason: "", help: "The payment waits for its date or time." },
  { code: 24, name: "delivered", reason: "", help: "The notice is available to its receiver. No money has moved." },
  { code: 25, name: "applied", reason: "", help: "The decision or order has taken effect." },
  { code: 26, name: "timed-out", reason: "AB05", help: "The creditor's bank did not decide before the deadline." },
  { code: 27, name: "refused-by-creditor", reason: "MS03", help: "The creditor's bank rejected the payment." },
  { code: 28, name: "cancelled", reason: "DS02", help: "The debtor's bank cancelled the payment while it waited." },
  { code: 29, name: "day-closed", reason: "AM04", help: "The payment was still queued at its day's cut-off or close." },
  { code: 30, name: "reject-time", reason: "TM01", help: "The payment had not settled by its reject time." },
  { code: 31, name: "beyond-horizon", reason: "", help: "A date is too far ahead for the ledger to judge it yet." },
  { code: 32, name: "not-pending", reason: "AG09", help: "No such payment is pending: it may have ended already." },
  {
    code: 33,
    name: "duplicate-pending",
    reason: "DUPL",
    help: "A payment of this institution with this UETR or reference is pending, and may still settle.",
  },
  {
    code: 34,
    name: "not-allowed",
    reason: "AG01",
    help: "The record's type or flags do not fit its accounts, its message or the pending payment.",
  },
  {
    code: 35,
    name: "key-revoked",
    reason: "DS0D",
    help: "The sender's key was revoked while the payment waited.",
  },
  {
    code: 36,
    name: "chain-restored",
    reason: "AB04",
    help: "The payment was pending in the checkpoint from which the chain was restored.",
  },
  { code: 37, name: "under-review", reason: "", help: "The payment waits until the debtor's bank releases it." },
  { code: 38, name: "review-rejected", reason: "MS03", help: "The debtor's bank rejected the payment after a review." },
  { code: 39, name: "review-expired", reason: "MS03", help: "The debtor's bank did not release the payment in time." },
  { code: 40, name: "fenced", reason: "", help: "The bank's current netting writer has not checked the payment." },
  { code: 41, name: "share-full", reason: "", help: "The bank has used up its share of the ledger for now." },
  { code: 42, name: "refused", reason: "NARR", help: "The sender's gateway refused the payment." },
  { code: 43, name: "number-taken", reason: "", help: "Another follow-up of the same payment has used this number." },
  {
    code: 44,
    name: "not-home",
    reason: "",
    help: "The bank pays in another shard or is moving, or its shard waits for the hub.",
  },
  { code: 45, name: "bank-moved", reason: "AB04", help: "The payment still waited when its bank left the shard." },
  { code: 46, name: "packet-taken", reason: "", help: "The link has read the packet." },
  {
    code: 47,
    name: "packet-stale",
    reason: "",
    help: "The packet brings nothing new, or its block had no room for it.",
  },
  { code: 48, name: "packet-refused", reason: "", help: "The packet is forged, misaddressed or no longer trusted." },
  {
    code: 49,
    name: "funds-reserved",
    reason: "AM04",
    help: "The funds that would cover it are reserved for urgent or instant payments.",
  },
  {
    code: 50,
    name: "superseded",
    reason: "AG01",
    help: "A newer liquidity order has changed one of the same settings.",
  },
  { code: 51, name: "late", reason: "DT05", help: "The payment's business day has closed, or its cut-off has passed." },
  { code: 52, name: "no-business-day", reason: "DT03", help: "The payment's date is no business day of its currency." },
  { code: 53, name: "awaits-funder", reason: "", help: "The funding or defunding waits for its funder's decision." },
  { code: 54, name: "refused-by-funder", reason: "MS03", help: "The funder refused the request." },
  { code: 55, name: "request-expired", reason: "AB05", help: "The funder did not decide on the request in time." },
  {
    code: 56,
    name: "funder-limit",
    reason: "AM21",
    help: "The funder confirmed the request, but it is above the funder's limit.",
  },
  {
    code: 57,
    name: "too-many-requests",
    reason: "AM18",
    help: "The bank has as many open funding requests as it may.",
  },
  { code: 58, name: "not-covered", reason: "", help: "Funds are short, and the sender has asked not to be rejected." },
] as const satisfies readonly Receipt[];

export type ReceiptName = (typeof receiptTable)[number]["name"];

const codes = new Map<string, number>(receiptTable.map((row) => [row.name, row.code]));

export function receiptCode(name: ReceiptName): number {
  return codes.get(name) ?? 0;
}

const held = receiptCode("held");
const scheduled = receiptCode("scheduled");
const delivered = receiptCode("delivered");
const applied = receiptCode("applied");
const underReview = receiptCode("under-review");
const awaitsFunder = receiptCode("awaits-funder");
const delegateLimit = receiptCode("delegate-limit");
const fenced = receiptCode("fenced");
const beyondHorizon = receiptCode("beyond-horizon");
const shareFull = receiptCode("share-full");
const numberTaken = receiptCode("number-taken");
const notCovered = receiptCode("not-covered");
const notHome = receiptCode("not-home");
const packetTaken = receiptCode("packet-taken");
const packetRefused = receiptCode("packet-refused");

/** Returns whether the code is that of a link's packet, which is no payment. */
export const isOfPacket = (code: number): boolean => code >= packetTaken && code <= packetRefused;

/** Returns whether the payment waits in the ledger. A resolution in this block or a later one ends it. */
export const isPending = (code: number): boolean =>
  (code >= held && code <= scheduled) || code === underReview || code === awaitsFunder;

/**
 * Returns whether the ledger cannot take the message now. All its records have the code, and it leaves nothing behind.
 * This is no rejection: the same message, or another copy, may still settle.
 */
export const isRetry = (code: number): boolean =>
  code === shareFull ||
  code === fenced ||
  code === delegateLimit ||
  code === beyondHorizon ||
  code === numberTaken ||
  code === notCovered ||
  code === notHome;

/** Returns whether the record was turned down. That is final if the code `consumesMessageId`. */
export const isRejection = (code: number): boolean =>
  code !== 0 && (code < held || code > applied) && !isPending(code) && !isRetry(code) && !isOfPacket(code);

/** Returns whether the creditor's bank receives the record, as money or as a notice. This uses up the record's ids. */
export const isReceived = (code: number): boolean => code === 0 || code === delivered;

/** Codes that any member can cause, by forging or replaying a message. */
const forgeableCodes: ReadonlySet<number> = new Set([
  receiptCode("bad-signature"),
  receiptCode("unknown-institution"),
  receiptCode("expired"),
  receiptCode("repeated-message"),
]);

/** Returns whether the code decides nothing. Its message adds no remembered id, and has no outcome for its bank. */
export const consumesNoId = (code: number): boolean =>
  code !== 0 && (forgeableCodes.has(code) || isRetry(code) || isOfPacket(code));

/**
 * Returns whether the record was judged. Its message then uses up its id, even if every record is rejected, so that no
 * copy can settle after a rejection.
 */
export const consumesMessageId = (code: number): boolean => !consumesNoId(code);

/** Stands for a receipt that its reader does not know. No block has it. */
export const noReceipt = 255;

export function receiptOf(code: number): Receipt | undefined {
  return receiptTable[code];
}
