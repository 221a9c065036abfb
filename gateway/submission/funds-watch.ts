/** Reads a bank's money once for all of its documents that wait for some, and bounds how many do. */
import { sleep } from "../../lib/async/sleep.ts";
import { type BankMoney, type MoneyChain, readBankMoney } from "../chain/bank-money.ts";

/** Documents of one bank that wait at once. They hold places of its quota, which its covered payments need too. */
export const MAX_WAITING_FOR_FUNDS = 256;
/** Least time between two readings for one bank, ms. */
const POLL_MS = 200;
/** A chain that hangs must not hide for long that the money has arrived, ms. */
const OTHER_CHAINS_MS = 1_000;

/** What one request keeps between its rounds. */
export interface FundsWait {
  /** When it stops waiting, as `performance.now()`. */
  readonly until: number;
  /** By account: what its sweeps will add up to once the money that was first seen in transit has arrived. */
  readonly awaited: Map<number, bigint>;
}

interface Readers {
  waiting: number;
  /** The reading that has not begun yet. */
  next: Promise<BankMoney | undefined> | undefined;
  /** Resolves when another may begin. */
  rested: Promise<unknown>;
}

interface Home extends MoneyChain {
  readonly signal: AbortSignal;
}

/** For the banks whose home is one chain. */
export class FundsWatch {
  private readonly home: Home;
  private readonly banks = new Map<number, Readers>();

  constructor(home: Home) {
    this.home = home;
  }

  get isStopped(): boolean {
    return this.home.signal.aborted;
  }

  /** Resolves with a reading that has begun after this call; undefined if the home does not answer. */
  read(institution: number): Promise<BankMoney | undefined> {
    const readers = this.readersOf(institution);
    readers.next ??= readers.rested.then(() => {
      readers.next = undefined;
      const reading = readBankMoney(this.home, institution, OTHER_CHAINS_MS);
      readers.rested = Promise.allSettled([reading, sleep(POLL_MS, this.home.signal)]);
      return reading;
    });
    return readers.next;
  }

  /** Takes a place to wait in. Returns the function that frees it; undefined if the bank has none left. */
  enter(institution: number): (() => void) | undefined {
    const readers = this.readersOf(institution);
    if (readers.waiting >= MAX_WAITING_FOR_FUNDS) return undefined;
    readers.waiting += 1;
    return () => {
      readers.waiting -= 1;
    };
  }

  private readersOf(institution: number): Readers {
    return this.banks.getOrInsertComputed(institution, () => ({
      waiting: 0,
      next: undefined,
      rested: Promise.resolve(),
    }));
  }
}
