/** Turns verified block ranges into double-entry bookings, which add up to the ledger's balances. */

import { followUpCodeOf, originalIdOf } from "../codec/follow-up.ts";
import { packetOf } from "../codec/link-packet.ts";
import {
  creditBundle,
  entryHashesOf,
  messageHash,
  type PaymentRecord,
  readRecord,
  strideOf,
} from "../codec/payment-message.ts";
import type { Origin } from "../codec/pending-payment.ts";
import { statedUetrOf } from "../codec/stated-uetr.ts";
import { isEvidence } from "../consensus/governance/transaction-header.ts";
import { parseCanonicalJson } from "./canonical-json.ts";
import { accountsIn } from "./links/packet.ts";
import type { BlockRange, RangeBlock } from "./proofs/block-range-codec.ts";
import { type Refused, refuse } from "./proofs/validator-set-handover.ts";
import { type Genesis, genesisSchema } from "./state/genesis.ts";
import type { Action } from "./state/governance/action.ts";
import { parseTransaction } from "./state/governance/transaction.ts";
import { receiptCode } from "./state/receipt-codes.ts";
import { dateAt } from "./state/remembered-ids/duplicate-window.ts";
import type { Sweep } from "./trees/chain-receipts.ts";
import type { ReceiptBlock } from "./trees/receipt-tree.ts";

/** `institution`: BIC. `currency`: ISO 4217 alphabetic code. `name`: absent for the main account. */
export type BookAccount = Readonly<Pick<Genesis["accounts"][number], "institution" | "currency" | "name" | "iban">>;

/** A reader's position, with the chain's accounts by index. */
export interface Books {
  readonly chainId: string;
  readonly height: number;
  readonly accounts: readonly BookAccount[];
  readonly dates: BusinessDates;
}

/** The open business date, yyyymmdd, by ISO 4217 alphabetic code. */
export type BusinessDates = Readonly<Record<string, number>>;

/** The kinds of bookings that are no payment. */
export const otherBookingKinds = ["opening", "fund", "withdraw", "netting", "sweep"] as const;

/** One movement of money, as every statement and export shows it. Chain id, `height` and `index` identify it. */
export interface Booking extends ReceiptBlock {
  readonly index: number;
  readonly kind: "payment" | (typeof otherBookingKinds)[number];
  /** Account indexes. `outside`: money enters or leaves the ledger, or is a net or a sweep. A cycle's nets add up to zero. */
  readonly debit: number | "outside";
  readonly credit: number | "outside";
  /** Minor units. */
  readonly amount: number;
  /** ISO 4217 alphabetic code. */
  readonly currency: string;
  /** The currency's business day in this block, yyyymmdd. The record's own date may be earlier. */
  readonly date: number;
  /** See `PaymentIdentity`. */
  readonly uetr?: Uint8Array | undefined;
  readonly original?: Uint8Array | undefined;
  readonly returnReason?: string | undefined;
  /** Present for payments. The origin of one that was pending may be an earlier block. */
  readonly record?: PaymentRecord;
  readonly origin?: Origin;
  /** Present for nets: `GROUP/NUMBER`. */
  readonly cycle?: string;
  /** Present for `fund` and `withdraw`: what governance has called the movement outside the chain. */
  readonly reference?: string;
}

export interface Booked {
  readonly kind: "booked";
  readonly books: Books;
  readonly bookings: readonly Booking[];
  /** Heights at which the new accounts were opened, in order. Those that a shard copies have no opening booking. */
  readonly openedAt: readonly number[];
}

export type Movement = Omit<Booking, "height" | "time" | "index" | "currency" | "date">;

/** What a record says about its payment beside its own id. */
export interface PaymentIdentity {
  /** 16 bytes: the UETR that its document states, or that of a follow-up's original; absent without one. */
  readonly uetr: Uint8Array | undefined;
  /** The id of the payment that it follows up, 16 bytes; absent if it is tied to none. */
  readonly original: Uint8Array | undefined;
  /** ExternalReturnReason1Code; absent for other types, and for a proprietary reason. */
  readonly returnReason: string | undefined;
}

export function identityOf(record: PaymentRecord): PaymentIdentity {
  const original = originalIdOf(record);
  const returnReason = record.type === "return" ? followUpCodeOf(record) : undefined;
  return { uetr: statedUetrOf(original ?? record.uetr), original, returnReason };
}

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
  const dates = { ...before?.dates };
  const opening = !before && genesis ? genesis.accounts.map((account) => openAccount(accounts, account)) : [];
  const byBlock = [completed({ accounts, dates }, { height: 0, time: genesis?.time ?? 0 }, opening)];
  const openedAt = opening.map(() => 0);
  for (const block of range.blocks.filter(({ height }) => height <= upTo)) {
    const known = accounts.length;
    byBlock.push(bookBlock({ accounts, dates }, block));
    for (let index = known; index < accounts.length; index++) openedAt.push(block.height);
  }
  const books = { chainId, height: Math.min(upTo, range.last), accounts, dates };
  return { kind: "booked", books, bookings: byBlock.flat(), openedAt };
}

/** Books that the next block changes in place. */
interface OpenBooks {
  readonly accounts: BookAccount[];
  readonly dates: Record<string, number>;
}

function completed({ accounts, dates }: OpenBooks, { height, time }: ReceiptBlock, movements: readonly Movement[]) {
  return movements.map((movement, index): Booking => {
    const account = movement.debit === "outside" ? movement.credit : movement.debit;
    const currency = accounts[Number(account)]?.currency ?? "";
    // A calendar needs an account, so a currency's first day has its date in UTC.
    dates[currency] ??= dateAt(time);
    return { height, time, index, currency, date: dates[currency], ...movement };
  });
}

/**
 * Returns a block's bookings, and enters the days and accounts that it opens or changes into the books. Their accounts
 * may be of a later height.
 */
export function bookBlock(books: OpenBooks, block: RangeBlock): Booking[] {
  for (const { currency, nextDate } of block.closings) books.dates[currency] = nextDate;
  const payments = settledPayments(block).map(paymentMovement);
  const governed = executedActions(block).flatMap((action) => bookAction(books.accounts, action));
  copyAccounts(books, block);
  return completed(books, block, [...payments, ...governed, ...block.sweeps.map(bookSweep)]);
}

/** Returns the booking of a settled payment, without its place and date. */
export function paymentMovement({ record, origin }: Required<Pick<Booking, "record" | "origin">>): Movement {
  const { debtor: debit, creditor: credit, amount } = record;
  const { uetr, original, returnReason } = identityOf(record);
  return { kind: "payment", debit, credit, amount, uetr, original, returnReason, record, origin };
}

/** Returns governance's bookings in a block, in order, for a reader that knows accounts only by their names. */
export function governedMovements(block: RangeBlock): { readonly account: BookAccount; readonly movement: Movement }[] {
  const named: BookAccount[] = [];
  return executedActions(block)
    .flatMap((action) => bookAction(named, action, (_, account) => named.push(listed(account)) - 1))
    .map((movement) => {
      const { debit, credit } = movement;
      return { account: named[Number(debit === "outside" ? credit : debit)]!, movement };
    })
    .toArray();
}

const packetTaken = receiptCode("packet-taken");

/** Enters the accounts that the hub's packets bring. A currency's first day begins with its first account. */
function copyAccounts({ accounts, dates }: OpenBooks, { messages, time }: RangeBlock): void {
  for (const { signed, codes } of messages) {
    if (codes[0] !== packetTaken) continue;
    for (const [index, account] of accountsIn(packetOf(signed))) {
      if (index >= accounts.length) dates[account.currency] ??= dateAt(time);
      accounts[index] = listed(account);
    }
  }
}

function bookSweep([account, amount]: Sweep): Movement {
  const [debit, credit] = amount < 0 ? [account, "outside" as const] : ["outside" as const, account];
  return { kind: "sweep", debit, credit, amount: Math.abs(amount) };
}

function listed({ institution, currency, name, iban }: BookAccount): BookAccount {
  return { institution, currency, ...(name && { name }), ...(iban && { iban }) };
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

/** Yields the actions that a block has executed, in order. Throws for one that this release cannot read. */
export function* executedActions({ governance }: Pick<RangeBlock, "governance">): Generator<Action> {
  for (const { transaction, granted } of governance) {
    if (!granted || isEvidence(transaction)) continue;
    const parsed = parseTransaction(transaction);
    // An action of a later release may move money, so it must not be skipped.
    if (parsed.kind === "refused") throw new Error(`a granted transaction cannot be read: ${parsed.error.reason}`);
    // A granted approval was only recorded.
    if (parsed.value.authority !== "approval") yield parsed.value.action;
  }
}

const findAccount = (accounts: readonly BookAccount[], { institution, currency, name = "" }: BookAccount): number =>
  accounts.findIndex(
    (each) => each.institution === institution && each.currency === currency && (each.name ?? "") === name,
  );

/** `known`: the account's index if it is listed already. */
function openAccount(accounts: BookAccount[], account: Genesis["accounts"][number], known = -1): Movement {
  const credit = known < 0 ? accounts.push(listed(account)) - 1 : known;
  return { kind: "opening", debit: "outside", credit, amount: account.openingBalance };
}

/** Returns how many bookings an executed action has. */
export const countBookings = (action: Action): number => bookAction([], action).length;

function bookAction(accounts: BookAccount[], action: Action, indexOf = findAccount): readonly Movement[] {
  const open = (account: Genesis["accounts"][number]) => openAccount(accounts, account, indexOf(accounts, account));
  switch (action.kind) {
    case "open-account":
      return [open(action.account)];
    case "admit-site":
      return action.accounts?.map(open) ?? [];
    case "fund":
      return [
        {
          kind: "fund",
          debit: "outside",
          credit: indexOf(accounts, action),
          amount: action.amount,
          reference: action.reference,
        },
      ];
    case "withdraw":
      return [
        {
          kind: "withdraw",
          debit: indexOf(accounts, action),
          credit: "outside",
          amount: action.amount,
          reference: action.reference,
        },
      ];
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
