/**
 * Shows where data of a residency zone was: the members that held and signed each of its payments, proven by
 * finalizations. A member signs a block only when it holds the payload, and private payloads are sent only to members
 * of the zone.
 */
import { createCache } from "../../lib/cache.ts";
import { decodeGossip } from "../codec/gossip.ts";
import { coversZone } from "../consensus/region-coverage.ts";
import type { BatchReference, Certificate, SeatIndex } from "../consensus/types.ts";
import { finalizes, type TrustAnchor } from "../ledger/validator-set-handover.ts";
import { type FinalBlock, maxHeaders } from "./final-blocks-from-trails.ts";
import type { AuditRecord } from "./record.ts";
import { extractSearchFields } from "./search-fields.ts";

type Verifier = Pick<TrustAnchor, "config" | "verifyCertificate">;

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
  /** UETRs, hexadecimal; undefined without the trail of the validator that accepted them. */
  readonly payments: readonly string[] | undefined;
  readonly count: number;
  /** Signing members; empty when no finalization in these trails proves that the zone signed. */
  readonly signed: readonly Holder[];
}

export interface ResidencyAnalyzer {
  addRecord(record: AuditRecord): void;
  /**
   * Reads the next blocks that these trails prove. Returns the wanted batches, by height, of earlier blocks: a zone may
   * have signed a later one than the one with its payments. Verifies no other signatures.
   */
  addFinalBlocks(blocks: readonly FinalBlock[], anchor: Verifier): readonly ZonedBatch[];
  /** Returns the rest. Call this once, after the last record. */
  end(): readonly ZonedBatch[];
  /** Number of final blocks and of batches in memory. */
  readonly held: number;
}

/** Number of later blocks searched for the zone's signatures: settlement waits for them. */
const maxLookaheadBlocks = 256;
/** Newest blocks whose finalizations are in memory: more than are read until the zone's signatures are looked for. */
const maxFinalizations = 12 * maxHeaders;
/** Age after which a batch's block can no longer be reported: three times `maxHeaders`, at one idle block a minute. */
const maxBatchAgeMs = 5 * 86_400_000;

interface BlockWithBatches extends FinalBlock {
  readonly batches: readonly BatchReference[];
}

export function createResidencyAnalyzer(
  isWanted: (batch: Pick<ZonedBatch, "zone" | "payments">) => boolean,
): ResidencyAnalyzer {
  const bodies = createCache<string, readonly BatchReference[]>(4 * maxHeaders);
  const finalizations = createFinalizations();
  /** Records of batches by digest, the oldest first, until their blocks are shown. */
  const batchRecords = new Map<string, AuditRecord>();
  /** By chain, the blocks that are not shown yet. */
  const waiting = new Map<Verifier, readonly BlockWithBatches[]>();

  function addBatch(record: AuditRecord): void {
    const { batches: [batch] = [] } = extractSearchFields(record);
    // Copied, since a slice would keep the whole file in memory.
    if (batch !== undefined) batchRecords.set(batch, { ...record, content: Uint8Array.from(record.content) });
    for (const [other, { time }] of batchRecords) {
      if (time >= record.time - maxBatchAgeMs) break;
      batchRecords.delete(other);
    }
  }

  function reportBatches(anchor: Verifier, blocks: readonly BlockWithBatches[], limit: number): readonly ZonedBatch[] {
    return blocks.slice(0, limit).flatMap(({ header: { height, time }, set, batches }, i) =>
      batches.flatMap(({ digest, zone, payments: count }) => {
        const record = batchRecords.get(digest);
        batchRecords.delete(digest);
        if (zone === "") return [];
        const found = { zone, height, time, payments: record && extractSearchFields(record).payments, count };
        if (!isWanted(found)) return [];
        const signers = finalizations.findCoveringSigners(anchor, blocks.slice(i, i + maxLookaheadBlocks), zone);
        const signed = signers.flatMap((seat) => {
          const member = set.members[seat];
          return member ? [{ seat: member.id, region: member.region, inZone: member.zones.includes(zone) }] : [];
        });
        return [{ ...found, signed }];
      }),
    );
  }

  return {
    addRecord(record) {
      if (record.kind === "batch") return addBatch(record);
      const decoded = record.kind === "message" ? decodeGossip(record.content) : undefined;
      if (decoded?.kind !== "ok") return;
      const message = decoded.value;
      if (message.kind === "certificate") finalizations.add(message.certificate);
      if (message.kind !== "proposal") return;
      const { block, finalization } = message.proposal;
      finalizations.add(finalization);
      if (!bodies.peek(block.hash)) bodies.set(block.hash, block.body.batches);
    },
    addFinalBlocks(blocks, anchor) {
      // Of the blocks that come now, finalizations may still follow.
      const known = waiting.get(anchor) ?? [];
      const limit = Math.max(0, known.length - maxLookaheadBlocks);
      const settled = blocks.map((block) => ({ ...block, batches: bodies.peek(block.hash) ?? [] }));
      waiting.set(anchor, [...known.slice(limit), ...settled]);
      return reportBatches(anchor, known, limit);
    },
    end: () => [...waiting].flatMap(([anchor, blocks]) => reportBatches(anchor, blocks, blocks.length)),
    get held() {
      return [...waiting.values()].reduce((sum, { length }) => sum + length, batchRecords.size);
    },
  };
}

/** Remembers the newest blocks' finalizations. */
function createFinalizations() {
  const certificates = createCache<string, readonly Certificate[]>(maxFinalizations);
  return {
    add(certificate: Certificate | undefined): void {
      if (certificate?.kind !== "finalize") return;
      const known = certificates.peek(certificate.block) ?? [];
      // Late votes extend a certificate, so one block can have several with different signers.
      if (known.some(({ signers }) => String(signers) === String(certificate.signers))) return;
      certificates.set(certificate.block, [...known, certificate]);
    },
    /** Returns who signed the first finalization with the zone's signatures, of the first block or a later one. */
    findCoveringSigners(anchor: Verifier, blocks: readonly FinalBlock[], zone: string): readonly SeatIndex[] {
      const epoch = blocks[0]?.header.epoch;
      for (const { hash, header, set } of blocks) {
        if (header.epoch !== epoch) return [];
        for (const certificate of certificates.peek(hash) ?? [])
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
