/** A possible result of a payment: one byte, its name, and the ISO reason code that a gateway answers with. */
export interface Receipt {
  readonly code: number;
  readonly name: string;
  /** ISO 20022 external status reason code; "" for a settled payment. */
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
  { code: 11, name: "expired", reason: "AB03", help: "The message's expiry has passed, or lies beyond the window." },
  { code: 12, name: "suspended", reason: "AG10", help: "The institution, or the creditor's, is suspended." },
  { code: 13, name: "bad-signature", reason: "DS17", help: "The message is not signed by its institution." },
  { code: 14, name: "unknown-institution", reason: "RC01", help: "No such institution on this chain." },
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
    reason: "DS0G",
    help: "The amount is above what the institution lets its delegate sign: the institution's own key can.",
  },
  {
    code: 19,
    name: "forgotten-date",
    reason: "DT01",
    help: "The date is before the duplicate window. Whether the payment settled earlier is no longer known.",
  },
  { code: 20, name: "future-date", reason: "DT04", help: "The settlement date has not begun in any time zone." },
] as const satisfies readonly Receipt[];

export type ReceiptName = (typeof receiptTable)[number]["name"];

const codes = new Map<string, number>(receiptTable.map((row) => [row.name, row.code]));

export function receiptCode(name: ReceiptName): number {
  return codes.get(name) ?? 0;
}

/** Codes of messages refused before their payments are validated. Such a message may be submitted again. */
const nonConsumingCodes: ReadonlySet<number> = new Set([
  receiptCode("bad-signature"),
  receiptCode("unknown-institution"),
  receiptCode("expired"),
  receiptCode("repeated-message"),
]);

/** Returns whether a message whose payments all have such a code adds nothing to the executed keys. */
export const consumesNoKey = (code: number): boolean => code !== 0 && nonConsumingCodes.has(code);

export function receiptOf(code: number): Receipt | undefined {
  return receiptTable[code];
}
