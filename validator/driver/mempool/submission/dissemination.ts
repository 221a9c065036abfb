/**
 * Distributes this member's batches: each is made durable here while it is pushed to all other members. It is accepted
 * once members with F + 1 power hold it and its residency zone, if any, has certified it. It is then
 * announced to members that the push did not reach.
 */

import { encodeGossip } from "../../../../protocol/codec/gossip.ts";
import { encodeBatchPush } from "../../../../protocol/codec/peer-requests.ts";
import { isLargeBatch } from "../../../../protocol/consensus/batch-index.ts";
import { maxAllToAllMembers } from "../../../../protocol/consensus/parameters.ts";
import type { Digest, SeatIndex } from "../../../../protocol/consensus/types.ts";
import { powerOf } from "../../../../protocol/consensus/voting-power.ts";
import type { Network, PeerName } from "../../io-interfaces.ts";
import type { Limits } from "../../limits.ts";
import type { DriverContext } from "../../options.ts";
import { measureStage } from "../../stage-timing.ts";
import { type BatchStore, referenceOf } from "../batches/store.ts";
import type { ZoneCertifier } from "../zone-certifier.ts";
import type { SealedBatch } from "./sealer.ts";

export interface Dissemination {
  /** Resolves when the batch is accepted; never rejects. */
  disseminate(sealed: SealedBatch): Promise<void>;
  /** Pushes again what a member missed while it was disconnected. */
  connected(seat: SeatIndex): void;
  /** Notes that the batch's zone has certified it. */
  certified(digest: Digest): void;
  /** Ends the distribution of a batch that is in a final block. */
  done(digest: Digest): void;
  /** Number of own batches that are in no final block. */
  readonly size: number;
  /** Monotonic time since when the oldest of them could be ordered: a wait for a zone is no stall of the chain. */
  readonly waitingSince: number | undefined;
  /** Returns an own batch that the zone should have certified by now; undefined if there is none. */
  overdueIn(zone: string): Digest | undefined;
  /** Starts counting holders anew, because seats have new numbers. */
  epochChanged(): void;
}

export interface DisseminationOptions
  extends Pick<DriverContext, "clock" | "membership" | "feed" | "observe" | "onFatal"> {
  readonly network: Pick<Network, "request" | "broadcast" | "send">;
  readonly batches: BatchStore;
  readonly zoneCertifier: Pick<ZoneCertifier, "certifiedAt">;
  readonly limits: Pick<Limits, "requestTimeoutMs">;
}

interface InFlightBatch {
  readonly sealed: SealedBatch;
  readonly started: number;
  readonly holders: Set<SeatIndex>;
  /**
   * Failed pushes awaiting a retry, the newest for each member. Older ones end: otherwise a flapping member would be
   * pushed to ever more often.
   */
  readonly retrying: Map<PeerName, Encodings>;
  readonly accepted: () => void;
  done: boolean;
}

/** Returns the encoded push of a batch, for members inside or outside its zone. */
type Encodings = (inside: boolean) => Uint8Array;

/** Delay before a failed push is repeated, ms. It doubles each time while no final block has the batch. */
const initialRetryMs = 200;
const maxRetryMs = 5_000;
/** Members that have not answered by then, in ms, learn of the batch from its announcement. */
const announceAfterMs = 50;
/** Longest normal time from sealing a batch to its certificate, ms. Large files on busy members take seconds. */
const maxCertificationMs = 5_000;

export function createDissemination(options: DisseminationOptions): Dissemination {
  const { clock, network, batches, membership, feed, observe, limits } = options;
  const inFlight = new Map<Digest, InFlightBatch>();

  function recordHolder(entry: InFlightBatch, seat: SeatIndex): void {
    const { bytes, digest } = entry.sealed.batch;
    const { config, totals, self } = membership();
    const isQuorum = () => powerOf(config, entry.holders) >= totals.quorum;
    const wasQuorum = isQuorum();
    entry.holders.add(seat);
    // Leaders propose a large batch only once they hear that a quorum holds it.
    if (isLargeBatch({ bytes: bytes.length }) && isQuorum()) {
      if (!wasQuorum) network.broadcast(encodeAnnouncement(entry));
      // The core keeps no hint of a batch that is not durable here yet.
      if (!wasQuorum || seat === self) feed({ kind: "batch-hinted", digest, holders: [...entry.holders] });
    }
    acceptIfAvailable(entry);
  }

  function acceptIfAvailable(entry: InFlightBatch | undefined): void {
    if (!entry || entry.done || !isAccepted(options, entry)) return;
    const { digest } = entry.sealed.batch;
    entry.done = true;
    observe({ kind: "batch-available", digest, milliseconds: clock.now().monotonic - entry.started });
    entry.accepted();
    clock.after(announceAfterMs, () => inFlight.has(digest) && announce(options, entry));
  }

  /** Seat and zone are looked up each time, because a new epoch may have changed both for this peer. */
  async function push(entry: InFlightBatch, peer: PeerName, bytes: Encodings, delay: number): Promise<void> {
    const { batch, zone } = entry.sealed;
    const to = membership().seatOf(peer);
    if (to === undefined || !inFlight.has(batch.digest) || entry.holders.has(to)) return;
    if (delay > initialRetryMs && entry.retrying.get(peer) !== bytes) return;
    entry.retrying.delete(peer);
    const wasInside = membership().inZone(to, zone);
    const reply = await network.request(peer, "batch", bytes(wasInside), limits.requestTimeoutMs);
    const seat = membership().seatOf(peer);
    // A member that has joined the zone meanwhile got no private payloads with this push.
    if (reply.kind === "ok" && seat !== undefined && (wasInside || !membership().inZone(seat, zone)))
      return recordHolder(entry, seat);
    entry.retrying.set(peer, bytes);
    clock.after(delay, () => void push(entry, peer, bytes, Math.min(2 * delay, maxRetryMs)));
  }

  function pushToAll(entry: InFlightBatch): void {
    const bytes = createPushEncoder(options, entry.sealed);
    for (const { peer } of membership().others) void push(entry, peer, bytes, initialRetryMs);
  }

  return {
    async disseminate(sealed) {
      const { batch, zone, entries } = sealed;
      const started = clock.now().monotonic;
      const privates = entries.flatMap(({ submission }) => submission.private ?? []);
      const stored = { batch, authenticUnder: entries.map(({ submission }) => submission.key) };
      const { promise, resolve: accepted } = Promise.withResolvers<void>();
      const entry: InFlightBatch = { sealed, started, accepted, holders: new Set(), retrying: new Map(), done: false };
      inFlight.set(batch.digest, entry);
      // The batch is sent while it is being made durable here. A member answers only once it holds the batch.
      pushToAll(entry);
      void batches.store(stored, privates).then(() => {
        observe({ kind: "batch-stored", bytes: batch.bytes.length, payments: batch.payments, source: "own" });
        const { self } = membership();
        feed({ kind: "batch-held", batch: referenceOf(batch, zone), creator: self });
        if (self !== undefined) recordHolder(entry, self);
      }, options.onFatal);
      await promise;
    },
    connected(seat) {
      const peer = membership().peerOf(seat);
      if (peer === undefined) return;
      for (const entry of inFlight.values())
        void push(entry, peer, createPushEncoder(options, entry.sealed), initialRetryMs);
    },
    get size() {
      return inFlight.size;
    },
    get waitingSince() {
      return inFlight
        .values()
        .map((entry) => orderableSince(options, entry))
        .find((since) => since !== undefined);
    },
    overdueIn: (zone) => findOverdue(options, inFlight.values(), zone),
    certified: (digest) => acceptIfAvailable(inFlight.get(digest)),
    done(digest) {
      const entry = inFlight.get(digest);
      inFlight.delete(digest);
      if (!entry || entry.done) return;
      // The batch is in a final block, so a quorum has it, even if few answered.
      entry.done = true;
      entry.accepted();
    },
    epochChanged() {
      const { self } = membership();
      for (const entry of inFlight.values()) {
        entry.holders.clear();
        // A batch that is still being written would be lost in a power cut, so it does not count as held here.
        if (self !== undefined && batches.isHeld(entry.sealed.batch.digest)) entry.holders.add(self);
        pushToAll(entry);
      }
    },
  };
}

/** In a large set some answers are always under way, so only their members get the announcement. */
function announce({ network, membership }: DisseminationOptions, entry: InFlightBatch): void {
  const { others, seats } = membership();
  const lacking = others.filter(({ seat }) => !entry.holders.has(seat)).map(({ peer }) => peer);
  if (lacking.length === 0) return;
  // A member whose push failed may be reachable only through a relay.
  if (seats.length > maxAllToAllMembers && entry.retrying.size === 0) network.send(lacking, encodeAnnouncement(entry));
  else network.broadcast(encodeAnnouncement(entry));
}

function encodeAnnouncement({ sealed: { batch, zone }, holders }: InFlightBatch): Uint8Array {
  const announcement = { ...referenceOf(batch, zone), holders: [...holders].sort((a, b) => a - b) };
  return encodeGossip({ kind: "batch", batch: announcement });
}

/** Returns the traces of a sealed batch's messages, for the log. */
export function tracesOf({ entries }: SealedBatch): readonly string[] {
  return entries.map(({ submission }) => submission.traceparents).filter((trace) => trace !== "");
}

/** Returns the monotonic time since when a block may have the batch; undefined while it waits for its zone. */
function orderableSince(
  { zoneCertifier }: DisseminationOptions,
  { sealed, started }: InFlightBatch,
): number | undefined {
  return sealed.zone === "" ? started : zoneCertifier.certifiedAt(sealed.batch.digest);
}

/** `entries`: oldest first. */
function findOverdue(
  options: DisseminationOptions,
  entries: Iterable<InFlightBatch>,
  zone: string,
): Digest | undefined {
  const before = options.clock.now().monotonic - maxCertificationMs;
  for (const entry of entries) {
    if (entry.started > before) break;
    if (entry.sealed.zone === zone && orderableSince(options, entry) === undefined) return entry.sealed.batch.digest;
  }
  return undefined;
}

/** Returns whether members with more than `F` power hold the batch, and a block may have it. */
function isAccepted(options: DisseminationOptions, entry: InFlightBatch): boolean {
  const { config, totals } = options.membership();
  return powerOf(config, entry.holders) > totals.fault && orderableSince(options, entry) !== undefined;
}

/** Encodes the pushes once each: with private payloads for members of the zone, without them for the others. */
function createPushEncoder(
  { clock, observe }: Pick<DisseminationOptions, "clock" | "observe">,
  { batch, entries }: SealedBatch,
): Encodings {
  const cache = new Map<boolean, Uint8Array>();
  return (inside) => {
    const known = cache.get(inside);
    if (known) return known;
    const privates = entries.flatMap(({ submission }) =>
      inside && submission.private ? [{ message: submission.hash, content: submission.private.content }] : [],
    );
    const bytes = measureStage(clock, observe, "dissemination", () =>
      encodeBatchPush({ batch: batch.bytes, privates }),
    );
    cache.set(inside, bytes);
    return bytes;
  };
}
