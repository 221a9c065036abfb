/** Decides whether a chain takes a packet. Validators ask before they accept one, and every block asks again. */
import { toHex } from "../../codec/binary-reader-writer.ts";
import { packetOf } from "../../codec/link-packet.ts";
import type { PaymentMessage } from "../../codec/payment-message.ts";
import { type Refused, refuse, type SignatureChecks } from "../proofs/validator-set-handover.ts";
import type { Accounts } from "../state/accounts/accounts.ts";
import { type DirectoryCopy, findLink, type Link, type Outbox } from "../state/links/state.ts";
import { checkPages, type LinkedState } from "./adoption.ts";
import { decodeIndex, decodePage, hashOf, type Page, pagesDue } from "./directory.ts";
import { type Packet, readPacket, verifyPacket } from "./packet.ts";
import { checkReport } from "./recovery.ts";
import { checkRivals, type Roster, type Served } from "./roster.ts";

export interface TakenPacket {
  readonly kind: "taken";
  /** With its trust, height and time moved on. */
  readonly link: Link;
  readonly outbox: Outbox;
  /** From the hub. */
  readonly directory?: {
    /** To adopt. */
    readonly pages: readonly Page[];
    readonly copy: DirectoryCopy;
    /** Whether the shard then has the hub's banks, accounts and homes: it has ended a pass of this revision. */
    readonly isWhole: boolean;
    /** If the packet ends a pass: the hub's block time up to which the shard then has every change, ms. */
    readonly completeAt: number | undefined;
  };
}

/** `stale`: the packet may be genuine, but it brings nothing now. A newer one will. */
export type PacketVerdict = TakenPacket | Refused | { readonly kind: "stale"; readonly reason: string };

export interface Receiver {
  readonly state: LinkedState;
  readonly accounts: Accounts;
  readonly roster: Roster;
  readonly checks: SignatureChecks;
  readonly served: Served;
  /** Block time, ms. */
  readonly time: number;
}

export const stale = (reason: string) => ({ kind: "stale", reason }) as const;

export function judgePacket(receiver: Receiver, message: PaymentMessage): PacketVerdict {
  const { state, checks, time } = receiver;
  const packet = readPacket(packetOf(message));
  if (packet.kind === "refused") return packet;
  const { outbox } = packet;
  const { header } = packet.proof;
  if (outbox.to !== state.chainId || toHex(message.header.chainId) !== state.chainId)
    return refuse(`it is for chain ${outbox.to}; after a restore, run swarm link renew`);
  const known = findLink(state.links, outbox.name);
  if (!known) return refuse(`there is no link ${outbox.name}`);
  if (known.retired) return refuse(`the shard ${known.name} is retired`);
  if (header.chainId !== known.peer.chainId)
    return refuse(`it is from chain ${header.chainId}, which ${known.name} does not trust; run swarm link renew`);
  if (header.rootHeight <= known.height) return stale(`the link has taken a packet of height ${known.height}`);
  if (receiver.served.has(known.name)) return stale("the link has taken a packet in this block");
  const trusted = verifyPacket(packet, known.peer, checks, time);
  if (trusted.kind === "refused") return trusted;
  const link = { ...known, peer: trusted.peer, height: header.rootHeight, time: header.time };
  const taken = { kind: "taken", link, outbox } as const;
  return state.links.shard ? judgeDirectory(receiver, packet, taken) : judgeAccounts(receiver, packet, taken);
}

/** Totals name accounts by index, which a restored hub may have lost or given to another bank. */
function judgeAccounts(receiver: Receiver, { outbox, pages }: Packet, taken: TakenPacket): PacketVerdict {
  const { state, roster, served } = receiver;
  if (pages.length > 0 || outbox.directory) return refuse("it is from a hub, and so is this chain");
  const conflict = roster.check(state, taken.link, outbox) || checkReport(state, taken.link, outbox);
  if (conflict) return refuse(conflict);
  const rivalry = checkRivals(state, outbox, served);
  if (rivalry) return refuse(rivalry);
  // Until it has compared the directory with its own, the shard's totals may have undone payments, and lack debts.
  return outbox.ahead ? taken : stale("the shard has to read this hub's directory first");
}

/** A relayer cannot leave pages out, or it could keep a suspension away while the link looked fresh. */
function judgeDirectory({ state, accounts }: Receiver, packet: Packet, taken: TakenPacket): PacketVerdict {
  const index = hashOf(packet.index) === packet.outbox.directory ? decodeIndex(packet.index) : undefined;
  if (!index) return refuse("it lacks the index of the hub's directory");
  const { copy: before } = state.links;
  const { due, beginsPass, rowsRead } = pagesDue(index, before);
  const given = new Map(packet.pages.map((bytes) => [hashOf(bytes), bytes]));
  const known = new Set([...(before?.pages ?? []), ...due]);
  const held = index.pages.map(([hash]) => hash).filter((hash) => known.has(hash));
  // Books read the accounts from the packet, so it has no page that stays unadopted.
  if (!due.every((hash) => given.has(hash)) || !given.keys().every((hash) => held.includes(hash)))
    return stale("it has other pages of the directory than those that are due");
  const pages = due.map((hash) => decodePage(given.get(hash)!));
  if (!pages.every((page) => page !== undefined)) return refuse("a page of the directory is malformed");
  const conflict = checkPages(state, accounts, pages);
  if (conflict) return refuse(conflict);
  const { revision } = index;
  const { time, recovering } = taken.link;
  const copy = { pages: held, revision, rowsRead, begunAt: beginsPass ? time : before!.begunAt };
  const endsPass = rowsRead === 0;
  const isWhole = endsPass || (!recovering && before?.revision === revision);
  const completeAt = held.length === index.pages.length ? time : endsPass ? copy.begunAt : undefined;
  return { ...taken, directory: { pages, copy, isWhole, completeAt } };
}
