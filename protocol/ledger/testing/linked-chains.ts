/** A hub and its shards as ledgers with real certificates and one clock. Packets travel only when a test says so. */
import { buildPacketMessage } from "../../codec/link-packet.ts";
import { checkMessage, type PaymentMessage } from "../../codec/payment-message.ts";
import { unwrap } from "../../codec/testing/unwrap.ts";
import type { SettlementLedger } from "../block-execution.ts";
import type { CopyProgress } from "../links/directory.ts";
import { encodePacket } from "../links/packet.ts";
import type { GenesisDocument } from "../state/genesis.ts";
import type { ActionDocument } from "../state/governance/action.ts";
import { hubName, peerOf } from "../state/links/peer.ts";
import { findLink } from "../state/links/state.ts";
import { sweepIntervalMs } from "../state/links/timing.ts";
import { receiptOf } from "../state/receipt-codes.ts";
import { testGenesis } from "./chain.ts";
import { createSignedChain, membersNamed, proveHeight, restorePoint, type SignedChain } from "./signed-chain.ts";

/** Returns the BIC of a test bank by its index, below 17,576. */
export const bicOf = (bank: number): string =>
  `Q${[676, 26, 1].map((unit) => String.fromCharCode(65 + (Math.floor(bank / unit) % 26))).join("")}DEFFXXX`;

/** Returns banks with these homes, each with one account in EUR, whose index is the bank's. */
export function banksAt(homes: readonly string[], openingBalance: number): Partial<GenesisDocument> {
  const keyOf = (bank: number) => (1_000 + bank).toString(16).padStart(64, "0");
  return {
    institutions: homes.map((home, i) => ({ bic: bicOf(i), key: keyOf(i), ...(home !== hubName && { home }) })),
    accounts: homes.map((_, i) => ({ institution: bicOf(i), currency: "EUR", openingBalance })),
  };
}

export class LinkedChains {
  readonly chains = new Map<string, SignedChain>();
  /** Block time of the next block on any chain, ms. */
  now: number;
  private restores = 0;

  /** Links the shards, and relays until they have the directory and their banks' money. */
  constructor(shards: readonly string[], banks: Partial<GenesisDocument>) {
    const hub = createSignedChain(testGenesis({ members: membersNamed(hubName), ...banks }));
    this.chains.set(hubName, hub);
    this.now = hub.now();
    for (const name of shards) this.add(name);
    this.relayAll();
  }

  get shards(): string[] {
    return [...this.chains.keys()].filter((name) => name !== hubName);
  }

  chain = (name: string): SignedChain => this.chains.get(name)!;
  ledger = (name: string): SettlementLedger => this.chain(name).ledger();
  balance = (name: string, account: number): number => this.ledger(name).accounts.columns.balance[account]!;
  peer = (name: string) => peerOf({ config: this.ledger(name).epochConfig, time: this.now });
  proof = (name: string) => proveHeight(this.ledger(name), this.ledger(name).executed.height, this.chain(name).now());

  add(name: string): void {
    this.govern(hubName, this.create(name));
  }

  /** Starts a shard, and returns the action with which the hub links it. */
  create(name: string, verifyCertificate?: Parameters<typeof createSignedChain>[2]): ActionDocument {
    const shard = { name, hub: this.peer(hubName) };
    const empty = { institutions: [], accounts: [], time: this.now };
    const genesis = testGenesis({ members: membersNamed(name), shard, ...empty });
    this.chains.set(name, createSignedChain(genesis, undefined, verifyCertificate));
    return this.trust(hubName, name);
  }

  /** Executes a block, and returns the names of its messages' first receipts. */
  execute(name: string, messages: readonly PaymentMessage[] = [], actions: readonly ActionDocument[] = []): string[] {
    const chain = this.chain(name);
    this.now += 1;
    // The chain adds a second of its own.
    chain.wait(this.now - chain.now() - 1_000);
    chain.execute(messages, actions);
    return chain.newest().messages.map(({ codes }) => receiptOf(codes[0]!)!.name);
  }

  /** Returns why the action is refused; "" if it is granted. */
  govern(name: string, action: ActionDocument): string {
    this.execute(name, [], [action]);
    return this.chain(name).newest().governance[0]!.reason;
  }

  /** Returns the newest packet from one chain for another, as a relayer gets it. */
  packet(
    from: string,
    to: string,
    copy: CopyProgress = this.ledger(to).state.links?.copy,
    proof = this.proof(from),
  ): PaymentMessage {
    const ledger = this.ledger(from);
    const { height } = ledger.executed;
    const name = from === hubName ? to : from;
    const given = ledger.outboxProof(name, height, copy)!;
    const packet = encodePacket(given, proof, []);
    const { peer } = ledger.state.links!.all.find((link) => link.name === name)!;
    return unwrap(checkMessage(buildPacketMessage(peer.chainId, packet)));
  }

  /** Lets a sweep's interval pass on the sender, and delivers its packet. Returns the receipt's name. */
  relay(from: string, to: string): string {
    this.now += sweepIntervalMs(this.ledger(from).state.links ?? {});
    this.execute(from);
    return this.execute(to, [this.packet(from, to)])[0]!;
  }

  /** Relays often enough for all money to reach its home. */
  relayAll(): void {
    for (let round = 0; round < 2; round++) {
      for (const name of this.shards) this.relay(name, hubName);
      for (const name of this.shards) this.relay(hubName, name);
    }
  }

  /** Takes a checkpoint. The function that it returns replaces the chain by one restored from it, not yet linked. */
  checkpoint(name: string, corrections?: ActionDocument[], shards?: string[]): () => void {
    const point = restorePoint(this.ledger(name), `${name}-restored-${++this.restores}`, 0, corrections, shards);
    return () => void this.chains.set(name, createSignedChain(...point));
  }

  /** Returns the action with which one end of a link names the other's present chain. */
  trust(at: string, other: string) {
    const name = at === hubName ? other : at;
    const trusting = findLink(this.ledger(at).state.links, name)?.peer.chainId;
    return { kind: "set-link", name, peer: this.peer(other), ...(trusting && { trusting }) } as const;
  }

  /** Has both ends of a shard's link name each other's present chain. */
  relink(name: string): void {
    this.govern(hubName, this.trust(hubName, name));
    this.govern(name, this.trust(name, hubName));
  }
}
