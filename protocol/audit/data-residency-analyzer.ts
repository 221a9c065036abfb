/**
 * Shows where data of a residency zone was: the members that each of its batches was sent to, and those that attested
 * it in the zone's certificate in a final block.
 */
import { createCache } from "../../lib/cache.ts";
import { decodeGossip } from "../codec/gossip.ts";
import type { BatchReference } from "../consensus/types.ts";
import { seatsInZone } from "../consensus/voting-power.ts";
import { verifyZoneCertificate } from "../crypto/zone-certificate.ts";
import { extractSearchFields } from "./search-fields.ts";
import { type FinalBlock, maxHeaders } from "./trail/final-blocks.ts";
import type { AuditRecord } from "./trail/record.ts";

/** A member of the zone, as in the epoch's validator set. */
interface Holder {
  readonly seat: string;
  readonly region: string;
  /** Whether it is in the zone's certificate; false for all if that does not verify. */
  readonly signed: boolean;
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
  /** When a validator accepted them, ms since the Unix epoch; 0 without its trail. */
  readonly accepted: number;
  readonly members: readonly Holder[];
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

/** A longer time without records, as during hibernation, ages a batch by only this much: it has no blocks. */
const maxPauseMs = 3_600_000;

interface BlockWithBatches extends FinalBlock {
  readonly batches: readonly BatchReference[];
}

export function createResidencyAnalyzer(
  isWanted: (batch: Pick<ZonedBatch, "zone" | "payments">) => boolean,
): ResidencyAnalyzer {
  const bodies = createCache<string, readonly BatchReference[]>(4 * maxHeaders);
  /** Records of batches by digest, the oldest first, until their blocks are shown. */
  const batchRecords = new Map<string, AuditRecord & { readonly readAt: number }>();
  /** The newest record's time, ms. */
  let newest = 0;
  /** The time until then without pauses, ms. */
  let elapsed = 0;
  /** The blocks that are not shown yet. */
  const waiting: BlockWithBatches[] = [];

  function addBatch(record: AuditRecord): void {
    const { batches: [batch] = [] } = extractSearchFields(record);
    // Copied, since a slice would keep the whole file in memory.
    if (batch !== undefined)
      batchRecords.set(batch, { ...record, readAt: elapsed, content: Uint8Array.from(record.content) });
    for (const [other, { readAt }] of batchRecords) {
      if (readAt >= elapsed - maxBatchAgeMs) break;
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
        const members = seatsInZone(set, zone).map((seat) => {
          const { id, region } = set.members[seat]!;
          return { seat: id, region, signed: signers.includes(seat) };
        });
        return [{ ...found, accepted: record?.time ?? 0, members }];
      }),
    );
  }

  return {
    addRecord(record) {
      elapsed += Math.min(Math.max(0, record.time - newest), maxPauseMs);
      newest = Math.max(newest, record.time);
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
