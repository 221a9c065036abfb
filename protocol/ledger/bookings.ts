/** Turns verified block ranges into double-entry bookings, which add up to the ledger's balances. */

import { type PaymentRecord, readRecord, strideOf } from "../codec/payment-message.ts";
import { isEvidence } from "../consensus/governance-transaction-header.ts";
import type { BlockRange, RangeBlock, RangeMessage } from "./block-range-codec.ts";
import { type Genesis, genesisSchema, parseCanonicalJson } from "./genesis.ts";
import { parseTransaction } from "./governance-transaction.ts";
import type { ReceiptBlock } from "./receipt-tree.ts";
import { type Refused, refuse } from "./validator-set-handover.ts";

/** A reader's position, with the chain's accounts by index. `institution`: BIC. `currency`: ISO 4217 alphabetic code. */
export interface Books {
  readonly chainId: string;
  readonly height: number;
  readonly accounts: readonly { readonly institution: string; readonly currency: string }[];
}

/** One movement of money. Chain id, `height` and `index` identify it. */
export interface Booking extends ReceiptBlock {
  readonly index: number;
  readonly kind: "opening" | "payment" | "fund" | "withdraw";
  /** Account indexes. `outside`: money enters or leaves the ledger. */
  readonly debit: number | "outside";
  readonly credit: number | "outside";
  /** Minor units. */
  readonly amount: number;
  /** A payment's UETR, 16 bytes. */
  readonly uetr?: Uint8Array;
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
  const moved = range.blocks
    .filter(({ height }) => height <= upTo)
    .flatMap((block) => numbered(block, [...paymentsIn(block), ...governanceIn(block, accounts)]));
  const bookings = [...numbered({ height: 0, time: genesis?.time ?? 0 }, opening), ...moved];
  return { kind: "booked", books: { chainId, height: Math.min(upTo, range.last), accounts }, bookings };
}

const numbered = ({ height, time }: ReceiptBlock, movements: readonly Movement[]): Booking[] =>
  movements.map((movement, index) => ({ height, time, index, ...movement }));

function openAccount(
  accounts: Books["accounts"][number][],
  { institution, currency, openingBalance }: Genesis["accounts"][number],
): Movement {
  return {
    kind: "opening",
    debit: "outside",
    credit: accounts.push({ institution, currency }) - 1,
    amount: openingBalance,
  };
}

export function* settledRecords({ signed: { header, records }, codes }: RangeMessage): Generator<PaymentRecord> {
  for (const [i, code] of codes.entries())
    if (code === 0) yield readRecord(records.subarray(i * strideOf(header.kind)), 0);
}

function* paymentsIn({ messages }: RangeBlock): Generator<Movement> {
  for (const message of messages)
    for (const { debtor, creditor, amount, uetr } of settledRecords(message))
      yield { kind: "payment", debit: debtor, credit: creditor, amount, uetr };
}

/** Appends opened accounts to `accounts`. */
function* governanceIn({ governance }: RangeBlock, accounts: Books["accounts"][number][]): Generator<Movement> {
  for (const { transaction, granted } of governance) {
    if (!granted || isEvidence(transaction)) continue;
    const parsed = parseTransaction(transaction);
    // An action of a later release may move money, so it must not be skipped.
    if (parsed.kind === "refused") throw new Error(`a granted transaction cannot be read: ${parsed.error.reason}`);
    const { action } = parsed.value;
    if (action.kind === "open-account") yield openAccount(accounts, action.account);
    if (action.kind !== "fund" && action.kind !== "withdraw") continue;
    const { kind, amount, institution, currency } = action;
    const account = accounts.findIndex((each) => each.institution === institution && each.currency === currency);
    yield kind === "fund"
      ? { kind, debit: "outside", credit: account, amount }
      : { kind, debit: account, credit: "outside", amount };
  }
}
