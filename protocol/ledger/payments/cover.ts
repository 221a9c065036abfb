/**
 * The flag `ifCovered`: a message with it is passed over as a whole where funds are short, instead of being rejected.
 * One chain cannot see the money that is on its way from another, so the sender decides whether to wait.
 */
import { wordsPerRecord } from "../../codec/payment-message.ts";
import { receiptCode } from "../state/receipt-codes.ts";
import { findPayment } from "../state/remembered-ids/payment-ids.ts";
import type { RememberedIds } from "../state/remembered-ids/store.ts";
import { availableFor, reservesOf } from "./reservations.ts";
import {
  amountAt,
  debtorAt,
  decodeAt,
  isIfCoveredAt,
  isShortOfFunds,
  type ValidationInputs,
  validatePayment,
} from "./rules.ts";
import type { Records } from "./shares/demand.ts";

/** Returns whether the message has the flag, and a payment of it would be rejected for lack of its sender's funds. */
export function lacksCover(rules: ValidationInputs, ids: RememberedIds, records: Records): boolean {
  const { sender, words, at: first, count, atomic } = records;
  if (!isIfCoveredAt(words, first) || isSurelyCovered(rules, records)) return false;
  /** By account, what the earlier payments of the message take. */
  const debited = new Map<number, number>();
  for (let at = first; at < first + count * wordsPerRecord; at += wordsPerRecord) {
    const debtor = debtorAt(words, at);
    if (debtor >= rules.count || rules.columns.institution[debtor] !== sender) continue;
    const before = debited.get(debtor) ?? 0;
    const code = validatePayment(rules, sender, words, at, atomic, before);
    // The ids of a whole file would take too long to look up before it is admitted.
    if (isShortOfFunds(code)) return count > 1 || !isDuplicate(rules, ids, records);
    if (takesFunds(code)) debited.set(debtor, before + amountAt(words, at));
  }
  return false;
}

const [settled, held] = [receiptCode("settled"), receiptCode("held")];
const takesFunds = (code: number): boolean => code === settled || code === held;

/** The usual message debits one account, which covers all of it. That takes only a sum to see. */
function isSurelyCovered({ count: accounts, columns }: ValidationInputs, { words, at: first, count }: Records) {
  const debtor = debtorAt(words, first);
  let sum = 0;
  for (let at = first; at < first + count * wordsPerRecord; at += wordsPerRecord) {
    if (debtorAt(words, at) !== debtor) return false;
    sum += amountAt(words, at);
  }
  return debtor < accounts && sum <= availableFor(reservesOf(columns, debtor), "other");
}

function isDuplicate({ table }: ValidationInputs, ids: RememberedIds, { sender, words, at }: Records): boolean {
  const view = new DataView(words.buffer, words.byteOffset, words.byteLength);
  return Boolean(findPayment(ids, sender, decodeAt(words, at)) ?? table.index.byRecord(sender, view, 4 * at));
}
