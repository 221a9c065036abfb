/**
 * Carries one direction of a link. The receiver verifies every packet, so a false answer costs only a round, and what
 * is remembered here only saves calls.
 */
import { tryParseJson } from "../../lib/json.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { packetOf, stalePacketCode } from "../../protocol/codec/link-packet.ts";
import { checkMessage } from "../../protocol/codec/payment-message.ts";
import { type CopyProgress, decodeIndex } from "../../protocol/ledger/links/directory.ts";
import { readPacket } from "../../protocol/ledger/links/packet.ts";
import { findLink, type Link, linksSchema, maxLinks, outboxHash } from "../../protocol/ledger/state/links/state.ts";
import { relayIntervalMs } from "../../protocol/ledger/state/links/timing.ts";
import { SubmitResponse_Outcome } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { DirectionMonitor } from "./monitor.ts";
import type { Ask } from "./validators.ts";

export interface DirectionOptions {
  /** The link's. */
  readonly name: string;
  readonly sender: Ask;
  readonly receiver: Ask;
  readonly monitor: Pick<DirectionMonitor, "read" | "accepted">;
  /** Monotonic, ms. */
  readonly now: () => number;
}

/** A packet goes this often although the outbox is the same, ms. It renews the trust, and shows that the link works. */
const heartbeatMs = 15_000;
/** Time in which an accepted packet should have settled, ms. */
const settleMs = 2_000;
/** How often the receiver is read while nothing is due, ms. */
const idleReadMs = 2_000;

const notOpened = "the link is not opened yet: run swarm link add";

const readEnd = (ask: Ask, name: string) =>
  ask(async (source, options) => {
    const answer = await source.settlement.getLinks({ name }, options);
    // A hub that has only other links answers with an empty list, which the schema refuses.
    const links = linksSchema.safeParse(tryParseJson(answer.links)).data;
    return {
      validator: source.name,
      chainId: answer.chainId,
      link: findLink(links, name),
      copy: links?.copy,
      intervalMs: Math.min(answer.relayIntervalMs, relayIntervalMs(maxLinks)),
    };
  });

type End = Awaited<ReturnType<typeof readEnd>>;

/** Returns undefined if the outbox is the known one. Believes only the packet itself, which the receiver will verify. */
const fetchPacket = ({ sender, name }: DirectionOptions, link: Link, copy: CopyProgress, knownOutbox: string) =>
  sender(async ({ settlement }, options) => {
    const progress = copy && {
      heldPages: copy.pages.join(" "),
      revision: BigInt(copy.revision),
      rowsRead: copy.rowsRead,
    };
    const request = { name, fromEpoch: BigInt(link.peer.epoch), ...progress, knownOutbox };
    const { message } = await settlement.getPacket(request, options);
    if (message.length === 0) return undefined;
    const checked = checkMessage(message);
    const packet = checked.kind === "ok" ? readPacket(packetOf(checked.value)) : undefined;
    if (packet?.kind !== "packet") throw new Error("its packet is malformed");
    const { chainId, rootHeight: height } = packet.proof.header;
    const pages = decodeIndex(packet.index)?.pages.map(([hash]) => hash) ?? [];
    return { message, chainId, height, pages, outbox: toHex(outboxHash(packet.outbox)) };
  });

type Fetched = NonNullable<Awaited<ReturnType<typeof fetchPacket>>>;

/** Rejects with the reason why the sender has no packet, if its end of the link shows one. */
async function explain({ sender, name }: DirectionOptions, { peer }: Link, error: unknown): Promise<never> {
  const { link, chainId } = await readEnd(sender, name);
  if (!link) throw new Error(notOpened);
  if (chainId === peer.chainId) throw error;
  throw new Error(`the sender is chain ${chainId}; after a restore, run swarm link renew`);
}

function lacksPages(end: End, { pages }: Fetched): boolean {
  const held = new Set(end.copy?.pages);
  return !pages.every((hash) => held.has(hash));
}

/** Returns a function that makes one round. It rejects with the reason why a packet that may be due did not go. */
export function createDirection(options: DirectionOptions): () => Promise<void> {
  const { name, sender, receiver, monitor, now } = options;
  let idle: { readonly end: End; readonly until: number } | undefined;
  let accepted: (Fetched & { readonly at: number }) | undefined;
  let pausedUntil = -Infinity;

  /** Returns the outbox that needs no repeating; "" if any does. */
  function knownOutbox(end: End, link: Link): string {
    if (!accepted || now() >= accepted.at + heartbeatMs) return "";
    const isDone = link.height >= accepted.height && !link.withheld && !lacksPages(end, accepted);
    return isDone || now() < accepted.at + settleMs ? accepted.outbox : "";
  }

  async function submit(packet: Fetched, { intervalMs }: End): Promise<void> {
    pausedUntil = now() + intervalMs;
    const answer = await receiver(({ settlement }, call) => settlement.submit({ message: packet.message }, call));
    if (answer.reasonCode === stalePacketCode) return;
    if (answer.outcome !== SubmitResponse_Outcome.ACCEPTED) throw new Error(answer.reason);
    accepted = { ...packet, at: now() };
    monitor.accepted();
  }

  return async () => {
    if (now() < pausedUntil) return;
    const kept = idle && now() < idle.until ? idle : undefined;
    // Only a round that finds nothing to do keeps its reading.
    idle = undefined;
    const end = kept?.end ?? (await readEnd(receiver, name));
    const { link } = end;
    if (!kept) monitor.read(end.validator, link);
    if (!link) throw new Error(notOpened);
    const known = knownOutbox(end, link);
    const packet = await fetchPacket(options, link, end.copy, known).catch((error) => explain(options, link, error));
    if (!packet) {
      if (accepted && link.height >= accepted.height) idle = kept ?? { end, until: now() + idleReadMs };
      return;
    }
    if (packet.chainId !== link.peer.chainId || packet.height > link.height) return submit(packet, end);
    // Each part of a large directory needs a newer header, for which an idle hub would take long.
    if (lacksPages(end, packet)) await sender(({ settlement }, call) => settlement.requestBlocks({}, call));
  };
}
