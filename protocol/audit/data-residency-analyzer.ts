/**
 * Shows where data of a residency zone was: the members that attested each of its batches, proven by the zone's
 * certificate in a final block. Private payloads are sent only to members of the zone.
 */
import { createCache } from "../../lib/cache.ts";
import { decodeGossip } from "../codec/gossip.ts";
import type { BatchReference } from "../consensus/types.ts";
import { verifyZoneCertificate } from "../crypto/zone-certificate.ts";
import { type FinalBlock, maxHeaders } from "./final-blocks-from-trails.ts";
import type { AuditRecord } from "./record.ts";
import { extractSearchFields } from "./search-fields.ts";

/** A signing member, as in the epoch's validator set. */
export interface Holder {
  readonly seat: string;
  readonly region: string;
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
  /** Members in the zone's certificate; empty when it does not verify. */
  readonly signed: readonly Holder[];
}

export interface ResidencyAnalyzer {
  addRecord(record: AuditRecord): void;
  /**
   * Reads the next blocks that these trails prove. Returns the wanted batches, by height, of earlier blocks: the record
   * of a batch may come after its block's, from a trail whose clock is ahead.
   */
  addFinalBlocks(blocks: readonly FinalBlock[]): readonly ZonedBatch[];
  /** Returns the rest. Call this once, after the last record. */
  end(): readonly ZonedBatch[];
  /** Number of final blocks and of batches in memory. */
  readonly held: number;
}

/** Number of later blocks that are read before a block is shown. */
const maxLookaheadBlocks = 256;
/** Age after which a batch's block can no longer be reported: three times `maxHeaders`, at one idle block a minute. */
const maxBatchAgeMs = 5 * 86_400_000;

interface BlockWithBatches extends FinalBlock {
  readonly batches: readonly BatchReference[];
}

export function createResidencyAnalyzer(
  isWanted: (batch: Pick<ZonedBatch, "zone" | "payments">) => boolean,
): ResidencyAnalyzer {
  const bodies = createCache<string, readonly BatchReference[]>(4 * maxHeaders);
  /** Records of batches by digest, the oldest first, until their blocks are shown. */
  const batchRecords = new Map<string, AuditRecord>();
  /** The blocks that are not shown yet. */
  const waiting: BlockWithBatches[] = [];

  function addBatch(record: AuditRecord): void {
    const { batches: [batch] = [] } = extractSearchFields(record);
    // Copied, since a slice would keep the whole file in memory.
    if (batch !== undefined) batchRecords.set(batch, { ...record, content: Uint8Array.from(record.content) });
    for (const [other, { time }] of batchRecords) {
      if (time >= record.time - maxBatchAgeMs) break;
      batchRecords.delete(other);
    }
  }

  function reportBatches(blocks: readonly BlockWithBatches[]): readonly ZonedBatch[] {
    return blocks.flatMap(({ header: { height, time }, set, batches }) =>
      batches.flatMap((batch) => {
        const { digest, zone, payments: count, certificate } = batch;
        const record = batchRecords.get(digest);
        batchRecords.delete(digest);
        if (zone === "") return [];
        const found = { zone, height, time, payments: record && extractSearchFields(record).payments, count };
        if (!isWanted(found)) return [];
        const signers = certificate && verifyZoneCertificate(set, batch) ? certificate.signers : [];
        const signed = signers.flatMap((seat) => {
          const member = set.members[seat];
          return member ? [{ seat: member.id, region: member.region }] : [];
        });
        return [{ ...found, signed }];
      }),
    );
  }

  return {
    addRecord(record) {
      if (record.kind === "batch") return addBatch(record);
      const decoded = record.kind === "message" ? decodeGossip(record.content) : undefined;
      if (decoded?.kind !== "ok" || decoded.value.kind !== "proposal") return;
      const { block } = decoded.value.proposal;
      if (!bodies.peek(block.hash)) bodies.set(block.hash, block.body.batches);
    },
    addFinalBlocks(blocks) {
      const due = waiting.splice(0, waiting.length - maxLookaheadBlocks);
      for (const block of blocks) waiting.push({ ...block, batches: bodies.peek(block.hash) ?? [] });
      return reportBatches(due);
    },
    end: () => reportBatches(waiting),
    get held() {
      return waiting.length + batchRecords.size;
    },
  };
}
