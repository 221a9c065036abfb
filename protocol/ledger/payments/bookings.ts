/** Turns verified block ranges into double-entry bookings, which add up to the ledger's balances. */

import {
  creditBundle,
  entryHashesOf,
  messageHash,
  type PaymentRecord,
  readRecord,
  strideOf,
} from "../../codec/payment-message.ts";
import type { Origin } from "../../codec/pending-payment.ts";
import { isEvidence } from "../../consensus/governance/transaction-header.ts";
import { type Genesis, genesisSchema, parseCanonicalJson } from "../genesis.ts";
import { type Action, parseTransaction } from "../governance/transaction.ts";
import { type Refused, refuse } from "../membership/validator-set-handover.ts";
import type { BlockRange, RangeBlock } from "../proofs/block-range-codec.ts";
import type { ReceiptBlock } from "../proofs/receipt-tree.ts";

/** `institution`: BIC. `currency`: ISO 4217 alphabetic code. `name`: absent for the main account. */
export type BookAccount = Readonly<Pick<Genesis["accounts"][number], "institution" | "currency" | "name" | "iban">>;

/** A reader's position, with the chain's accounts by index. */
export interface Books {
  readonly chainId: string;
  readonly height: number;
  readonly accounts: readonly BookAccount[];
}

/** The kinds of bookings that are no payment. */
export const otherBookingKinds = ["opening", "fund", "withdraw", "netting"] as const;

/** One movement of money. Chain id, `height` and `index` identify it. */
export interface Booking extends ReceiptBlock {
  readonly index: number;
  readonly kind: "payment" | (typeof otherBookingKinds)[number];
  /** Account indexes. `outside`: money enters or leaves the ledger, or is a net: those of a cycle add up to zero. */
  readonly debit: number | "outside";
  readonly credit: number | "outside";
  /** Minor units. */
  readonly amount: number;
  /** A payment's UETR, 16 bytes. */
  readonly uetr?: Uint8Array;
  /** Present for payments. The origin of one that was pending may be an earlier block. */
  readonly record?: PaymentRecord;
  readonly origin?: Origin;
  /** Present for nets: `GROUP/NUMBER`. */
  readonly cycle?: string;
}

export interface Booked {
  readonly kind: "booked";
  readonly books: Books;
  readonly bookings: readonly Booking[];
}

type Movement = Omit<Booking, "height" | "time" | "index">;

/**
 * Returns the bookings of a verified range, and the books after it. `before`: undefined at the beginning of a chain.
 * A restored chain continues the books that the earlier chain had at the restored height, which `upTo` can stop at.
 * Refuses a range that does not follow the books.
 */
export function bookRange(before: Books | undefined, range: BlockRange, upTo = range.last): Booked | Refused {
  const { chainId } = range.proof.header;
  const genesis = genesisSchema.safeParse(parseCanonicalJson(range.genesis)).data;
  const next = (before?.height ?? 0) + 1;
  if (range.first !== next) return refuse(`the range begins at height ${range.first}, the books need ${next}`);
  const restored = genesis?.restored;
  if (
    before &&
    before.chainId !== chainId &&
    (restored?.chainId !== before.chainId || restored.height !== before.height)
  )
    return refuse("the range is of another chain");
  const accounts = [...(before?.accounts ?? [])];
  const opening = !before && genesis ? genesis.accounts.map((account) => openAccount(accounts, account)) : [];
  const moved = range.blocks.filter(({ height }) => height <= upTo).flatMap((block) => bookBlock(accounts, block));
  const bookings = [...numbered({ height: 0, time: genesis?.time ?? 0 }, opening), ...moved];
  return { kind: "booked", books: { chainId, height: Math.min(upTo, range.last), accounts }, bookings };
}

const numbered = ({ height, time }: ReceiptBlock, movements: readonly Movement[]): Booking[] =>
  movements.map((movement, index) => ({ height, time, index, ...movement }));

/**
 * Returns a block's bookings, and enters the accounts that it opens or changes into `accounts`. That list may be of a
 * later height.
 */
export function bookBlock(accounts: BookAccount[], block: RangeBlock): Booking[] {
  const payments = settledPayments(block).map(({ record, origin }): Movement => {
    const { debtor, creditor, amount, uetr } = record;
    return { kind: "payment", debit: debtor, credit: creditor, amount, uetr, record, origin };
  });
  return numbered(block, [...payments, ...executedActions(block).flatMap((action) => bookAction(accounts, action))]);
}

/** Yields the payments that moved money in the block. `zone`: as in a message's header. */
export function* settledPayments({
  height,
  messages,
  resolutions,
}: RangeBlock): Generator<{ readonly record: PaymentRecord; readonly origin: Origin; readonly zone: number }> {
  for (const { signed, codes } of messages) {
    const { kind, zone } = signed.header;
    const hashes = kind === creditBundle ? entryHashesOf(signed) : messageHash(signed.bytes);
    for (const [i, code] of codes.entries()) {
      if (code !== 0) continue;
      const [message, index] = kind === creditBundle ? [hashes.subarray(32 * i, 32 * i + 32), 0] : [hashes, i];
      const record = readRecord(signed.records.subarray(i * strideOf(kind)), 0);
      yield { record, origin: { height, message, index }, zone };
    }
  }
  for (const { payment, code } of resolutions) if (code === 0) yield payment;
}

function* executedActions({ governance }: RangeBlock): Generator<Action> {
  for (const { transaction, granted } of governance) {
    if (!granted || isEvidence(transaction)) continue;
    const parsed = parseTransaction(transaction);
    // An action of a later release may move money, so it must not be skipped.
    if (parsed.kind === "refused") throw new Error(`a granted transaction cannot be read: ${parsed.error.reason}`);
    // A granted approval was only recorded.
    if (parsed.value.authority !== "approval") yield parsed.value.action;
  }
}

const indexOf = (accounts: readonly BookAccount[], { institution, currency, name = "" }: BookAccount): number =>
  accounts.findIndex(
    (each) => each.institution === institution && each.currency === currency && (each.name ?? "") === name,
  );

/** `known`: the account's index if it is listed already. */
function openAccount(accounts: BookAccount[], account: Genesis["accounts"][number], known = -1): Movement {
  const { institution, currency, name, iban, openingBalance } = account;
  const listed = { institution, currency, ...(name && { name }), ...(iban && { iban }) };
  const credit = known < 0 ? accounts.push(listed) - 1 : known;
  return { kind: "opening", debit: "outside", credit, amount: openingBalance };
}

function bookAction(accounts: BookAccount[], action: Action): readonly Movement[] {
  const open = (account: Genesis["accounts"][number]) => openAccount(accounts, account, indexOf(accounts, account));
  switch (action.kind) {
    case "open-account":
      return [open(action.account)];
    case "admit-site":
      return action.accounts?.map(open) ?? [];
    case "fund":
      return [{ kind: "fund", debit: "outside", credit: indexOf(accounts, action), amount: action.amount }];
    case "withdraw":
      return [{ kind: "withdraw", debit: indexOf(accounts, action), credit: "outside", amount: action.amount }];
    case "settle-cycle":
      return action.positions.flatMap(({ bic, net }): Movement[] => {
        const account = indexOf(accounts, { institution: bic, currency: action.currency });
        const [debit, credit] = net < 0 ? [account, "outside" as const] : ["outside" as const, account];
        return net === 0
          ? []
          : [{ kind: "netting", debit, credit, amount: Math.abs(net), cycle: `${action.group}/${action.cycle}` }];
      });
    case "configure-account": {
      const index = indexOf(accounts, action);
      if (accounts[index] && action.iban) accounts[index] = { ...accounts[index], iban: action.iban };
      return [];
    }
    default:
      return [];
  }
}
