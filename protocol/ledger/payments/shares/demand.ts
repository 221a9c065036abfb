/** The most that a message can use of its bank's share, known before any of its records is executed. */
import { type PaymentMessage, wordsPerRecord } from "../../../codec/payment-message.ts";
import { keptDateOf } from "../id-lifetime.ts";
import {
  amountAt,
  debtorAt,
  isDecisionAt,
  isLiquidityOrderAt,
  isOwnTransferAt,
  isRefusedAt,
  isReorderAt,
  possibleLane,
  type ValidationInputs,
} from "../rules.ts";
import { recordWords } from "../transfers.ts";

/** Its UETR and its second reference. */
export const idsOfPayment = 2;
/** Also its resolution, and the id of the message that decides it. */
export const idsOfPending = idsOfPayment + 2;

/** The records of one message, or the one of a bundle's entry. */
export interface Records {
  readonly sender: number;
  readonly words: Uint32Array;
  /** The first record's first word. */
  readonly at: number;
  readonly count: number;
  readonly atomic: boolean;
  readonly delegated: boolean;
  /** Result of `keptDateOf`. */
  readonly keptDate: number;
}

export function recordsOf(rules: ValidationInputs, message: PaymentMessage): Records {
  const { institution: sender, count, atomic } = message.header;
  const words = recordWords(message);
  return { sender, words, at: 0, count, atomic, delegated: false, keptDate: keptDateOf(rules, words) };
}

export function recordsOfEntry(sender: number, words: Uint32Array, at: number, keptDate: number): Records {
  return { sender, words, at, count: 1, atomic: false, delegated: true, keptDate };
}

/**
 * Such a message is taken even if its bank's share is used up, because each payment ends only once. A payment can be
 * reordered without end, so a message that does that is metered like any other.
 */
export function hasOnlyDecisions({ words, at: first, count }: Records): boolean {
  for (let at = first; at < first + count * wordsPerRecord; at += wordsPerRecord)
    if (!isDecisionAt(words, at) || isReorderAt(words, at)) return false;
  return true;
}

/** Returns whether all records are liquidity transfers that take nothing from their sender. A refused one names no account. */
export function hasOnlyFundings({ columns }: ValidationInputs, { sender, words, at: first, count }: Records): boolean {
  for (let at = first; at < first + count * wordsPerRecord; at += wordsPerRecord)
    if (!isOwnTransferAt(words, at) || columns.institution[debtorAt(words, at)] === sender) return false;
  return true;
}

/** Assumes that no record is rejected, and that none brings funds for a later one. */
export function worstDemand(rules: ValidationInputs, { words, at: first, count, atomic }: Records) {
  const demand = { ids: 1, holds: 0, waiting: 0 };
  const debits = new Map<number, number>();
  for (let i = 0; i < count; i++) {
    const at = first + i * wordsPerRecord;
    const debtor = debtorAt(words, at);
    // A decision counts too, because it may release a payment of its amount.
    const debited = (debits.get(debtor) ?? 0) + amountAt(words, at);
    debits.set(debtor, debited);
    if (isDecisionAt(words, at) || isRefusedAt(words, at) || isLiquidityOrderAt(words, at)) continue;
    const lane = atomic ? undefined : possibleLane(rules, words, at, debited);
    if (lane) demand[lane] += 1;
    demand.ids += lane ? idsOfPending : idsOfPayment;
  }
  return demand;
}
