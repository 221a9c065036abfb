/** The banks' own books, which know transfers and restores, and nothing of sweeps. Amounts are minor units. */

/** A payment, or without one of the two accounts a funding or a withdrawal. A resend keeps the id. */
export interface Transfer {
  readonly id: string;
  readonly debtor?: number | undefined;
  readonly creditor?: number | undefined;
  readonly amount: number;
}

/** What changes the books. A `cap` counts for ever, because an overdraft outlasts a lower one. */
export type Entry =
  | { readonly kind: "transfer"; readonly chain: string; readonly height: number; readonly transfer: Transfer }
  | { readonly kind: "restore"; readonly chain: string; readonly height: number }
  | { readonly kind: "cap"; readonly account: number; readonly cap: number }
  /** No link has anything to carry, so whatever was undone has been taken back. */
  | { readonly kind: "rest" };

type Settled = Extract<Entry, { kind: "transfer" }>;

/** What an account has on one chain. `pays`: the chain takes its bank's payments, unless the bank is suspended. */
export interface Holding {
  readonly chain: string;
  readonly account: number;
  readonly balance: number;
  readonly cap: number;
  readonly pays: boolean;
}

export const spendableOf = ({ balance, cap, pays }: Holding): number => (pays ? Math.max(0, balance + cap) : 0);

/** Returns each chain's balances, with a star where the bank can pay. */
export const describeHoldings = (holdings: readonly Holding[]): string =>
  [...Map.groupBy(holdings, ({ chain }) => chain)]
    .map(([chain, own]) => `${chain} ${own.map(({ balance, pays }) => `${balance}${pays ? "*" : ""}`).join(" ")}`)
    .join(" | ");

export interface Finding {
  readonly rule: "money arrives" | "no money is made" | "paid once" | "pays at home";
  readonly detail: string;
}

export class Books {
  /** All entries so far, from which the same books can be made again. */
  readonly entries: Entry[] = [];
  /** By account: the opening balance, and the transfers that stand. */
  readonly balances: number[];
  /** Every transfer that has ever settled, by id. */
  readonly transfers = new Map<string, Transfer>();
  /** By account: the highest debit cap so far. */
  readonly caps: number[];
  private standing: Settled[] = [];
  /** Undone transfers whose receivers may not have been debited yet. */
  private reversing: Settled[] = [];

  /** Both by account. */
  constructor(openings: readonly number[], caps: readonly number[]) {
    this.balances = [...openings];
    this.caps = [...caps];
  }

  enter(entry: Entry): void {
    this.entries.push(entry);
    if (entry.kind === "rest") this.reversing = [];
    if (entry.kind === "cap") this.caps[entry.account] = Math.max(this.caps[entry.account]!, entry.cap);
    if (entry.kind === "transfer") this.settle(entry);
    if (entry.kind !== "restore") return;
    const isLost = ({ chain, height }: Settled) => chain === entry.chain && height > entry.height;
    const lost = this.standing.filter(isLost);
    this.standing = this.standing.filter((each) => !isLost(each));
    this.reversing.push(...lost);
    for (const { transfer } of lost) this.book(transfer, -1);
  }

  private settle(entry: Settled): void {
    const { chain, transfer } = entry;
    this.transfers.set(transfer.id, transfer);
    this.standing.push(entry);
    this.book(transfer, 1);
    // A resend on the restored chain itself travels behind the debit, so its receiver never has both.
    this.reversing = this.reversing.filter((each) => each.chain !== chain || each.transfer.id !== transfer.id);
  }

  private book({ debtor, creditor, amount }: Transfer, sign: number): void {
    if (debtor !== undefined) this.balances[debtor]! -= sign * amount;
    if (creditor !== undefined) this.balances[creditor]! += sign * amount;
  }

  /** Returns the chains that have settled the transfer, and would call a copy a duplicate. */
  chainsOf = (id: string): string[] =>
    this.standing.filter((each) => each.transfer.id === id).map(({ chain }) => chain);

  /** Returns the transfers that a restore has undone, and that have not settled again. */
  listUndone(): Transfer[] {
    const ids = new Set(this.standing.map(({ transfer }) => transfer.id));
    return [...this.transfers.values()].filter(({ id }) => !ids.has(id));
  }

  /**
   * Returns what must not be at any moment. No account can spend more than its books and its cap, so all together no
   * more than was issued and their caps. The one exception is an undone credit, until its debit has crossed the links.
   */
  check(holdings: readonly Holding[]): Finding[] {
    const findings: Finding[] = [];
    for (const [id, copies] of Map.groupBy(this.standing, ({ transfer }) => transfer.id))
      if (copies.length > 1)
        findings.push({ rule: "paid once", detail: `${id} stands in ${this.chainsOf(id).join(" and ")}` });
    for (const [account, balance] of this.balances.entries()) {
      const [home, other] = holdings.filter((each) => each.account === account && each.pays);
      if (!home) continue;
      if (other)
        findings.push({
          rule: "pays at home",
          detail: `account ${account} can pay in ${home.chain} and in ${other.chain}`,
        });
      const undone = this.reversing.filter(({ transfer }) => transfer.creditor === account);
      const allowed = undone.reduce((sum, { transfer }) => sum + transfer.amount, balance + this.caps[account]!);
      const detail = `account ${account} can spend ${spendableOf(home)} in ${home.chain}, but its books and cap allow ${allowed}`;
      if (spendableOf(home) > Math.max(0, allowed)) findings.push({ rule: "no money is made", detail });
    }
    return findings;
  }

  /**
   * Returns what must not be at rest: each account can pay in its home, with the hub's cap, and has all its money and
   * debts there. `homes`: the hub's, by account. `holdings` begin with the hub's.
   */
  checkRest(holdings: readonly Holding[], homes: readonly string[]): Finding[] {
    const details = holdings.flatMap(({ chain, account, balance, cap, pays }) => {
      const isHome = homes[account] === chain;
      const due = isHome ? this.balances[account]! : 0;
      if (balance !== due) return `account ${account} has ${balance} in ${chain} instead of ${due}`;
      if (isHome && !pays) return `account ${account} cannot pay in its home ${chain}`;
      const granted = holdings[account]!.cap;
      return isHome && cap !== granted ? `account ${account} has the cap ${cap} in ${chain} instead of ${granted}` : [];
    });
    return details.map((detail) => ({ rule: "money arrives", detail }));
  }
}
