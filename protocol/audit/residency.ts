/**
 * Shows where data of a residency zone was: the members that held and signed each of its payments, proven by
 * finalizations. A member signs a block only when it holds the payload, and private payloads are sent only to members
 * of the zone.
 */
import { decodeGossip } from "../codec/peer.ts";
import { coversZone } from "../consensus/coverage.ts";
import type { BatchReference, Certificate, SeatIndex } from "../consensus/types.ts";
import { finalizes, type TrustAnchor } from "../ledger/handover.ts";
import { type FinalBlock, mostHeaders } from "./chain.ts";
import { factsOf } from "./facts.ts";
import { createRecent } from "./recent.ts";
import type { AuditRecord } from "./record.ts";

/** A signing member, as in the epoch's validator set. */
export interface Holder {
  readonly seat: string;
  readonly region: string;
  /** True if the member holds private data of the zone; otherwise it saw only accounts and amounts. */
  readonly inZone: boolean;
}

/** Payments of one batch, which became final together. */
export interface ZonedBatch {
  readonly zone: string;
  readonly height: number;
  /** Time of the block, ms since the Unix epoch. */
  readonly time: number;
  /** UETRs, hexadecimal; undefined without the trail of the validator that took them. */
  readonly payments: readonly string[] | undefined;
  readonly count: number;
  /** Signing members; empty when no finalization in these trails proves that the zone signed. */
  readonly signed: readonly Holder[];
}

export interface Residency {
  heed(record: AuditRecord): void;
  /**
   * Reads the next blocks that these trails prove. Returns the wanted batches, by height, of earlier blocks: a zone may
   * have signed a later one than the one with its payments. Verifies no other signatures.
   */
  settle(blocks: readonly FinalBlock[], anchor: TrustAnchor): readonly ZonedBatch[];
  /** Returns the rest. Call this once, after the last record. */
  end(): readonly ZonedBatch[];
  /** Number of final blocks and of batches in memory. */
  readonly held: number;
}

/** Number of later blocks searched for the zone's signatures: settlement waits for them. */
const mostLater = 256;
/** Newest blocks whose finalizations are in memory: more than are read until the zone's signatures are looked for. */
const mostFinalizations = 6 * mostHeaders;
/** Time after which no block with a batch is shown, ms: three times `mostHeaders`, with an idle block a minute. */
const longestWait = 5 * 86_400_000;

interface Settled extends FinalBlock {
  readonly batches: readonly BatchReference[];
}

export function createResidency(isWanted: (batch: Pick<ZonedBatch, "zone" | "payments">) => boolean): Residency {
  const bodies = createRecent<readonly BatchReference[]>(2 * mostHeaders);
  const finalizations = createFinalizations();
  /** Records of batches by digest, the oldest first, until their blocks are shown. */
  const taken = new Map<string, AuditRecord>();
  /** By chain, the blocks that are not shown yet. */
  const waiting = new Map<TrustAnchor, readonly Settled[]>();

  function take(record: AuditRecord): void {
    const { batches: [batch] = [] } = factsOf(record);
    // Copied, since a slice would keep the whole file in memory.
    if (batch !== undefined) taken.set(batch, { ...record, content: Uint8Array.from(record.content) });
    for (const [other, { time }] of taken) {
      if (time >= record.time - longestWait) break;
      taken.delete(other);
    }
  }

  function show(anchor: TrustAnchor, blocks: readonly Settled[], most: number): readonly ZonedBatch[] {
    return blocks.slice(0, most).flatMap(({ header: { height, time }, set, batches }, i) =>
      batches.flatMap(({ digest, zone, payments: count }) => {
        const record = taken.get(digest);
        taken.delete(digest);
        if (zone === "") return [];
        const found = { zone, height, time, payments: record && factsOf(record).payments, count };
        if (!isWanted(found)) return [];
        const signers = finalizations.covering(anchor, blocks.slice(i, i + mostLater), zone);
        const signed = signers.flatMap((seat) => {
          const member = set.members[seat];
          return member ? [{ seat: member.id, region: member.region, inZone: member.zones.includes(zone) }] : [];
        });
        return [{ ...found, signed }];
      }),
    );
  }

  return {
    heed(record) {
      if (record.kind === "batch") return take(record);
      const decoded = record.kind === "message" ? decodeGossip(record.content) : undefined;
      if (decoded?.kind !== "ok") return;
      const message = decoded.value;
      if (message.kind === "certificate") finalizations.heed(message.certificate);
      if (message.kind !== "proposal") return;
      const { block, finalization } = message.proposal;
      finalizations.heed(finalization);
      if (!bodies.get(block.hash)) bodies.set(block.hash, block.body.batches);
    },
    settle(blocks, anchor) {
      // Of the blocks that come now, finalizations may still follow.
      const known = waiting.get(anchor) ?? [];
      const most = Math.max(0, known.length - mostLater);
      const settled = blocks.map((block) => ({ ...block, batches: bodies.get(block.hash) ?? [] }));
      waiting.set(anchor, [...known.slice(most), ...settled]);
      return show(anchor, known, most);
    },
    end: () => [...waiting].flatMap(([anchor, blocks]) => show(anchor, blocks, blocks.length)),
    get held() {
      return [...waiting.values()].reduce((sum, { length }) => sum + length, taken.size);
    },
  };
}

/** Remembers the newest blocks' finalizations. */
function createFinalizations() {
  const certificates = createRecent<readonly Certificate[]>(mostFinalizations);
  return {
    heed(certificate: Certificate | undefined): void {
      if (certificate?.kind !== "finalize") return;
      const known = certificates.get(certificate.block) ?? [];
      // Late votes extend a certificate, so one block can have several with different signers.
      if (known.some(({ signers }) => String(signers) === String(certificate.signers))) return;
      certificates.set(certificate.block, [...known, certificate]);
    },
    /** Returns who signed the first finalization with the zone's signatures, of the first block or a later one. */
    covering(anchor: TrustAnchor, blocks: readonly FinalBlock[], zone: string): readonly SeatIndex[] {
      const epoch = blocks[0]?.header.epoch;
      for (const { hash, header, set } of blocks) {
        if (header.epoch !== epoch) return [];
        for (const certificate of certificates.get(hash) ?? [])
          if (
            coversZone(set, zone, certificate.signers) &&
            finalizes(header, certificate) &&
            anchor.verifyCertificate(certificate, set)
          )
            return certificate.signers;
      }
      return [];
    },
  };
}
