/**
 * What banks have ordered for their own accounts: reservations, a floor and a ceiling (docs/integration/liquidity.md).
 * Few accounts have any, so these are kept beside the accounts' leaves, under a root of their own.
 */
import { z } from "zod";
import { flatHash } from "../../codec/flat-hash.ts";
import type { Accounts } from "./accounts/accounts.ts";
import { createSlotTree } from "./pending/slot-tree.ts";

const count = z.int().nonnegative();

/** Amounts are minor units. `orderedAt`: `createdAt` of the newest order for it, ms; 0 if there was none. */
const reservationSchema = z.strictObject({
  /** Each business day begins with this. */
  amount: count,
  /** What the day's settled payments have left of it. */
  left: count,
  orderedAt: count,
});

const thresholdSchema = z.strictObject({
  amount: z.int().optional(),
  orderedAt: count,
  /** The bank was told, and the balance has not come back since. */
  isTold: z.boolean(),
  /** The earliest block time of the next notice, ms. */
  notBefore: count,
});

export const accountLiquiditySchema = z.strictObject({
  account: count,
  urgentReservation: reservationSchema,
  instantReservation: reservationSchema,
  floor: thresholdSchema,
  ceiling: thresholdSchema,
});

export type Reservation = Readonly<z.output<typeof reservationSchema>>;
export type Threshold = Readonly<z.output<typeof thresholdSchema>>;
export type AccountLiquidity = Readonly<z.output<typeof accountLiquiditySchema>>;

const noReservation: Reservation = { amount: 0, left: 0, orderedAt: 0 };
const noThreshold: Threshold = { orderedAt: 0, isTold: false, notBefore: 0 };

const withoutOrders = (account: number): AccountLiquidity => ({
  account,
  urgentReservation: noReservation,
  instantReservation: noReservation,
  floor: noThreshold,
  ceiling: noThreshold,
});

/** The hash of fourteen doubles (docs/internals/state-root.md). */
function leafOf({ urgentReservation, instantReservation, floor, ceiling }: AccountLiquidity): Uint8Array {
  const reserved = ({ amount, left, orderedAt }: Reservation) => [amount, left, orderedAt];
  const watched = ({ amount = Number.POSITIVE_INFINITY, orderedAt, isTold, notBefore }: Threshold) => [
    amount,
    orderedAt,
    Number(isTold),
    notBefore,
  ];
  const values = [
    ...reserved(urgentReservation),
    ...reserved(instantReservation),
    ...watched(floor),
    ...watched(ceiling),
  ];
  return flatHash(new Uint8Array(Float64Array.from(values).buffer));
}

export class LiquidityTable {
  private readonly accounts: Accounts;
  private readonly tree = createSlotTree();
  private readonly rows = new Map<number, AccountLiquidity>();
  private readonly committedRows = new Map<number, AccountLiquidity>();

  /** Keeps the accounts' columns `urgentLeft` and `instantLeft`, which payments then use up in place. */
  constructor(accounts: Accounts, stored: readonly AccountLiquidity[] = []) {
    this.accounts = accounts;
    for (const row of stored) this.set(row);
  }

  /** Returns the accounts that have had an order, ascending. */
  listAccounts(): Uint32Array {
    return Uint32Array.from(this.rows.keys()).sort();
  }

  /** Returns an account's row as it is now, within a block. */
  get(account: number): AccountLiquidity {
    const row = this.rows.get(account) ?? withoutOrders(account);
    const urgent = this.accounts.columns.urgentLeft[account]!;
    const instant = this.accounts.columns.instantLeft[account]!;
    if (urgent === row.urgentReservation.left && instant === row.instantReservation.left) return row;
    const urgentReservation = { ...row.urgentReservation, left: urgent };
    return { ...row, urgentReservation, instantReservation: { ...row.instantReservation, left: instant } };
  }

  /** Returns an account's row as of the newest root. */
  committed(account: number): AccountLiquidity {
    return this.committedRows.get(account) ?? withoutOrders(account);
  }

  set(row: AccountLiquidity): void {
    this.rows.set(row.account, row);
    this.accounts.columns.urgentLeft[row.account] = row.urgentReservation.left;
    this.accounts.columns.instantLeft[row.account] = row.instantReservation.left;
  }

  /** Forgets all that was ordered for the account. */
  delete(account: number): void {
    this.set(withoutOrders(account));
    this.rows.delete(account);
  }

  /** Returns the bare root, 32 bytes. An account's slot is its index. */
  root(): Uint8Array {
    for (const account of this.committedRows.keys()) {
      if (this.rows.has(account)) continue;
      this.committedRows.delete(account);
      this.tree.set(account);
    }
    for (const account of this.rows.keys()) {
      const row = this.get(account);
      if (row === this.committedRows.get(account)) continue;
      this.rows.set(account, row);
      this.committedRows.set(account, row);
      this.tree.set(account, leafOf(row));
    }
    return this.tree.root();
  }
}
