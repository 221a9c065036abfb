/**
 * A hub and its shards under full load: real ledgers and certificates on a virtual clock. Consensus and the network
 * are replaced by `delays`.
 */
import { assert } from "../../lib/assert.ts";
import { createRandom } from "../../lib/random.ts";
import { buildPacketMessage } from "../../protocol/codec/link-packet.ts";
import { checkMessage } from "../../protocol/codec/payment-message.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import { defaultParameters, tickMs } from "../../protocol/consensus/parameters.ts";
import type { SettlementLedger } from "../../protocol/ledger/block-execution.ts";
import { encodePacket } from "../../protocol/ledger/links/packet.ts";
import type { RangeProof } from "../../protocol/ledger/proofs/block-range-codec.ts";
import { hubName } from "../../protocol/ledger/state/links/peer.ts";
import { findLink, type Outbox } from "../../protocol/ledger/state/links/state.ts";
import { nextSweep, relayIntervalMs, relayRoundMs } from "../../protocol/ledger/state/links/timing.ts";
import { receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import { message } from "../../protocol/ledger/testing/chain.ts";
import { proveHeight, type SignedChain } from "../../protocol/ledger/testing/signed-chain.ts";
import { isSampled, linkChains } from "./setup.ts";

/** All in ms. */
export const delays = {
  /** From a chain's first waiting message, or from its tick, to the settled block. */
  block: 200,
  /** From a relayer's turn until the receiver has the packet. Without news, it waits for its next turn. */
  poll: 100,
  tick: tickMs(defaultParameters),
};
export const banksPerShard = 5;
/** Each admits and builds its share of a chain's packets. */
export const validators = 4;

const stepMs = 50;
const openingBalance = 1_000_000_000;
const packetTaken = receiptCode("packet-taken");

/** A file in which the first bank of the shard `from` pays one cent to every other bank. */
interface PaymentFile {
  readonly from: Chain;
  readonly paidAt: number;
}

interface Waiting {
  readonly bytes: Uint8Array;
  readonly arrivesAt: number;
  /** The files whose money it brings. */
  readonly files: readonly PaymentFile[];
  readonly isPacket: boolean;
}

/** A settled height under a later header. `files`: how many of the chain's its outboxes hold. */
interface Provable {
  readonly ledger: SettlementLedger;
  readonly time: number;
  readonly files: number;
  proof?: RangeProof;
}

interface Chain {
  readonly name: string;
  readonly signed: SignedChain;
  /** The paying bank's account; -1 at the hub. */
  readonly payer: number;
  /** Whether its CPU time counts. */
  readonly isTimed: boolean;
  waiting: Waiting[];
  /** The files whose money has to leave this chain, in order, and how many of them are swept. */
  readonly files: PaymentFile[];
  swept: number;
  /** Files of others that have reached this shard. */
  received: number;
  /** Packets that have been sent to it. */
  packets: number;
  provable?: Provable;
}

/** One direction of a link. */
interface Relayer {
  readonly name: string;
  readonly from: Chain;
  readonly to: Chain;
  readonly intervalMs: number;
  turnAt: number;
  sent: { readonly outbox: Outbox; readonly files: number };
}

/** Times in ms: thread CPU time, and virtual time for `latencies`. */
const emptyTally = () => ({
  cpu: { hub: { check: 0, admit: 0, execute: 0, build: 0 }, shards: { check: 0, admit: 0, execute: 0, build: 0 } },
  hubBlocks: 0,
  packets: { toHub: { count: 0, bytes: 0 }, fromHub: { count: 0, bytes: 0 } },
  /** From each file until a shard can spend its part. */
  latencies: [] as number[],
});
export type Tally = ReturnType<typeof emptyTally>;

function cpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

export class Network {
  /** Every shard pays every bank once in this time, ms. */
  readonly roundMs: number;
  readonly banks: number;
  readonly timedShards: number;
  private readonly hub: Chain;
  private readonly shards: readonly Chain[];
  private readonly relayers: readonly Relayer[];
  private readonly paysAt: number[];
  private tally = emptyTally();
  private now: number;
  private payments = 0;

  constructor(count: number) {
    const names = Array.from({ length: count }, (_, i) => `p${i}`);
    const homes = names.flatMap((name) => Array<string>(banksPerShard).fill(name));
    const linked = linkChains(names, homes, openingBalance);
    const chainOf = (name: string, isTimed: boolean): Chain => {
      const empty = { waiting: [], files: [], swept: 0, received: 0, packets: 0 };
      return { name, signed: linked.chain(name), payer: homes.indexOf(name), isTimed, ...empty };
    };
    this.hub = chainOf(hubName, true);
    this.shards = names.map((name, i) => chainOf(name, isSampled(i)));
    this.timedShards = this.shards.filter(({ isTimed }) => isTimed).length;
    this.banks = homes.length;
    this.roundMs = relayIntervalMs(count);
    this.now = linked.now;
    const random = createRandom(1);
    const relayer = (from: Chain, to: Chain): Relayer => {
      const intervalMs = relayIntervalMs(to.signed.ledger().state.links!.all.length);
      const name = from === this.hub ? to.name : from.name;
      const sent = { outbox: findLink(from.signed.ledger().state.links, name)!.outbox, files: 0 };
      return { name, from, to, intervalMs, turnAt: this.now + random() * intervalMs, sent };
    };
    this.relayers = this.shards.flatMap((each) => [relayer(each, this.hub), relayer(this.hub, each)]);
    this.paysAt = names.map(() => this.now + random() * this.roundMs);
  }

  /** Lets so much virtual time pass under load, and returns what happened in it. */
  run(ms: number): Tally {
    this.tally = emptyTally();
    for (const end = this.now + ms; this.now < end; this.step())
      for (const [i, shard] of this.shards.entries()) {
        if (this.paysAt[i]! > this.now) continue;
        this.paysAt[i]! += this.roundMs;
        this.pay(shard);
      }
    return this.tally;
  }

  /** Relays without load until all money is at home. Throws unless it adds up. */
  drain(): Tally {
    this.tally = emptyTally();
    const isBusy = ({ waiting }: Chain) => waiting.length > 0;
    const sent = () => this.shards.reduce((sum, { files }) => sum + files.length, 0);
    const lacksFiles = (all: number) => this.shards.some(({ files, received }) => files.length + received < all);
    for (const end = this.now + 60_000; this.shards.some(isBusy) || lacksFiles(sent()); this.step())
      assert(this.now < end, "all money arrives within a minute");
    const all = sent();
    for (const { name, signed, payer, files } of [this.hub, ...this.shards])
      for (let account = 0; account < this.banks; account++) {
        const isAtHome = name !== hubName && account >= payer && account < payer + banksPerShard;
        const expected = isAtHome ? openingBalance + all - (account === payer ? files.length * this.banks : 0) : 0;
        const balance = signed.ledger().accounts.columns.balance[account];
        assert(balance === expected, `account ${account} holds ${balance} in ${name}, and should hold ${expected}`);
      }
    return this.tally;
  }

  get hubLedger(): SettlementLedger {
    return this.hub.signed.ledger();
  }

  private step(): void {
    this.now += stepMs;
    for (const chain of [this.hub, ...this.shards])
      if (this.nextProposal(chain) + delays.block <= this.now) this.execute(chain);
    for (const relayer of this.relayers) {
      if (relayer.turnAt > this.now) continue;
      const { sent, intervalMs } = relayer;
      this.relay(relayer);
      const rounds = relayer.sent === sent ? 1 : Math.ceil(intervalMs / relayRoundMs);
      relayer.turnAt += rounds * relayRoundMs;
    }
  }

  /** A chain rests unless it has messages, a block whose root no header names, or something to sweep. */
  private nextProposal({ signed, waiting }: Chain): number {
    const newest = signed.now();
    const due = signed.newest().messages.length > 0 ? 0 : nextSweep(signed.ledger().state.links, newest);
    const arrivals = waiting.map(({ arrivesAt }) => Math.max(arrivesAt, newest));
    return Math.min(Math.max(due, newest + delays.tick), ...arrivals);
  }

  private timed<Result>(chain: Chain, part: keyof Tally["cpu"]["hub"], work: () => Result, share = 1): Result {
    if (!chain.isTimed) return work();
    const began = cpuMs();
    const result = work();
    this.tally.cpu[chain === this.hub ? "hub" : "shards"][part] += share * (cpuMs() - began);
    return result;
  }

  private pay(from: Chain): void {
    const others = Array.from({ length: this.banks }, (_, bank) => bank).filter((bank) => bank !== from.payer);
    const payments = others.map((creditor) => ({ id: ++this.payments, debtor: from.payer, creditor, amount: 1 }));
    const header = { institution: from.payer, expiry: this.now + 3_600_000 };
    const { bytes } = message(from.signed, `file ${this.payments}`, payments, header);
    from.waiting.push({ bytes, arrivesAt: this.now, files: [{ from, paidAt: this.now }], isPacket: false });
  }

  private execute(chain: Chain): void {
    const { signed } = chain;
    const isInBlock = ({ arrivesAt }: Waiting) => arrivesAt + delays.block <= this.now;
    const taken = chain.waiting.filter(isInBlock);
    chain.waiting = chain.waiting.filter((each) => !isInBlock(each));
    // The copy keeps the position, so that only headers which a relayer asks for have to be signed.
    chain.provable = { ledger: { ...signed.ledger() }, time: this.now, files: chain.swept };
    const messages = this.timed(chain, "check", () => taken.map(({ bytes }) => unwrap(checkMessage(bytes))));
    // The chain adds a second of its own.
    signed.wait(this.now - signed.now() - 1_000);
    this.timed(chain, "execute", () => signed.execute(messages));
    if (chain === this.hub) this.tally.hubBlocks += 1;
    for (const [i, { files, isPacket }] of taken.entries()) {
      const { codes } = signed.newest().messages[i]!;
      assert(
        codes.every((code) => code === (isPacket ? packetTaken : 0)),
        `${chain.name} gave the receipt ${codes[0]}`,
      );
      if (isPacket && chain !== this.hub) this.receive(chain, files);
      else chain.files.push(...files);
    }
    if (signed.ledger().state.links!.sweptAt === this.now) chain.swept = chain.files.length;
    if (chain !== this.hub) this.checkBalance(chain);
  }

  private receive(shard: Chain, files: readonly PaymentFile[]): void {
    for (const { from, paidAt } of files) {
      if (from === shard) continue;
      shard.received += 1;
      this.tally.latencies.push(this.now - paidAt);
    }
  }

  /** Shows that a file counts as received in just the block that credits its money. */
  private checkBalance({ name, signed, payer, files, received }: Chain): void {
    const balance = signed.ledger().accounts.columns.balance[payer + 1];
    assert(balance === openingBalance + files.length + received, `${name} has credited what it has received`);
  }

  private relay(relayer: Relayer): void {
    const { name, from, to, sent } = relayer;
    const { provable } = from;
    if (!provable) return;
    const { ledger, files } = provable;
    const { height } = ledger.executed;
    const { outbox } = findLink(ledger.state.links, name)!;
    if (outbox === sent.outbox) return;
    provable.proof ??= proveHeight(ledger, height, provable.time - 1);
    const { proof } = provable;
    const { copy } = to.signed.ledger().state.links!;
    const build = () => {
      const given = ledger.outboxProof(name, height, copy)!;
      const packet = encodePacket(given, { ...proof, ...ledger.stateProof(height, height) }, []);
      return buildPacketMessage(to.signed.chainId, packet);
    };
    const bytes = this.timed(from, "build", build, 1 / validators);
    if (to.isTimed && ++to.packets % validators === 0) this.timed(to, "admit", () => this.admit(to, bytes));
    const brought = from.files.slice(sent.files, files);
    to.waiting.push({ bytes, arrivesAt: this.now + delays.poll, files: brought, isPacket: true });
    relayer.sent = { outbox, files };
    const counted = this.tally.packets[to === this.hub ? "toHub" : "fromHub"];
    counted.count += 1;
    counted.bytes += bytes.length;
  }

  private admit({ signed, name }: Chain, bytes: Uint8Array): void {
    const verdict = signed.ledger().judgePacket(unwrap(checkMessage(bytes)));
    assert(verdict.kind === "taken", `${name} admits the packet`);
  }
}
