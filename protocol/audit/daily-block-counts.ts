/**
 * Counts what a day's blocks contain. Each header has the hashes of the block before it and of its own content, so a
 * certified header proves all blocks below it.
 */
import { decodeGossip } from "../codec/gossip.ts";
import type { Block, Digest, Header } from "../consensus/types.ts";
import { anchorHash } from "../ledger/genesis-parent-hash.ts";
import type { Day } from "./daily-snapshot-schema.ts";
import { type AuditRecord, isProposal } from "./record.ts";

export type DayCounts = { readonly [Name in "zones" | "blocks"]: NonNullable<Day[Name]> };

export interface DayBlocks {
  addRecord(record: AuditRecord): void;
  /**
   * Counts the blocks before `certified`, from height `to` down to the time `since`, in ms since the Unix epoch. Returns the
   * height of the first block that is missing in the records, if any.
   */
  count(certified: Header, to: number, since: number): DayCounts | number;
}

type BlockSummary = Pick<Header, "parent" | "height" | "time" | "view" | "parentView"> & Pick<Block["body"], "batches">;

export function createDayBlocks(): DayBlocks {
  const blocks = new Map<Digest, BlockSummary>();
  return {
    addRecord(record) {
      const decoded = isProposal(record) ? decodeGossip(record.content) : undefined;
      if (decoded?.kind !== "ok" || decoded.value.kind !== "proposal") return;
      const { hash, header, body } = decoded.value.proposal.block;
      const { parent, height, time, view, parentView } = header;
      blocks.set(hash, { parent, height, time, view, parentView, batches: body.batches });
    },
    count(certified, to, since) {
      const beginning = anchorHash(certified.chainId);
      const zones = new Map<string, number>();
      const counts = { final: 0, viewsWithout: 0, longestPause: 0 };
      let next = Number.NEGATIVE_INFINITY;
      let { parent, height } = certified;
      while (parent !== beginning) {
        const block = blocks.get(parent);
        if (!block) return height - 1;
        counts.longestPause = Math.max(counts.longestPause, next - Math.max(block.time, since));
        if (block.time < since) break;
        if (block.height <= to) {
          for (const { zone, payments } of block.batches) zones.set(zone, (zones.get(zone) ?? 0) + payments);
          counts.final += 1;
          counts.viewsWithout += block.view - block.parentView - 1;
          next = block.time;
        }
        ({ parent, height } = block);
      }
      const byName = [...zones].sort(([a], [b]) => (a < b ? -1 : 1));
      return { zones: byName.map(([zone, payments]) => ({ zone, payments })), blocks: counts };
    },
  };
}
