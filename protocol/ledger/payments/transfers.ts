/**
 * Executes the records of a message, on words read in place. This is the hot path and allocates nothing for a payment
 * that settles at once.
 */
import { type PaymentMessage, wordsPerRecord } from "../../codec/payment-message.ts";
import { recordFlag, termsOffset } from "../../codec/record-types.ts";
import type { Accounts } from "../state/accounts/accounts.ts";
import { isPending, isReceived, receiptCode } from "../state/receipt-codes.ts";
import { usesOnlyNumber } from "../state/remembered-ids/follow-up-numbers.ts";
import { createMemoryIds } from "../state/remembered-ids/in-memory.ts";
import { openPaymentColumns, type PaymentColumns } from "../state/remembered-ids/payment-ids.ts";
import { applyLiquidityOrder } from "./liquidity-orders.ts";
import { admitPending, applyDecision, type BlockContext } from "./pending/execution.ts";
import {
  amountAt,
  countToday,
  creditorAt,
  debtorAt,
  decodeAt,
  isCustomerTransferAt,
  isDecisionAt,
  isLiquidityOrderAt,
  isOwnTransferAt,
  isReorderAt,
  moveMoney,
  purposeAt,
  validatePayment,
} from "./rules.ts";

const settled = receiptCode("settled");
const duplicatePayment = receiptCode("duplicate-payment");
const duplicatePending = receiptCode("duplicate-pending");
const repeatedInMessage = receiptCode("repeated-in-message");
const atomicAbort = receiptCode("atomic-abort");
const notAllowed = receiptCode("not-allowed");

export interface TransferContext extends BlockContext {
  readonly messageHash: Uint8Array;
  /** Marks institutions that the message credits or gives a notice: set to 1 by index. */
  readonly credited: Uint8Array;
}

/** Returns the message's records as words in place, or copied once if they are not aligned. */
export function recordWords({ records }: Pick<PaymentMessage, "records">): Uint32Array {
  // `slice()` would not do: a Buffer's shares its memory and stays unaligned.
  const aligned = records.byteOffset % 4 === 0 ? records : new Uint8Array(records);
  return new Uint32Array(aligned.buffer, aligned.byteOffset, aligned.byteLength / 4);
}

/** Returns the code of a duplicate if a settled or pending payment has an id of payment `i`; otherwise 0. */
export function findDuplicate(
  { rules: { table } }: BlockContext,
  payments: PaymentColumns,
  sender: number,
  i: number,
): number {
  // A refusal may stand for a whole file, so its ids say nothing.
  if (payments.view.getUint8(i * payments.stride + termsOffset.flags) & recordFlag.refused) return 0;
  if (payments.isUsed(i)) return duplicatePayment;
  const entry = table.index.byRecord(sender, payments.view, i * payments.stride);
  if (!entry) return 0;
  // One that settled earlier in this block gets its remembered ids at the block's end.
  return table.has(entry) ? duplicatePending : duplicatePayment;
}

/** Applies a record whose code is `settled` or `delivered`. */
export function applyTransfer(
  { rules, accounts, credited }: TransferContext,
  record: Uint32Array,
  at: number,
  code: number,
): void {
  const debtor = debtorAt(record, at);
  const creditor = creditorAt(record, at);
  credited[rules.columns.institution[creditor] as number] = 1;
  if (code !== settled) return;
  const amount = amountAt(record, at);
  moveMoney(rules.columns, debtor, creditor, amount, purposeAt(record, at));
  countToday(rules, debtor, isOwnTransferAt(record, at) ? 0 : amount);
  accounts.touch(debtor);
  accounts.touch(creditor);
}

/** Only customer transfers can also be netted, so other messages need no fence (`isFenced`). */
export function hasCustomerTransfer(message: PaymentMessage): boolean {
  const record = recordWords(message);
  for (let at = 0; at < record.length; at += wordsPerRecord) if (isCustomerTransferAt(record, at)) return true;
  return false;
}

/** A reorder must be alone in its message, so that each one costs its bank a remembered id. */
function decide(context: BlockContext, { header }: PaymentMessage, record: Uint32Array, at: number): number {
  if (header.count > 1 && isReorderAt(record, at)) return notAllowed;
  return applyDecision(context, header.institution, decodeAt(record, at));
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
  const { height, rules } = context;
  const { institution, count, messageIdHash, expiry, zone } = message.header;
  // Among payments an order is not allowed: their room in the queue was judged by the reservations before it.
  if (count === 1 && isLiquidityOrderAt(record, 0)) {
    codes[0] = applyLiquidityOrder(context, institution, decodeAt(record, 0));
    return;
  }
  const payments = openPaymentColumns(context.ids, message);
  for (let i = 0; i < count; i++) {
    const at = i * wordsPerRecord;
    const code = isDecisionAt(record, at)
      ? decide(context, message, record, at)
      : findDuplicate(context, payments, institution, i) || validatePayment(rules, institution, record, at, false);
    codes[i] = code;
    if (isReceived(code)) {
      payments.use(i, height, position + i, code);
      applyTransfer(context, record, at, code);
    } else if (isPending(code))
      codes[i] = admitPending(context, decodeAt(record, at), code, {
        sender: institution,
        messageIdHash,
        expiry,
        zone,
        delegated: false,
        message: context.messageHash,
        index: i,
        position: position + i,
      });
    if (usesOnlyNumber(payments.view, i * payments.stride, codes[i]!)) payments.useNumber(i, height, position + i);
  }
}

/**
 * Executes all payments or none: after a failure it reverts the accounts, and uses up only numbers. Each payment that fails
 * gets its own reason, so that one which settled earlier is never reported as aborted.
 */
export function transferAll(
  context: TransferContext,
  message: PaymentMessage,
  record: Uint32Array,
  position: number,
  codes: Uint8Array,
): void {
  const { accounts, height, rules } = context;
  const { institution, count } = message.header;
  const payments = openPaymentColumns(context.ids, message);
  const before = snapshotOf(accounts, record, count);
  const credited = context.credited.slice();
  const seen = openPaymentColumns(createMemoryIds(), message);
  for (let i = 0; i < count; i++) {
    const code =
      findDuplicate(context, payments, institution, i) ||
      (seen.isUsed(i) ? repeatedInMessage : validatePayment(rules, institution, record, i * wordsPerRecord, true));
    codes[i] = code;
    if (!isReceived(code)) continue;
    seen.use(i, height, i, code);
    applyTransfer(context, record, i * wordsPerRecord, code);
  }
  if (codes.every(isReceived)) {
    for (let i = 0; i < count; i++) payments.use(i, height, position + i, codes[i] as number);
    return;
  }
  for (let i = 0; i < count; i++) {
    if (isReceived(codes[i] as number)) codes[i] = atomicAbort;
    if (usesOnlyNumber(payments.view, i * payments.stride, codes[i]!)) payments.useNumber(i, height, position + i);
  }
  for (const [index, values] of before)
    for (const [i, column] of revertedColumns.entries()) accounts.columns[column][index] = values[i]!;
  context.credited.set(credited);
}

/** All that a payment which settles at once changes of an account. */
const revertedColumns = ["balance", "day", "dayTotal", "dayDelegated", "urgentLeft", "instantLeft"] as const;

/** Returns the values of `revertedColumns` for each account of the records. */
function snapshotOf(accounts: Accounts, record: Uint32Array, count: number) {
  const touched = new Set<number>();
  for (let i = 0; i < count; i++)
    touched.add(debtorAt(record, i * wordsPerRecord)).add(creditorAt(record, i * wordsPerRecord));
  return [...touched]
    .filter((index) => index < accounts.count)
    .map((index) => [index, revertedColumns.map((column) => accounts.columns[column][index]!)] as const);
}
