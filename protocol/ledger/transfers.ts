/**
 * Executes payments: applies the rules in order, on words read in place. This is the hot path and allocates nothing for
 * a payment.
 */
import { type PaymentMessage, recordLength } from "../codec/payment-message.ts";
import { type AccountColumns, type AccountFields, type Accounts, maxBalance } from "./accounts.ts";
import { dayMs, type OpenDates } from "./duplicate-window.ts";
import { createMemoryKeys } from "./in-memory-executed-keys.ts";
import { openPaymentColumns } from "./payment-keys.ts";
import { receiptCode } from "./receipt-codes.ts";
import type { ExecutedKeys } from "./types.ts";

const settled = receiptCode("settled");
const unknownDebtor = receiptCode("unknown-debtor");
const unknownCreditor = receiptCode("unknown-creditor");
const notTheOwner = receiptCode("not-the-owner");
const wrongCurrency = receiptCode("wrong-currency");
const zeroAmount = receiptCode("zero-amount");
const amountTooLarge = receiptCode("amount-too-large");
const paymentLimit = receiptCode("payment-limit");
const dayLimit = receiptCode("day-limit");
const insufficientFunds = receiptCode("insufficient-funds");
const duplicatePayment = receiptCode("duplicate-payment");
const suspended = receiptCode("suspended");
const repeatedInMessage = receiptCode("repeated-in-message");
const forgottenDate = receiptCode("forgotten-date");
const futureDate = receiptCode("future-date");
const expired = receiptCode("expired");
const atomicAbort = receiptCode("atomic-abort");

/** Number of 32-bit words in a record: debtor, creditor, amount low and high, currency with purpose above it. */
const words = recordLength / 4;
export const debtorWord = 4;
export const creditorWord = 5;
const amountLowWord = 6;
const amountHighWord = 7;
const currencyWord = 8;
const dateWord = 9;

/** Returns the amount, in minor units, of the payment whose record begins at word `at`. */
export const amountAt = (record: Uint32Array, at: number): number =>
  (record[at + amountHighWord] as number) * 0x1_0000_0000 + (record[at + amountLowWord] as number);
/** Returns the ISO 4217 number of the payment's currency. */
export const currencyAt = (record: Uint32Array, at: number): number => (record[at + currencyWord] as number) & 0xffff;

/** Returns the day of a block's time, in whole days since the Unix epoch. Daily limits apply to this day. */
export const dayOf = (time: number) => Math.floor(time / dayMs);

export interface TransferContext {
  readonly accounts: Accounts;
  readonly keys: ExecutedKeys;
  /** 1 for each suspended institution, by index. */
  readonly suspended: Uint8Array;
  readonly day: number;
  readonly dates: OpenDates;
  readonly height: number;
  /** Marks institutions credited by the message: set to 1 by index. */
  readonly credited: Uint8Array;
}

/** Returns the message's records as words in place, or copied once if they are not aligned. */
export function recordWords({ records }: PaymentMessage): Uint32Array {
  // `slice()` would not do: a Buffer's shares its memory and stays unaligned.
  const aligned = records.byteOffset % 4 === 0 ? records : new Uint8Array(records);
  return new Uint32Array(aligned.buffer, aligned.byteOffset, aligned.byteLength / 4);
}

/** The values that `validatePayment` reads, extracted from the context once for each message. */
export interface ValidationInputs {
  readonly count: number;
  readonly columns: AccountColumns;
  readonly suspended: Uint8Array;
  readonly day: number;
  readonly dates: OpenDates;
}

export const toValidationInputs = ({
  accounts,
  suspended: stopped,
  day,
  dates,
}: TransferContext): ValidationInputs => ({
  count: accounts.count,
  columns: accounts.columns,
  suspended: stopped,
  day,
  dates,
});

/**
 * Returns the result that the payment whose record begins at word `at` would have on the accounts as they are. It does
 * not check for duplicates.
 */
export function validatePayment(
  { count, columns, suspended: stopped, day, dates }: ValidationInputs,
  institution: number,
  record: Uint32Array,
  at: number,
): number {
  const date = record[at + dateWord] as number;
  // Any other reason would tell the bank that the payment is unpaid, which is not known for such a date.
  if (date < dates.first) return forgottenDate;
  if (stopped[institution] === 1) return suspended;
  if (date > dates.last) return futureDate;
  const debtor = record[at + debtorWord] as number;
  const creditor = record[at + creditorWord] as number;
  if (debtor >= count) return unknownDebtor;
  if (creditor >= count) return unknownCreditor;
  if (columns.institution[debtor] !== institution) return notTheOwner;
  if (stopped[columns.institution[creditor] as number] === 1) return suspended;
  const currency = currencyAt(record, at);
  if (columns.currency[debtor] !== currency || columns.currency[creditor] !== currency) return wrongCurrency;
  if ((record[at + amountHighWord] as number) > 0x1f_ffff) return amountTooLarge;
  const amount = amountAt(record, at);
  if (amount === 0) return zeroAmount;
  if (amount > (columns.perPaymentLimit[debtor] as number)) return paymentLimit;
  const spent = columns.day[debtor] === day ? (columns.dayTotal[debtor] as number) : 0;
  if (spent + amount > (columns.perDayLimit[debtor] as number)) return dayLimit;
  if (spent + amount > maxBalance) return amountTooLarge;
  // Two banks behind one account need no funds to pay each other.
  if (debtor === creditor) return settled;
  if ((columns.balance[debtor] as number) - amount < -(columns.debitCap[debtor] as number)) return insufficientFunds;
  if ((columns.balance[creditor] as number) + amount > maxBalance) return amountTooLarge;
  return settled;
}

export function applyTransfer(
  { columns, day }: ValidationInputs,
  context: TransferContext,
  record: Uint32Array,
  at: number,
): void {
  const debtor = record[at + debtorWord] as number;
  const creditor = record[at + creditorWord] as number;
  const amount = amountAt(record, at);
  const { balance, dayTotal } = columns;
  if (debtor !== creditor) {
    balance[debtor] = (balance[debtor] as number) - amount;
    balance[creditor] = (balance[creditor] as number) + amount;
  }
  if (columns.day[debtor] !== day) {
    columns.day[debtor] = day;
    dayTotal[debtor] = 0;
    columns.dayDelegated[debtor] = 0;
  }
  dayTotal[debtor] = (dayTotal[debtor] as number) + amount;
  context.accounts.touch(debtor);
  context.accounts.touch(creditor);
  context.credited[columns.institution[creditor] as number] = 1;
}

/**
 * Writes the codes of a message that has expired. Payments that have settled are duplicates and not late. Without any,
 * all codes are `expired`, which is never reported: any member can replay a message whose keys are forgotten.
 */
export function rejectExpired({ keys, dates }: TransferContext, message: PaymentMessage, codes: Uint8Array): void {
  const payments = openPaymentColumns(keys, message);
  const record = recordWords(message);
  for (let i = 0; i < codes.length; i++) {
    if (payments.isUsed(i)) codes[i] = duplicatePayment;
    else codes[i] = (record[i * words + dateWord] as number) < dates.first ? forgottenDate : expired;
  }
  if (!codes.includes(duplicatePayment)) codes.fill(expired);
}

/**
 * Executes the payments one by one, independently, and writes a code for each. `position`: position of the first
 * payment in its block.
 */
export function transferEach(
  context: TransferContext,
  message: PaymentMessage,
  record: Uint32Array,
  position: number,
  codes: Uint8Array,
): void {
  const { height } = context;
  const { institution, count } = message.header;
  const rules = toValidationInputs(context);
  const payments = openPaymentColumns(context.keys, message);
  for (let i = 0; i < count; i++) {
    const code = payments.isUsed(i) ? duplicatePayment : validatePayment(rules, institution, record, i * words);
    codes[i] = code;
    if (code !== settled) continue;
    payments.use(i, height, position + i);
    applyTransfer(rules, context, record, i * words);
  }
}

/**
 * Executes all payments or none: after a failure it reverts the accounts, with no key consumed. Each payment that fails
 * gets its own reason, so that one which settled earlier is never reported as aborted.
 */
export function transferAll(
  context: TransferContext,
  message: PaymentMessage,
  record: Uint32Array,
  position: number,
  codes: Uint8Array,
): void {
  const { accounts, height } = context;
  const { institution, count } = message.header;
  const rules = toValidationInputs(context);
  const payments = openPaymentColumns(context.keys, message);
  const before = snapshotOf(accounts, record, count);
  const credited = context.credited.slice();
  const seen = openPaymentColumns(createMemoryKeys(), message);
  for (let i = 0; i < count; i++) {
    if (payments.isUsed(i)) codes[i] = duplicatePayment;
    else codes[i] = seen.isUsed(i) ? repeatedInMessage : validatePayment(rules, institution, record, i * words);
    if (codes[i] !== settled) continue;
    seen.use(i, height, i);
    applyTransfer(rules, context, record, i * words);
  }
  if (codes.every((code) => code === settled)) {
    for (let i = 0; i < count; i++) payments.use(i, height, position + i);
    return;
  }
  for (let i = 0; i < count; i++) if (codes[i] === settled) codes[i] = atomicAbort;
  for (const [index, { balance, day, dayTotal, dayDelegated }] of before) {
    accounts.columns.balance[index] = balance;
    accounts.columns.day[index] = day;
    accounts.columns.dayTotal[index] = dayTotal;
    accounts.columns.dayDelegated[index] = dayDelegated;
  }
  context.credited.set(credited);
}

function snapshotOf(
  accounts: Accounts,
  record: Uint32Array,
  count: number,
): readonly (readonly [number, AccountFields])[] {
  const touched = new Set<number>();
  for (let i = 0; i < count; i++)
    for (const word of [debtorWord, creditorWord]) touched.add(record[i * words + word] as number);
  return [...touched]
    .filter((index) => index < accounts.count)
    .map((index) => [index, accounts.fields(index)] as const);
}
