/** An export's position, and the pure functions that move it. The Fabric chaincode runs them too. */

import { timelessClock } from "../protocol/crypto/followed-chain.ts";
import { type BookAccount, type Booking, type BusinessDates, bookRange } from "../protocol/ledger/bookings.ts";
import { verifyRange } from "../protocol/ledger/proofs/block-range.ts";
import type { RangeBlock } from "../protocol/ledger/proofs/block-range-codec.ts";
import { verifyBalances } from "../protocol/ledger/proofs/proven-balances.ts";
import { decodeHandover, type Handover } from "../protocol/ledger/proofs/settlement-proof-codec.ts";
import {
  type Refused,
  refuse,
  type TrustAnchor,
  type TrustedSet,
  trustedSetOf,
} from "../protocol/ledger/proofs/validator-set-handover.ts";
import { businessDayAt } from "../protocol/ledger/state/business-days.ts";
import type { Ancestor, ExportedChain } from "./chain.ts";

/** BIC, currency and name identify an account. After a restore, its index may be that of another one. */
export interface CursorAccount extends Omit<BookAccount, "iban"> {
  /** Minor units. */
  readonly balance: number;
  /** Height of its opening; 0 for genesis. */
  readonly openedAt: number;
}

/** Plain JSON, which does not grow with blocks or epochs. Chain id and height identify a cursor. */
export interface Cursor {
  readonly chainId: string;
  /** Time of the chain's genesis, ms since the Unix epoch. It orders restores. */
  readonly genesisTime: number;
  readonly ancestors: readonly Ancestor[];
  /** All bookings up to this height are stored. */
  readonly height: number;
  /** Height of the balances with which the sink began; absent if it began at genesis. */
  readonly startHeight?: number;
  /** The newest verified set, with height and time of the newest header that it signed. */
  readonly trusted: Omit<TrustedSet, "config">;
  /** By the ledger's account index. */
  readonly accounts: readonly CursorAccount[];
  readonly dates: BusinessDates;
  /** Each currency's newest closings, oldest first, which a restore may undo. */
  readonly closings?: readonly ClosedDay[];
}

/** `date`, yyyymmdd, was the currency's business day below `height`. */
interface ClosedDay {
  readonly currency: string;
  readonly date: number;
  readonly height: number;
}

/** A day closes while its date is today somewhere, so after three more closings it is over under every calendar. */
const keptClosings = 3;

function closingsAfter(before: Cursor | undefined, blocks: readonly RangeBlock[]): readonly ClosedDay[] {
  const added = blocks.flatMap(({ height, closings }) =>
    closings.map(({ currency, date }) => ({ currency, date, height })),
  );
  const byCurrency = Map.groupBy([...(before?.closings ?? []), ...added], ({ currency }) => currency);
  return [...byCurrency.values()].flatMap((days) => days.slice(-keptClosings));
}

/** Returns the days as they were at a height. The blocks above may have had another calendar, or more currencies. */
function daysAt({ accounts, dates, closings = [] }: Cursor, height: number): Pick<Cursor, "dates" | "closings"> {
  const currencies = new Set(accounts.filter(({ openedAt }) => openedAt <= height).map(({ currency }) => currency));
  const dateOf = (currency: string) =>
    closings.find((day) => day.currency === currency && day.height > height)?.date ?? dates[currency]!;
  return {
    dates: Object.fromEntries([...currencies].map((currency) => [currency, dateOf(currency)])),
    closings: closings.filter((day) => day.height <= height),
  };
}

/** The part of a `GetBlockRangeResponse` that proves bookings. */
export interface RangeResponse {
  readonly range: Uint8Array;
  readonly handovers: readonly Uint8Array[];
  /** In place of the range, for an empty sink. */
  readonly balances?: Uint8Array;
}

export interface Advanced {
  readonly kind: "advanced";
  readonly after: Cursor;
  /** Each is identified by `after.chainId`, height and index. Their accounts are indexes into `after.accounts`. */
  readonly bookings: readonly Booking[];
  /** The newest height that the range's header proves, and the header's time in ms since the Unix epoch. */
  readonly head: { readonly height: number; readonly time: number };
}

/** A booking, or the net of many against `outside`. The amount may then be negative. */
export type Movement = Pick<Booking, "debit" | "credit" | "amount">;

const storedSet = ({ set, height, time }: TrustedSet) => ({ set, height, time });

/** Returns the newer of the cursor's set and the chain's anchor. */
function anchorAt(cursor: Cursor | undefined, { anchor, chainId }: ExportedChain): TrustAnchor {
  if (!cursor || cursor.trusted.height <= anchor.height) return anchor;
  return { ...anchor, ...trustedSetOf(cursor.trusted.set, { ...cursor.trusted, chainId }) };
}

function move(accounts: readonly CursorAccount[], movements: Iterable<Movement>, sign: 1 | -1): CursorAccount[] {
  // Balances are safe integers, but a sum on the way to one need not be.
  const balances = accounts.map(({ balance }) => BigInt(balance));
  for (const { debit, credit, amount } of movements) {
    const signed = BigInt(sign * amount);
    if (debit !== "outside") balances[debit]! -= signed;
    if (credit !== "outside") balances[credit]! += signed;
  }
  return accounts.map((account, index) => ({ ...account, balance: Number(balances[index]) }));
}

/** Pending payments need no state here: their money is still the debtor's, and a resolution carries its record. */
function openBooks(balances: Uint8Array, handovers: readonly Handover[], chain: ExportedChain): Advanced | Refused {
  if (!chain.startFromBalances) return refuse("a start from balances is not allowed");
  const { anchor, chainId, ancestors } = chain;
  const proven = verifyBalances(balances, handovers, anchor, timelessClock);
  if (proven.kind === "refused") return proven;
  const { height, time } = proven;
  const dates = Object.fromEntries(
    proven.accounts.map(({ currency }) => [currency, businessDayAt(proven.calendars[currency], time).date]),
  );
  const bookings = proven.accounts.map(({ balance, currency }, index): Booking => {
    const [debit, credit] = balance < 0 ? [index, "outside" as const] : ["outside" as const, index];
    return {
      height,
      time,
      index,
      kind: "opening",
      debit,
      credit,
      amount: Math.abs(balance),
      currency,
      date: dates[currency]!,
    };
  });
  const accounts = proven.accounts.map((account) => ({ ...account, openedAt: height }));
  const trusted = storedSet(proven.trusted.height > anchor.height ? proven.trusted : anchor);
  const after = {
    chainId,
    genesisTime: chain.genesis.time,
    ancestors,
    height,
    startHeight: height,
    trusted,
    accounts,
    dates,
  };
  return { kind: "advanced", after, bookings, head: { height, time } };
}

const startOf = (cursor: Cursor | undefined) => (cursor?.startHeight ? { startHeight: cursor.startHeight } : {});

/**
 * Verifies that the response is the chain's next range, and returns its bookings. `before`: undefined for an empty
 * sink, which may also take balances. Throws if a true range holds an action of a later release.
 */
export function advance(before: Cursor | undefined, response: RangeResponse, chain: ExportedChain): Advanced | Refused {
  if (before && before.chainId !== chain.chainId) return refuse(`the cursor is of chain ${before.chainId}`);
  const handovers = response.handovers.map((bytes) => decodeHandover(bytes));
  if (!handovers.every((handover) => handover !== undefined)) return refuse("a handover has an invalid layout");
  if (response.balances?.length)
    return before || response.range.length > 0
      ? refuse("balances can only replace an empty sink's first range")
      : openBooks(response.balances, handovers, chain);
  const anchor = anchorAt(before, chain);
  const proven = verifyRange(response.range, handovers, anchor, timelessClock, chain.firstChainId ?? "");
  if (proven.kind === "refused") return proven;
  const booked = bookRange(before, proven.range);
  if (booked.kind === "refused") return booked;
  const { books, bookings } = booked;
  const accounts = [...(before?.accounts ?? [])];
  for (const openedAt of booked.openedAt) {
    const { institution, currency, name } = books.accounts[accounts.length]!;
    accounts.push({ institution, currency, ...(name && { name }), balance: 0, openedAt });
  }
  const after: Cursor = {
    chainId: chain.chainId,
    genesisTime: chain.genesis.time,
    ancestors: before?.ancestors ?? chain.ancestors,
    height: books.height,
    ...startOf(before),
    trusted: storedSet(proven.trusted.height > anchor.height ? proven.trusted : anchor),
    accounts: move(accounts, bookings, 1),
    dates: books.dates,
    closings: closingsAfter(before, proven.range.blocks),
  };
  const { rootHeight, time } = proven.range.proof.header;
  return { kind: "advanced", after, bookings, head: { height: rootHeight, time } };
}

/** A sink's change to a restored chain. Plain JSON. */
export interface Restore {
  readonly kind: "restore";
  readonly before: Cursor;
  /** The next cursor without its accounts. Bookings above its height are reversed, dated at its `genesisTime`. */
  readonly to: Omit<Cursor, "accounts">;
}

/** Finds the last height that the cursor's chain shares with `chain`. Refuses an unrelated or an older chain. */
export function planRestore(before: Cursor, chain: ExportedChain): Restore | Refused {
  const own = [{ chainId: before.chainId, height: before.height }, ...before.ancestors];
  const { chainId, genesis } = chain;
  const superseded = refuse(`the sink has moved on to chain ${before.chainId}, which was restored later`);
  if (own.some((each) => each.chainId === chainId)) return superseded;
  for (const [i, shared] of chain.ancestors.entries()) {
    const at = own.findIndex((each) => each.chainId === shared.chainId);
    if (at < 0) continue;
    if (at > 0 && genesis.time <= before.genesisTime) return superseded;
    const height = Math.min(before.height, own[at]!.height, shared.height);
    if (height < (before.startHeight ?? 0))
      return refuse(
        `the chain was restored to block ${height}, but the sink began with the balances of block ` +
          `${before.startHeight}, so it cannot reverse the blocks between: export to an empty sink`,
      );
    const ancestors = [...chain.ancestors.slice(0, i + 1), ...own.slice(at + 1)];
    const to = { chainId, genesisTime: genesis.time, ancestors, height, trusted: storedSet(chain.anchor) };
    return { kind: "restore", before, to: { ...to, ...startOf(before), ...daysAt(before, height) } };
  }
  return refuse(`the sink holds chain ${before.chainId}, from which chain ${chainId} is not known to descend`);
}

/**
 * Returns the cursor after a restore. `lost`: the bookings above `to.height` that no earlier restore has reversed, in
 * their original direction, with indexes into `before.accounts`.
 */
export function rewind({ before, to }: Restore, lost: Iterable<Movement>): Cursor {
  return { ...to, accounts: move(before.accounts, lost, -1).filter(({ openedAt }) => openedAt <= to.height) };
}
