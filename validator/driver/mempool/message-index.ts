/**
 * Indexes messages of held batches that are in no executed block yet. A repeated submission joins its first one here,
 * and such messages count as "pending".
 */

import type { Batch } from "../../../protocol/codec/batch.ts";
import { toHex } from "../../../protocol/codec/bytes.ts";
import { idOf } from "../../../protocol/codec/payment-message.ts";
import { rowName } from "../../../protocol/codec/sheet.ts";
import type { Digest } from "../../../protocol/consensus/types.ts";
import { createRowFinder, type FindRow } from "./row-finder.ts";
import { pendingKey } from "./submissions.ts";

interface HeldMessage {
  readonly batch: Digest;
  /** messageHash in hexadecimal. */
  readonly hash: string;
}

export interface MessageIndex {
  add(batch: Batch): void;
  /** `id`: as returned by `idOf`. */
  find(institution: number, id: Uint8Array): HeldMessage | undefined;
  /** Removes the messages of an executed batch. */
  remove(batch: Batch): void;
  /** Returns the indexed batches, oldest first. */
  batches(): Iterable<Digest>;
}

export function createMessageIndex(): MessageIndex {
  const byKey = new Map<string, HeldMessage>();
  const held = new Set<Digest>();
  /**
   * Rows of sheets come by the thousand, and few of them are asked for. So they are not indexed one by one: each batch
   * has a compact index of its own.
   */
  const rows = new Map<Digest, FindRow>();

  function findInSheets(institution: number, messageKey: Uint8Array): HeldMessage | undefined {
    for (const [batch, findRow] of rows) {
      const row = findRow(institution, messageKey);
      if (row) return { batch, hash: toHex(rowName(row)) };
    }
    return undefined;
  }

  return {
    add(batch) {
      if (held.has(batch.digest)) return;
      held.add(batch.digest);
      for (const [i, { header }] of batch.messages.entries()) {
        const hash = batch.hashes[i] as Uint8Array;
        byKey.set(pendingKey(header.institution, idOf(header, hash)), { batch: batch.digest, hash: toHex(hash) });
      }
      const findRow = createRowFinder(batch);
      if (findRow) rows.set(batch.digest, findRow);
    },
    find: (institution, id) => byKey.get(pendingKey(institution, id)) ?? findInSheets(institution, id),
    remove(batch) {
      if (!held.delete(batch.digest)) return;
      for (const [i, { header }] of batch.messages.entries()) {
        const key = pendingKey(header.institution, idOf(header, batch.hashes[i] as Uint8Array));
        if (byKey.get(key)?.batch === batch.digest) byKey.delete(key);
      }
      rows.delete(batch.digest);
    },
    batches: () => held.values(),
  };
}
