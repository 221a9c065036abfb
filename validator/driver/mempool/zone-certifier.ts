/**
 * Gets the batches of residency zones certified (docs/internals/driver.md, Certifying a zone's batches). Every holder
 * broadcasts its attestation until a final block has the batch, and every member assembles the certificate itself. So
 * nothing depends on the batch's creator, and nothing but the batch has to survive a restart.
 */

import {
  type Attestations,
  type CertifiedBatch,
  encodeGossip,
  maxAttestations,
} from "../../../protocol/codec/gossip.ts";
import { resendRecipients } from "../../../protocol/consensus/aggregation/vote-routing.ts";
import type {
  Attestation,
  BatchReference,
  Digest,
  SeatIndex,
  ZoneCertificate,
} from "../../../protocol/consensus/types.ts";
import { verifyZoneCertificate } from "../../../protocol/crypto/zone-certificate.ts";
import type { DiskGuard } from "../disk-fault-guard.ts";
import type { DriverContext } from "../options.ts";
import { type AttestationPool, createAttestationPool } from "./attestation-pool.ts";
import type { BatchFetcher } from "./batches/fetcher.ts";
import type { BatchStore } from "./batches/store.ts";
import { absentSeats } from "./zone-availability.ts";

export interface ZoneCertifier {
  /** Attests a batch that the core has begun to hold, and gives the core its certificate once there is one. */
  certify(batch: BatchReference): void;
  receive(from: SeatIndex, message: Attestations | CertifiedBatch): void;
  /** Returns the monotonic time since when a waiting batch has a certificate; undefined if it has none in this epoch. */
  certifiedAt(batch: Digest): number | undefined;
  hasAttested(seat: SeatIndex, batch: Digest): boolean;
  /** Forgets a batch that is in a final block. */
  done(batch: Digest): void;
  /** Assembles all certificates anew, because seats have new numbers and zones other members. */
  epochChanged(): void;
  stop(): void;
}

export interface ZoneCertifierOptions
  extends Pick<
    DriverContext,
    "clock" | "network" | "membership" | "state" | "feed" | "signingGuard" | "penalize" | "onFatal"
  > {
  readonly batches: Pick<BatchStore, "isComplete" | "load">;
  readonly batchFetcher: Pick<BatchFetcher, "attested">;
  readonly guard: Pick<DiskGuard, "report">;
  readonly certified: (batch: Digest) => void;
  /** Releases what is kept for a batch that this member no longer expects in a block. */
  readonly abandon: (batch: Digest) => Promise<void>;
}

/** A batch that is in no final block. Times are monotonic, ms. */
interface Waiting extends Pick<BatchReference, "digest" | "zone"> {
  /** When it arrived, or a member of its zone last attested it. */
  heardAt: number;
  sentAt: number;
  certifiedAt: number | undefined;
  /** When its certificate is relayed next. */
  relayAt: number;
}

interface Certifier extends ZoneCertifierOptions {
  readonly pool: AttestationPool;
  readonly waiting: Map<Digest, Waiting>;
  readonly send: (attestation: Attestation) => void;
}

/** Interval at which the attestations of waiting batches are repeated, one message of them each time. */
const repeatMs = 500;
/** Only this many of the oldest certificates are relayed. */
const maxRelayed = 8;
const maxRelayBackoffMs = 8_000;
/** Shortest time between two messages with new attestations: they share gossip's rate limit with votes. */
const paceMs = 10;
/** Time without a word from its zone after which members that cannot attest an uncertified batch drop it. */
export const abandonAfterMs = 600_000;

export function createZoneCertifier(options: ZoneCertifierOptions): ZoneCertifier {
  const { clock, state, membership } = options;
  const pool = createAttestationPool(options);
  const waiting = new Map<Digest, Waiting>();
  const certifier: Certifier = { ...options, pool, waiting, send: createPacedSender(options) };
  /** Members whose overdue batches are being read from the disk. Each gets one answer at a time. */
  const answering = new Set<SeatIndex>();
  let cancelRepeat: (() => void) | undefined;

  function repeat(): void {
    cancelRepeat = waiting.size > 0 ? clock.after(repeatMs, repeat) : undefined;
    dropAbandoned(certifier);
    repeatOverdue(certifier);
    relayCertificates(certifier);
  }

  return {
    certify({ digest, zone }) {
      const now = clock.now().monotonic;
      const entry = { digest, zone, heardAt: now, sentAt: now, certifiedAt: undefined, relayAt: now };
      waiting.set(digest, entry);
      cancelRepeat ??= clock.after(repeatMs, repeat);
      const own = membership().storesZone(zone) && attest(certifier, entry);
      if (own) certifier.send(own);
      assemble(certifier, digest);
    },
    receive(from, message) {
      if (message.kind === "certified") return receiveCertificate(certifier, from, message);
      const { attestations, overdue } = message;
      for (const { digest, signature } of attestations) {
        if (state().finalBatches.has(digest)) continue;
        pool.add(from, digest, signature);
        const entry = waiting.get(digest);
        if (entry && membership().inZone(from, entry.zone)) entry.heardAt = clock.now().monotonic;
        assemble(certifier, digest);
      }
      if (!overdue || answering.has(from)) return;
      answering.add(from);
      inBackground(
        options,
        answerOverdue(certifier, from, attestations).finally(() => answering.delete(from)),
      );
    },
    certifiedAt: (digest) => waiting.get(digest)?.certifiedAt,
    hasAttested: (seat, digest) => pool.signatureOf(seat, digest) !== undefined,
    done(digest) {
      waiting.delete(digest);
      pool.delete(digest);
    },
    epochChanged() {
      pool.epochChanged();
      for (const entry of waiting.values()) {
        entry.certifiedAt = undefined;
        assemble(certifier, entry.digest);
      }
    },
    stop: () => cancelRepeat?.(),
  };
}

function inBackground({ guard, onFatal }: ZoneCertifierOptions, work: Promise<void>): void {
  work.catch((error: unknown) => guard.report(error) || onFatal(error));
}

/** Returns this member's attestation; undefined unless it has a seat, and the batch with all its private payloads. */
function attest(
  { membership, batches, pool, signingGuard }: Certifier,
  { digest, zone }: Pick<Waiting, "digest" | "zone">,
): Attestation | undefined {
  const { config, self } = membership();
  if (self === undefined || !batches.isComplete(digest)) return undefined;
  const signature = pool.signatureOf(self, digest) ?? signingGuard.attest(config.chainId, digest);
  if (signature) pool.add(self, digest, signature);
  return signature && { digest, zone, signature };
}

function assemble(certifier: Certifier, digest: Digest): void {
  const entry = certifier.waiting.get(digest);
  if (!entry || entry.certifiedAt !== undefined) return;
  const certificate = certifier.pool.assemble(digest, entry.zone);
  if (certificate) markCertified(certifier, entry, certificate);
}

function markCertified(
  { clock, membership, feed, certified }: Certifier,
  entry: Waiting,
  certificate: ZoneCertificate,
): void {
  entry.certifiedAt = clock.now().monotonic;
  entry.relayAt = entry.certifiedAt + repeatMs / 2;
  feed({ kind: "batch-certified", digest: entry.digest, epoch: membership().config.epoch, certificate });
  certified(entry.digest);
}

/**
 * Relays the certificates of the oldest batches that still wait: a member may have attested to few. Backs off
 * exponentially, because batches also wait when members are overloaded, and a constant rate would keep them so.
 */
function relayCertificates({ clock, waiting, state, network, membership }: Certifier): void {
  if (membership().self === undefined) return;
  const now = clock.now().monotonic;
  const certified = waiting.values().flatMap((entry) => {
    const { digest, certifiedAt } = entry;
    const { batch, certifiedIn: epoch } = state().payload.get(digest) ?? {};
    const certificate = batch?.certificate;
    if (!certificate || epoch === undefined || certifiedAt === undefined) return [];
    return [{ entry, age: now - certifiedAt, message: { kind: "certified", epoch, digest, certificate } as const }];
  });
  for (const { entry, age, message } of certified.take(maxRelayed)) {
    if (now < entry.relayAt) continue;
    entry.relayAt = now + Math.min(2 * age, maxRelayBackoffMs);
    const peers = resendRecipients(state())?.flatMap((seat) => membership().peerOf(seat) ?? []);
    if (peers) network.send(peers, encodeGossip(message));
    else network.broadcast(encodeGossip(message));
  }
}

function receiveCertificate(
  certifier: Certifier,
  from: SeatIndex,
  { epoch, digest, certificate }: CertifiedBatch,
): void {
  const { config } = certifier.membership();
  const entry = certifier.waiting.get(digest);
  if (!entry || entry.certifiedAt !== undefined || epoch !== config.epoch) return;
  if (verifyZoneCertificate(config, { ...entry, certificate })) markCertified(certifier, entry, certificate);
  else certifier.penalize(from, "a zone's certificate that does not verify");
}

/** Repeats the attestations that were sent longest ago. A former member of the zone does too: it may be the only holder. */
function repeatOverdue(certifier: Certifier): void {
  const now = certifier.clock.now().monotonic;
  const due = [...certifier.waiting.values()].filter(({ sentAt }) => now - sentAt >= repeatMs / 2);
  const attestations: Attestation[] = [];
  for (const entry of due.sort((a, b) => a.sentAt - b.sentAt)) {
    const own = attest(certifier, entry);
    if (!own) continue;
    entry.sentAt = now;
    assemble(certifier, entry.digest);
    if (attestations.push(own) === maxAttestations) break;
  }
  if (attestations.length > 0)
    certifier.network.broadcast(encodeGossip({ kind: "attestations", attestations, overdue: true }));
}

/**
 * Gets and attests the batches of this member's zones that another member waits for. One may be on the disk although it
 * does not wait here: a restart drops batches whose messages have expired.
 */
async function answerOverdue(certifier: Certifier, from: SeatIndex, overdue: readonly Attestation[]): Promise<void> {
  const { membership, state, waiting, batches, batchFetcher } = certifier;
  for (const { digest, zone } of overdue) {
    if (!membership().storesZone(zone) || (waiting.has(digest) && batches.isComplete(digest))) continue;
    // After a restart only reading a batch shows that private payloads are missing.
    const own = batches.isComplete(digest) && (await batches.load(digest)) && attest(certifier, { digest, zone });
    if (own) certifier.send(own);
    // While no batch of the zone can be ordered, those that a faulty member names would pile up.
    else if (absentSeats(state(), zone) === undefined) batchFetcher.attested(from, digest);
  }
}

/** Drops batches whose zone may never have got them. An attested one stays for as long as the core holds it. */
function dropAbandoned(certifier: Certifier): void {
  const { clock, waiting, pool, state, batches } = certifier;
  const before = clock.now().monotonic - abandonAfterMs;
  for (const { digest, heardAt, certifiedAt } of waiting.values()) {
    if (heardAt > before) continue;
    if (state().payload.has(digest) && (certifiedAt !== undefined || batches.isComplete(digest))) continue;
    waiting.delete(digest);
    pool.delete(digest);
    inBackground(certifier, certifier.abandon(digest));
  }
}

/** Returns a function that broadcasts an attestation at once, or with others `paceMs` after the previous message. */
function createPacedSender({ clock, network }: ZoneCertifierOptions): Certifier["send"] {
  const unsent = new Map<Digest, Attestation>();
  let isPausing = false;
  function flush(): void {
    const attestations = [...unsent.values().take(maxAttestations)];
    isPausing = attestations.length > 0;
    if (!isPausing) return;
    for (const { digest } of attestations) unsent.delete(digest);
    network.broadcast(encodeGossip({ kind: "attestations", attestations, overdue: false }));
    clock.after(paceMs, flush);
  }
  return (attestation) => {
    unsent.set(attestation.digest, attestation);
    if (!isPausing) flush();
  };
}
