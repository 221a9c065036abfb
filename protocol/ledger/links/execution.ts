/** The part of links in a block: packets are judged among its messages, and take effect after its last payment. */
import type { PaymentMessage } from "../../codec/payment-message.ts";
import type { Header } from "../../consensus/types.ts";
import { canonicalJson } from "../canonical-json.ts";
import { followGovernance } from "../payments/pending/execution.ts";
import { refuse, type SignatureChecks } from "../proofs/validator-set-handover.ts";
import type { Accounts } from "../state/accounts/accounts.ts";
import type { ChainState } from "../state/chain-state.ts";
import { isMoving, nameOf, recentHomeOf } from "../state/links/homes.ts";
import { type Departures, findLink, type Link, type Links, type Outbox, withLink } from "../state/links/state.ts";
import { sweepIntervalMs } from "../state/links/timing.ts";
import { decodeTotals, encodeTotals } from "../state/links/totals.ts";
import type { PendingTable } from "../state/pending/table.ts";
import { receiptCode } from "../state/receipt-codes.ts";
import type { Sweep } from "../trees/chain-receipts.ts";
import { adoptPage, type LinkedState } from "./adoption.ts";
import { buildDirectory, type Directory } from "./directory.ts";
import { judgePacket, type PacketVerdict, type Receiver, type TakenPacket } from "./judgement.ts";
import { departingShare, releaseShares } from "./moved-shares.ts";
import { endRecoveries, reportRecovery } from "./recovery.ts";
import { hear, Roster } from "./roster.ts";
import { coverDebitCaps, followHub, followShard, SweepBook, sweep } from "./sweeps.ts";

/** BLS checks, and packets taken or refused, that one block pays for together. Further packets are stale. */
export const maxChecksPerBlock = 256;
/** BLS checks of one packet: a certificate for each handover, and a proof of possession for each new signer. */
export const maxChecksPerPacket = 128;
/** Directories that a header's root may still name. */
const keptDirectories = 16;

const codes = {
  taken: receiptCode("packet-taken"),
  stale: receiptCode("packet-stale"),
  refused: receiptCode("packet-refused"),
};

const tooCostly = refuse(`it needs more than ${maxChecksPerPacket} signature checks: renew the link with set-link`);

/** Returns checks that fail, at no cost, once `mayCheck` says no. */
const metered = (checks: SignatureChecks, mayCheck: () => boolean): SignatureChecks => ({
  verifyCertificate: (...given) => mayCheck() && checks.verifyCertificate(...given),
  provesPossession: (...given) => mayCheck() && checks.provesPossession(...given),
});

type BlockSoFar = Pick<Receiver, "checks" | "served">;

const isLinked = (state: ChainState): state is LinkedState => state.links !== undefined;

/**
 * Returns whether a block's governance has left a link and the copy of the directory alone. Otherwise the block drops the
 * link's packet, which would undo the action: keys that `set-link` replaces could keep themselves trusted.
 */
function isUntouched(name: string, before: Links, after: Links | undefined): boolean {
  return findLink(after, name) === findLink(before, name) && after?.copy === before.copy;
}

/** What a ledger keeps in memory for its links. All of it follows from the state. */
export class LinkExecution {
  private readonly accounts: Accounts;
  private readonly table: PendingTable;
  private readonly checks: SignatureChecks;
  private readonly roster: Roster;
  private readonly directories = new Map<string, Directory>();
  private published: readonly unknown[] | undefined;
  /** The block's packets by their link's name, each with the links against which it was judged. */
  private readonly taken = new Map<string, TakenPacket & { readonly judgedWith: Links }>();
  private checksLeft = maxChecksPerBlock;

  constructor(accounts: Accounts, table: PendingTable, checks: SignatureChecks) {
    this.accounts = accounts;
    this.roster = new Roster(accounts);
    this.table = table;
    this.checks = checks;
  }

  /** Returns what a block of this time (ms) would make of the packet. Changes nothing. */
  judge(state: ChainState, message: PaymentMessage, time: number, block?: BlockSoFar): PacketVerdict {
    const { checks = this.checks, served = new Map() } = block ?? {};
    if (!isLinked(state)) return refuse("this chain has no links");
    const { accounts, roster } = this;
    let left = maxChecksPerPacket;
    const bounded = metered(checks, () => left-- > 0);
    const verdict = judgePacket({ state, accounts, roster, checks: bounded, served, time }, message);
    return left < 0 ? tooCostly : verdict;
  }

  /** Judges a packet of the current block, and returns its receipt code. A link takes one packet in a block. */
  receive(state: ChainState, message: PaymentMessage, time: number): number {
    const mayCheck = () => this.checksLeft-- > 0;
    if (this.checksLeft <= 0) return codes.stale;
    const verdict = this.judge(state, message, time, { checks: metered(this.checks, mayCheck), served: this.taken });
    // Anyone can make copies of a genuine packet, which must not use up what the other links need.
    if (verdict.kind === "stale" || !mayCheck()) return codes.stale;
    if (verdict.kind === "taken") this.taken.set(verdict.link.name, { ...verdict, judgedWith: state.links! });
    return codes[verdict.kind];
  }

  /** Returns a recent directory of this hub by its hash. */
  directory = (hash: string | undefined): Directory | undefined => this.directories.get(hash ?? "");

  /** Ends a block after its governance. `isBusy`: it had messages or resolutions. Returns the receipts of its sweeps. */
  finish(first: ChainState, header: Header, { isBusy, isGoverned }: { isBusy: boolean; isGoverned: boolean }) {
    const packets = [...this.taken.values()].filter(({ link, judgedWith }) =>
      isUntouched(link.name, judgedWith, first.links),
    );
    this.taken.clear();
    this.checksLeft = maxChecksPerBlock;
    if (!isLinked(first)) return { state: first, sweeps: [] };
    let state = packets.reduce((next, packet) => this.adopt(next, packet, header.time), first);
    const book = new SweepBook(state, this.accounts);
    for (const packet of packets) state = this.credit(first, state, packet, book);
    // A change of homes leaves together with the money that it sends after a bank.
    const isUrgent = isGoverned || state.institutions !== first.institutions;
    const isUnswept = isBusy || isUrgent || state.links.unswept;
    if (isUnswept && (isUrgent || header.time >= state.links.sweptAt + sweepIntervalMs(state.links)))
      state = this.sweep(state, header, book);
    else if (isUnswept && !state.links.unswept) state = { ...state, links: { ...state.links, unswept: true } };
    // The sweep may have ended the hub's wait, and the same outbox must have the directory that says so.
    if (!state.links.shard) state = this.publishDirectory(state, isGoverned);
    const { sweeps } = book;
    return { state: sweeps.length > 0 ? withSweeps(state, book.issued, sweeps, this.accounts.count) : state, sweeps };
  }

  private adopt(before: LinkedState, { directory, outbox }: TakenPacket, time: number): LinkedState {
    if (!directory) return before;
    const state = directory.pages.reduce((next, page) => adoptPage(next, this.accounts, page, time), before);
    followGovernance(this.table, before, state, time);
    const heard = directory.isWhole && outbox.heard && { awaitsHub: undefined, formerHubs: outbox.formerHubs };
    const all = [{ ...state.links.all[0]!, recovering: directory.isWhole ? undefined : (true as const) }];
    const shared = this.roster.sharedWith(state, outbox.size);
    const { copy, completeAt } = directory;
    // The hub's time counts, so a packet that was held back is as old as it was. A clock that runs ahead gains nothing.
    const directoryAt = completeAt === undefined ? state.links.directoryAt : Math.min(completeAt, time);
    return { ...state, links: { ...state.links, ...heard, all, copy, shared, directoryAt } };
  }

  private credit(
    before: LinkedState,
    state: LinkedState,
    { link, outbox, directory }: TakenPacket,
    book: SweepBook,
  ): LinkedState {
    const now = findLink(state.links, link.name)!;
    const { peer, height, time } = link;
    const booked = directory
      ? followHub(book, before, state, outbox)
      : { ...followShard(book, state, now, outbox), ahead: now.recovering && outbox.ahead };
    const read = { ...hear(booked, outbox), peer, height, time, departures: outbox.departures };
    return { ...state, links: withLink(state.links, read) };
  }

  private publishDirectory(state: LinkedState, isGoverned: boolean): LinkedState {
    // Only governance changes an account's settings, which the state does not have.
    const { institutions, calendars, governance, links } = state;
    const basis = [institutions, calendars, governance.keys, governance.threshold, links.awaitsShards];
    if (!isGoverned && this.published?.every((part, i) => part === basis[i])) return state;
    const directory = buildDirectory(state, this.accounts);
    this.published = basis;
    this.directories.delete(directory.hash);
    this.directories.set(directory.hash, directory);
    if (this.directories.size > keptDirectories) this.directories.delete(this.directories.keys().next().value!);
    const news = { directory: directory.hash, size: this.roster.size(state) };
    const all = coverDebitCaps(state, this.accounts).map((link) => (link.retired ? link : announce(link, news)));
    return { ...state, links: { ...state.links, all } };
  }

  private sweep(before: LinkedState, header: Header, book: SweepBook): LinkedState {
    const state = before.links.shard ? before : endRecoveries(before);
    const departures = findDepartures(state, this.table, header);
    const report = state.links.shard && { departures, ...this.roster.report(state) };
    const all = sweep(book, state).map((link) => announce(link, { ...report, ...reportRecovery(state.links, link) }));
    const movedAt = advancesMove(state, departures, header) ? header.height : state.links.movedAt;
    const links = { ...state.links, all, departures, movedAt, sweptAt: header.time, unswept: undefined };
    return { ...state, shares: releaseShares(state, departures), links };
  }
}

/** Keeps the link's object, and so its hashes, if its outbox says this already. */
function announce(link: Link, news: Partial<Outbox>): Link {
  const isKnown = Object.entries(news).every(
    ([field, value]) => canonicalJson(link.outbox[field as keyof Outbox] ?? null) === canonicalJson(value ?? null),
  );
  return isKnown ? link : { ...link, outbox: { ...link.outbox, ...news } };
}

/** Lists a departure for as long as a restored hub may have to finish the move again. */
function findDepartures(state: LinkedState, table: PendingTable, { height, time }: Header) {
  const departures: Departures = {};
  const toHub = state.links.shard ? state.links.all[0] : undefined;
  for (const [index, bank] of state.institutions.entries()) {
    if (bank.formerHomes?.at(-1)?.name !== nameOf(state)) continue;
    if (!isMoving(bank) && !recentHomeOf(bank, state.duplicateWindow, time) && !toHub?.ahead?.[index]) continue;
    const moves = isMoving(bank) ? bank.moves! : bank.moves! - 1;
    const known = state.links.departures[index];
    // It stays while the bank's later requests for funding wait here, or each of them would bring on a checkpoint.
    if (known?.moves === moves) {
      departures[index] = known;
      continue;
    }
    // The new home knows nothing of this shard's own suspension.
    if (state.links.suspensions?.[index]) continue;
    if (table.sentBy(index, "holds") + table.sentBy(index, "waiting") > 0) continue;
    // The bank's debts must leave with its departure, and they wait for the whole directory.
    if (!toHub?.recovering) departures[index] = { moves, height, ...departingShare(state, bank.bic) };
  }
  // Shares are divided anew for each new object.
  return canonicalJson(departures) === canonicalJson(state.links.departures) ? state.links.departures : departures;
}

/** Returns whether this block adds a departure or, at the hub, takes the first step of a move. */
function advancesMove({ links, institutions }: LinkedState, departures: Departures, { height, time }: Header): boolean {
  if (Object.values(departures).some((departure) => departure.height === height)) return true;
  return !links.shard && institutions.some((bank) => isMoving(bank) && bank.formerHomes?.at(-1)?.leftAt === time);
}

function withSweeps(state: LinkedState, issued: ChainState["issued"], sweeps: readonly Sweep[], accounts: number) {
  const swept = decodeTotals(state.links.swept, accounts);
  for (const [account, amount] of sweeps) swept[account]! += BigInt(amount);
  return { ...state, issued, links: { ...state.links, swept: encodeTotals(swept) } };
}
