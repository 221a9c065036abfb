/** Plays payments, packets, moves, restores and resends in any order on bare ledgers, against the banks' own books. */
import type { PaymentMessage } from "../../../protocol/codec/payment-message.ts";
import type { ActionDocument } from "../../../protocol/ledger/state/governance/action.ts";
import { homeOf, isMoving } from "../../../protocol/ledger/state/links/homes.ts";
import { hubName } from "../../../protocol/ledger/state/links/peer.ts";
import { findLink, type Outbox } from "../../../protocol/ledger/state/links/state.ts";
import { dateAt, dayMs } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { message } from "../../../protocol/ledger/testing/chain.ts";
import { banksAt, bicOf, LinkedChains } from "../../../protocol/ledger/testing/linked-chains.ts";
import { Books, describeHoldings, type Finding, type Holding, spendableOf, type Transfer } from "../books/books.ts";
import { Checkpoints } from "../books/checkpoints.ts";
import { chainNames, dueStep, hasOpenMove, holdingsOn, listDisputed, route, shardNames } from "../books/views.ts";

/** By bank, each of which has one account with its own index. */
export const firstHomes = ["p", "q", hubName, "p"];
const firstCaps = [50, 20, 50, 0];
const opening = 100;
/** Rounds of packets within which all must come to rest. */
const maxRounds = 12;

export type Step =
  /** The bank pays so many quarters of what it can spend, wherever a chain lets it. */
  | { readonly kind: "pay"; readonly bank: number; readonly to: number; readonly quarters: number }
  /** The bank sends all its payments again, or governance its undone fundings and withdrawals. */
  | { readonly kind: "resend"; readonly bank: number }
  | { readonly kind: "fund" | "withdraw" | "cap"; readonly bank: number; readonly amount: number }
  /** `step` takes the next step of a move, and `move` all of them with packets in between. */
  | { readonly kind: "step" | "move"; readonly bank: number; readonly home: string }
  /** Renews the link if it must. `delay` keeps the packet back until the next `late`. */
  | { readonly kind: "relay" | "delay"; readonly shard: string; readonly toHub: boolean }
  /** Restores the chain to where it was before so many of the steps and packets that changed it. */
  | { readonly kind: "restore"; readonly chain: string; readonly back: number }
  /** The shard's own governors suspend or resume the bank. */
  | { readonly kind: "stop" | "resume"; readonly shard: string; readonly bank: number }
  /** `retire` first moves the shard's banks to the hub, and waits. `reopen` links it again. */
  | { readonly kind: "retire" | "reopen"; readonly shard: string }
  /** `age` lets enough days pass for a bank to move again. At `rest`, governors end all moves, and all money arrives. */
  | { readonly kind: "relay all" | "late" | "age" | "rest" };

const ending: readonly Step[] = [
  { kind: "rest" },
  ...firstHomes.map((_, bank) => ({ kind: "resend", bank }) as const),
  { kind: "rest" },
];

/** Returns the first thing that goes wrong, during the steps or while all is resent after them; "" if nothing does. */
export function playOrder(steps: readonly Step[], log?: (line: string) => void): string {
  const order = new Order();
  for (const step of [...steps, ...ending]) {
    const [wrong] = order.take(step);
    log?.(`${JSON.stringify(step)}: ${order.describe()}`);
    if (wrong) return `${wrong.rule}: ${wrong.detail}`;
  }
  return "";
}

class Order {
  private readonly linked: LinkedChains;
  private readonly books = new Books(
    firstHomes.map(() => opening),
    firstCaps,
  );
  private readonly checkpoints = new Map(chainNames.map((name) => [name, new Checkpoints()]));
  private readonly delayed: { readonly to: string; readonly packet: PaymentMessage }[] = [];
  /** The newest outbox that was taken, by sender, receiver and day. */
  private readonly carried = new Map<string, Outbox>();
  /** The shards' own suspensions, each from one of its heights until another. */
  private stops: { readonly shard: string; readonly bank: number; readonly height: number; until: number }[] = [];
  private readonly wrong: Finding[] = [];
  private serial = 0;
  /** Transfers up to this id are older than the duplicate window, so only those that were undone are sent again. */
  private aged = 0;

  constructor() {
    const { institutions, accounts } = banksAt(firstHomes, opening);
    const capped = accounts!.map((account, i) => ({ ...account, debitCap: firstCaps[i]! }));
    this.linked = new LinkedChains(shardNames, { institutions, accounts: capped });
    this.observe();
  }

  private stateOf = (name: string) => this.linked.ledger(name).state;
  private bankAtHub = (bank: number) => this.stateOf(hubName).institutions[bank]!;

  take(step: Step): Finding[] {
    this.play(step);
    this.observe();
    return [...this.wrong, ...(step.kind === "rest" ? this.checkRest() : [])];
  }

  private play(step: Step): void {
    switch (step.kind) {
      case "pay":
        for (const holding of this.holdings()) {
          const { chain, account } = holding;
          const amount = Math.ceil((spendableOf(holding) * step.quarters) / 4);
          if (account === step.bank && account !== step.to && amount > 0)
            this.pay(chain, { id: `${++this.serial}`, debtor: account, creditor: step.to, amount });
        }
        return;
      case "resend":
        for (const transfer of this.books.transfers.values())
          if ((transfer.debtor ?? transfer.creditor) === step.bank) this.resend(transfer);
        return;
      case "fund":
        return this.govern({ id: `${++this.serial}`, creditor: step.bank, amount: step.amount + 1 });
      case "withdraw":
        return this.govern({ id: `${++this.serial}`, debtor: step.bank, amount: step.amount + 1 });
      case "cap":
        if (this.linked.govern(hubName, { kind: "relimit", ...euro(step.bank), debitCap: step.amount }) === "")
          this.books.enter({ kind: "cap", account: step.bank, cap: step.amount });
        return;
      case "step":
        return void this.stepMove(step.bank, step.home);
      case "move":
        if (!isMoving(this.bankAtHub(step.bank)) && !this.stepMove(step.bank, step.home)) return;
        this.relayAll();
        this.stepMove(step.bank, step.home);
        return this.relayAll();
      case "relay":
        return this.relay(...endsOf(step));
      case "delay": {
        const [from, to] = endsOf(step);
        this.linked.execute(from);
        return void this.delayed.push({ to, packet: this.linked.packet(from, to) });
      }
      case "late":
        for (const { to, packet } of this.delayed.splice(0)) this.linked.execute(to, [packet]);
        return;
      case "relay all":
        return this.relayAll();
      case "restore":
        return this.restore(step.chain, step.back);
      case "stop":
      case "resume":
        return this.suspend(step.shard, step.bank, step.kind === "stop");
      case "retire":
        return this.retire(step.shard);
      case "reopen":
        return void (this.isRetired(step.shard) && this.link(hubName, step.shard));
      case "rest":
        return this.rest();
      case "age":
        this.aged = this.serial;
        this.linked.now += 20 * dayMs;
        return;
    }
  }

  /** Checks the chains, and takes checkpoints. That also happens after each packet within a step. */
  private observe(): void {
    this.wrong.push(...this.books.check(this.holdings()));
    for (const [name, saved] of this.checkpoints) saved.save(this.linked.ledger(name));
  }

  private isRetired = (name: string) => findLink(this.stateOf(hubName).links, name)?.retired !== undefined;
  private listStops = () => this.stops.filter(({ until }) => until === Number.POSITIVE_INFINITY);

  private suspend(shard: string, bank: number, isStop: boolean): void {
    const kind = isStop ? "suspend-institution" : "resume-institution";
    if (this.linked.govern(shard, { kind, bic: bicOf(bank) }) !== "") return;
    const { height } = this.linked.ledger(shard).executed;
    for (const stop of this.listStops()) if (stop.shard === shard && stop.bank === bank) stop.until = height;
    if (isStop) this.stops.push({ shard, bank, height, until: Number.POSITIVE_INFINITY });
  }

  /** The hub cannot know of a restore of the shard until the link is renewed, so everything comes to rest first. */
  private retire(name: string): void {
    this.play({ kind: "age" });
    this.rest();
    for (const bank of firstHomes.keys()) if (homeOf(this.bankAtHub(bank)) === name) this.stepMove(bank, hubName);
    this.rest();
    this.play({ kind: "age" });
    this.linked.govern(hubName, { kind: "retire-link", name });
  }

  private restore(chain: string, back: number): void {
    // Nobody restores a retired shard, whose hub would never hear of it.
    if (this.isRetired(chain)) return;
    const restored = this.checkpoints.get(chain)!.restore(this.linked.ledger(chain), back, `${chain}-${++this.serial}`);
    this.linked.chains.set(chain, restored);
    const { height } = this.linked.ledger(chain).executed;
    this.books.enter({ kind: "restore", chain, height });
    this.stops = this.stops.filter((stop) => stop.shard !== chain || stop.height <= height);
    for (const stop of this.stops)
      if (stop.shard === chain && stop.until > height) stop.until = Number.POSITIVE_INFINITY;
  }

  private pay(chain: string, transfer: Transfer): void {
    const { linked } = this;
    const header = { institution: transfer.debtor!, expiry: linked.now + 60_000 };
    const payment = { ...transfer, id: Number(transfer.id), debtor: transfer.debtor!, creditor: transfer.creditor! };
    const sent = message(
      linked.chain(chain),
      `m${++this.serial}`,
      [{ ...payment, valueDate: dateAt(linked.now) }],
      header,
    );
    if (linked.execute(chain, [sent])[0] !== "settled") return;
    this.settle(transfer, chain);
    const report = (why: string) => this.wrong.push({ rule: "pays at home", detail: `${chain} pays although ${why}` });
    const { links } = this.stateOf(chain);
    if (chain !== hubName && links!.all[0]!.time < linked.now - 4 * dayMs) report("its directory is old");
    if (this.listStops().some(({ shard, bank }) => shard === chain && bank === transfer.debtor))
      report("it has stopped the bank");
  }

  private govern(transfer: Transfer): void {
    const { id, debtor, creditor, amount } = transfer;
    const kind = debtor === undefined ? "fund" : "withdraw";
    const action: ActionDocument = { kind, ...euro((debtor ?? creditor)!), amount, reference: `transfer-${id}` };
    if (this.linked.govern(hubName, action) === "") this.settle(transfer, hubName);
  }

  private settle(transfer: Transfer, chain: string): void {
    this.books.enter({ kind: "transfer", chain, height: this.linked.ledger(chain).executed.height, transfer });
  }

  private resend(transfer: Transfer): void {
    const { id, debtor, creditor } = transfer;
    const settledOn = this.books.chainsOf(id);
    const isPayment = debtor !== undefined && creditor !== undefined;
    if (settledOn.length > 0 && (Number(id) <= this.aged || !isPayment)) return;
    if (!isPayment) return this.govern(transfer);
    const chain = route(this.stateOf, debtor, settledOn, this.linked.now);
    if (chain) this.pay(chain, transfer);
  }

  /** Returns whether the hub has granted the step. */
  private stepMove(bank: number, target: string): boolean {
    const step = dueStep(this.stateOf(hubName), bank) ?? { home: target, moving: true };
    return this.linked.govern(hubName, { kind: "set-home", bics: [bicOf(bank)], ...step }) === "";
  }

  private link(end: string, other: string): void {
    this.linked.govern(end, this.linked.trust(end, other));
  }

  private relay(from: string, to: string): void {
    const name = from === hubName ? to : from;
    if (this.isRetired(name)) return;
    for (const [end, other] of [
      [from, to],
      [to, from],
    ] as const) {
      const trusted = findLink(this.stateOf(end).links, name)!.peer;
      if (trusted.chainId !== this.stateOf(other).chainId || trusted.time + 10 * dayMs < this.linked.now)
        this.link(end, other);
    }
    const outboxOf = () => findLink(this.stateOf(from).links, name)!.outbox;
    const key = `${this.stateOf(from).chainId} ${this.stateOf(to).chainId} ${Math.floor(this.linked.now / dayMs)}`;
    // Like a relayer, it carries no outbox twice. That saves most of the time.
    if (this.carried.get(key) === outboxOf() && !this.stateOf(from).links!.unswept) return;
    if (this.linked.relay(from, to) === "packet-taken") this.carried.set(key, outboxOf());
    this.observe();
  }

  private relayAll(): void {
    for (let round = 0; round < 2; round++) {
      for (const name of shardNames) this.relay(name, hubName);
      for (const name of shardNames) this.relay(hubName, name);
    }
  }

  private holdings(): Holding[] {
    return chainNames.flatMap((name) =>
      holdingsOn(this.stateOf(name), this.linked.ledger(name).accounts, this.linked.chain(name).now()),
    );
  }

  private listOpenMoves = () => [...firstHomes.keys()].filter((bank) => hasOpenMove(this.stateOf, bank));

  /** Does what the guide asks of governors after a restore, and relays until nothing changes. */
  private rest(): void {
    for (const { shard, bank } of this.listStops()) this.suspend(shard, bank, false);
    for (let round = 0, before = ""; round < maxRounds && before !== this.describe(); round++) {
      before = round === 0 ? "" : this.describe();
      this.relayAll();
      for (const bank of this.listOpenMoves())
        if (dueStep(this.stateOf(hubName), bank) && this.stepMove(bank, hubName)) before = "";
      if (before === this.describe() && this.helpHub()) before = "";
    }
    this.books.enter({ kind: "rest" });
  }

  /**
   * A restored hub withholds what was paid with funding or a debit cap that it has lost, and disputes a debt that it
   * cannot explain. Returns whether an order was granted.
   */
  private helpHub(): boolean {
    const { links } = this.stateOf(hubName);
    if (!links!.all.some(({ withheld }) => withheld)) return false;
    // The hub books what it has withheld with the next packet, even one that has nothing new.
    this.carried.clear();
    const count = this.books.entries.length;
    for (const transfer of this.books.listUndone()) if (transfer.debtor === undefined) this.govern(transfer);
    for (const [bank, amount] of this.books.caps.entries())
      if (amount > this.linked.ledger(hubName).accounts.columns.debitCap[bank]!)
        this.play({ kind: "cap", bank, amount });
    if (this.books.entries.length > count) return true;
    for (const bank of listDisputed(this.stateOf(hubName))) {
      const kind = isMoving(this.bankAtHub(bank)) ? "fund" : "cap";
      this.play({ kind, bank, amount: this.books.caps[bank]! + 1_000 });
    }
    return this.books.entries.length > count;
  }

  private checkRest(): Finding[] {
    const homes = firstHomes.map((_, bank) => homeOf(this.bankAtHub(bank)));
    const open = this.listOpenMoves().map((bank) => `the move of bank ${bank} does not end`);
    return [
      ...open.map((detail) => ({ rule: "money arrives", detail }) as const),
      ...this.books.checkRest(
        this.holdings().filter(({ chain }) => !this.isRetired(chain)),
        homes,
      ),
    ];
  }

  describe = (): string => `${describeHoldings(this.holdings())} | books ${this.books.balances.join(" ")}`;
}

const euro = (bank: number) => ({ institution: bicOf(bank), currency: "EUR" });

const endsOf = ({ shard, toHub }: { shard: string; toHub: boolean }): [from: string, to: string] =>
  toHub ? [shard, hubName] : [hubName, shard];
