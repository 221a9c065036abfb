/**
 * Counts a day's blocks. Each header has the hashes of the block before it and of its own content, so a
 * certified header proves all blocks below it.
 */
import { decodeGossip } from "../../codec/gossip.ts";
import type { Digest, Header } from "../../consensus/types.ts";
import { anchorHash } from "../../ledger/state/genesis-parent-hash.ts";
import { type AuditRecord, isProposal } from "../trail/record.ts";
import type { DailySnapshot } from "./snapshot-schema.ts";

export type DayCounts = { readonly blocks: NonNullable<DailySnapshot["blocks"]> };

export interface DayBlocks {
  addRecord(record: AuditRecord): void;
  /**
   * Counts the blocks before `certified`, from height `to` down to the time `since`, in ms since the Unix epoch. Returns the
   * height of the first block that is missing in the records, if any.
   */
  count(certified: Header, to: number, since: number): DayCounts | number;
}

type BlockSummary = Pick<Header, "parent" | "height" | "time" | "view" | "parentView">;

export function createDayBlocks(): DayBlocks {
  const blocks = new Map<Digest, BlockSummary>();
  return {
    addRecord(record) {
      const decoded = isProposal(record) ? decodeGossip(record.content) : undefined;
      if (decoded?.kind !== "ok" || decoded.value.kind !== "proposal") return;
      const { hash, header } = decoded.value.proposal.block;
      const { parent, height, time, view, parentView } = header;
      blocks.set(hash, { parent, height, time, view, parentView });
    },
    count(certified, to, since) {
      const beginning = anchorHash(certified.chainId);
      const counts = { final: 0, viewsWithout: 0, longestPause: 0 };
      let next = Number.NEGATIVE_INFINITY;
      let { parent, height } = certified;
      while (parent !== beginning) {
        const block = blocks.get(parent);
        if (!block) return height - 1;
        counts.longestPause = Math.max(counts.longestPause, next - Math.max(block.time, since));
        if (block.time < since) break;
        if (block.height <= to) {
          counts.final += 1;
          counts.viewsWithout += block.view - block.parentView - 1;
          next = block.time;
        }
        ({ parent, height } = block);
      }
      return { blocks: counts };
    },
  };
}
