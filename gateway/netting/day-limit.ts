/**
 * Applies a bank's day limits across both routes. The ledger counts ordinary payments and net debits, and only the writer
 * knows the rest. Amounts: minor units.
 */
import { checkControls, noLimit } from "../../protocol/ledger/payments/controls.ts";
import { receiptCode } from "../../protocol/ledger/payments/receipt-codes.ts";
import type { Journal } from "./journal.ts";
import type { DayLimitRequest, DayLimitVerdict } from "./writer-api.ts";

/** Returns a function that tells whether a block has executed this message since. */
export type WatchMessage = (messageId: string) => () => boolean;

/** An ordinary file on its way to a block. */
interface Reservation {
  readonly byAccount: Map<number, number>;
  readonly hasEnded: () => boolean;
}

/** A file that was never submitted must not keep others waiting for long. */
const RESERVATION_MS = 60_000;
/** Spares validators a read for each file of an account without a limit. */
const UNLIMITED_MS = 1_000;
const dayLimit = receiptCode("day-limit");

const memberOf = ({ group, member }: Journal) => group.members[member]!;
const openIn = (journals: readonly Journal[]) => journals.reduce((sum, { open }) => sum + open.amount, 0);
const reservedBy = (reservations: Iterable<Reservation>, account: number) =>
  [...reservations].reduce((sum, { byAccount }) => sum + (byAccount.get(account) ?? 0), 0);

export class DayLimits {
  private readonly journals: () => readonly Journal[];
  private readonly watch: WatchMessage;
  private readonly now: () => number;
  private readonly reservations = new Map<string, Reservation>();
  private readonly unlimitedUntil = new Map<number, number>();

  constructor(journals: () => readonly Journal[], watch: WatchMessage, now: () => number) {
    this.journals = journals;
    this.watch = watch;
    this.now = now;
  }

  /** Returns a function for what else may use the journal's limit. Call this before the ledger is read, and that after. */
  trackOthers(journal: Journal): () => number {
    const { account } = memberOf(journal);
    const earlier = this.listInFlight();
    const siblings = this.journalsOf(account).filter((each) => each !== journal);
    return () => openIn(siblings) + reservedBy(new Set([...earlier, ...this.reservations.values()]), account);
  }

  /** See `WriterApi.checkDayLimit`. */
  async check({ messageId, debits, isDryRun }: DayLimitRequest): Promise<DayLimitVerdict> {
    const inFlight = this.listInFlight();
    const copy = this.reservations.get(messageId);
    const earlier = inFlight.filter((each) => each !== copy);
    const byAccount = new Map<number, number>();
    for (const { account, amount } of debits) byAccount.set(account, (byAccount.get(account) ?? 0) + amount);
    const isExecuted = this.watch(messageId);
    const until = this.now() + RESERVATION_MS;
    // It reserves before it reads, so that of two files that race, one sees the other.
    if (!isDryRun) this.reservations.set(messageId, { byAccount, hasEnded: () => this.now() > until || isExecuted() });
    let verdict: DayLimitVerdict = "wait";
    try {
      verdict = await this.judge(debits, byAccount, earlier);
      return verdict;
    } finally {
      if (verdict === "wait") {
        byAccount.clear();
        if (copy) this.reservations.set(messageId, copy);
      }
    }
  }

  /** Lowers the sums in `byAccount` to what passes. */
  private async judge(
    debits: DayLimitRequest["debits"],
    byAccount: Map<number, number>,
    earlier: readonly Reservation[],
  ): Promise<DayLimitVerdict> {
    const refused: number[] = [];
    for (const account of byAccount.keys()) {
      const use = await this.readUse(account);
      if (!use) continue;
      const { suspended = false, accountLimit = noLimit } = use.member;
      let passed = 0;
      for (const { index, amount } of debits.filter((each) => each.account === account)) {
        const code = checkControls(suspended, amount, accountLimit, use.left - passed);
        if (code === dayLimit) refused.push(index);
        if (code === 0) passed += amount;
      }
      // These may fail, or be counted already, so they justify no rejection.
      const undecided = use.open + reservedBy(earlier, account);
      if (passed > Math.max(0, use.left - undecided)) return "wait";
      byAccount.set(account, passed);
    }
    return refused;
  }

  /** Undefined if the ledger can judge alone. In this order of reads, a cycle that settles meanwhile hides nothing. */
  private async readUse(account: number) {
    const journals = this.journalsOf(account);
    const journal = journals.find((each) => !memberOf(each).retired) ?? journals[0];
    if (!journal || this.now() < (this.unlimitedUntil.get(account) ?? 0)) return undefined;
    const open = await journal.owner.tables.exclusive(async () => openIn(journals));
    const offset = await journal.readOffsetToday();
    if (open + offset === 0) return undefined;
    const left = (await journal.readLeftToday()) - offset;
    if (left === noLimit) this.unlimitedUntil.set(account, this.now() + UNLIMITED_MS);
    return { member: memberOf(journal), open, left };
  }

  private journalsOf(account: number): readonly Journal[] {
    return this.journals().filter((each) => memberOf(each).account === account);
  }

  private listInFlight(): readonly Reservation[] {
    for (const [messageId, { hasEnded }] of this.reservations) if (hasEnded()) this.reservations.delete(messageId);
    return [...this.reservations.values()];
  }
}
