/**
 * Entries handed to the log that are not durable yet. They can be read at once, and become part of the contents when
 * they are on the disk.
 */

import type { Vault } from "../../../lib/keys/vault.ts";
import { type Block, type Digest, type Height, height, zeroDigest } from "../../../protocol/consensus/types.ts";
import type { Entry } from "../types.ts";
import type { Record } from "./framing.ts";
import type { LogIndex } from "./log-index.ts";
import { type DecodedRecord, encodeEntry, encodePrivate } from "./record-codec.ts";
import type { Location } from "./writer.ts";

/** `grace`: number of blocks for which a batch in no final block is kept, with its private payloads. */
export function createPendingWrites(contents: LogIndex, vault: Vault, grace: number) {
  const blocks = new Map<Digest, Block>();
  const finals = new Map<number, Extract<Entry, { kind: "final" }>>();
  const outcomes = new Map<number, Extract<Entry, { kind: "outcome" }>>();

  function removePending(update: DecodedRecord): void {
    if (update.kind === "block") blocks.delete(update.block.hash);
    if (update.kind === "final" && finals.get(update.height) === update) finals.delete(update.height);
    if (update.kind === "outcome" && outcomes.get(update.height) === update) outcomes.delete(update.height);
  }

  return {
    prepare(entries: readonly Entry[]) {
      const records: Record[] = [];
      /** Changes to the contents, one for each record. */
      const updates: DecodedRecord[] = [];
      const after = contents.finalHeight;
      const batches = entries.filter((entry) => entry.kind === "batch");
      const withBatch = batches.length === 1 ? batches[0]?.digest : undefined;
      for (const entry of entries) {
        if (entry.kind === "private") {
          const { message, content } = entry;
          // The batches of the same message share its payload, as long as that stays until the last one is final.
          if (withBatch && contents.touchPrivate(message, withBatch, after - grace / 2)) continue;
          records.push(encodePrivate(message, vault.sealInPieces(message, content), after, withBatch));
          updates.push({ kind: "private", message, after, batch: withBatch ?? zeroDigest });
          continue;
        }
        if (entry.kind === "batch" && contents.touchBatch(entry.digest)) continue;
        if (entry.kind === "block") {
          if (contents.blockAt(entry.block.hash) !== undefined) continue;
          blocks.set(entry.block.hash, entry.block);
        }
        if (entry.kind === "final") finals.set(entry.height, entry);
        if (entry.kind === "outcome") outcomes.set(entry.height, entry);
        records.push(encodeEntry(entry, after));
        updates.push(entry.kind === "batch" ? { kind: "batch", digest: entry.digest, after } : entry);
      }
      return {
        records,
        /** Adds the entries to the contents, now that they are durable at these places. */
        onDurable(locations: readonly Location[]) {
          for (const [i, update] of updates.entries()) {
            contents.add(update, locations[i]!);
            removePending(update);
          }
        },
        /** Drops the entries, whether they became durable or not. */
        end: () => updates.forEach(removePending),
      };
    },
    block: (hash: Digest) => blocks.get(hash),
    final: (height: Height) => finals.get(height),
    /** Lowest height of the final blocks that arrive, which come in order; 0 if there are none. */
    get lowest(): Height {
      return finals.values().next().value?.height ?? height(0);
    },
    outcome: (height: Height) => outcomes.get(height)?.bytes,
  };
}
