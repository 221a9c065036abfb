/**
 * Indexes messages of held batches that are in no executed block yet. A repeated submission joins its first one here,
 * and such messages count as "pending".
 */

import type { Batch } from "../../../../protocol/codec/batch.ts";
import { toHex } from "../../../../protocol/codec/binary-reader-writer.ts";
import { hashEntry } from "../../../../protocol/codec/payment-bundle.ts";
import { messageIdOf } from "../../../../protocol/codec/payment-message.ts";
import type { Digest } from "../../../../protocol/consensus/types.ts";
import { createEntryFinder, type FindEntry } from "./bundle-entry-index.ts";
import { submissionName } from "./queue.ts";

interface HeldMessage {
  readonly batch: Digest;
  /** messageHash in hexadecimal. */
  readonly hash: string;
}

export interface MessageIndex {
  add(batch: Batch): void;
  /** `id`: as returned by `messageIdOf`. */
  find(institution: number, id: Uint8Array): HeldMessage | undefined;
  /** Removes the messages of an executed batch. */
  remove(batch: Batch): void;
  /** Returns the indexed batches, oldest first. */
  batches(): Iterable<Digest>;
}

export function createMessageIndex(): MessageIndex {
  /** Several batches can have a message of one name, and removing one of them must not hide the others. */
  const byName = new Map<string, Map<Digest, HeldMessage>>();
  const held = new Set<Digest>();
  /**
   * Bundle entries arrive by the thousand and are rarely queried, so each batch has a compact index of its own instead
   * of indexing them one by one.
   */
  const entryFinders = new Map<Digest, FindEntry>();

  function findInBundles(institution: number, messageIdHash: Uint8Array): HeldMessage | undefined {
    for (const [batch, findEntry] of entryFinders) {
      const entry = findEntry(institution, messageIdHash);
      if (entry) return { batch, hash: toHex(hashEntry(entry)) };
    }
    return undefined;
  }

  return {
    add(batch) {
      if (held.has(batch.digest)) return;
      held.add(batch.digest);
      for (const [i, { header }] of batch.messages.entries()) {
        const hash = batch.hashes[i] as Uint8Array;
        const name = submissionName(header.institution, messageIdOf(header, hash));
        const copies = byName.get(name) ?? new Map<Digest, HeldMessage>();
        byName.set(name, copies.set(batch.digest, { batch: batch.digest, hash: toHex(hash) }));
      }
      const findEntry = createEntryFinder(batch);
      if (findEntry) entryFinders.set(batch.digest, findEntry);
    },
    find(institution, id) {
      const copies = byName.get(submissionName(institution, id));
      return copies ? [...copies.values()].at(-1) : findInBundles(institution, id);
    },
    remove(batch) {
      if (!held.delete(batch.digest)) return;
      for (const [i, { header }] of batch.messages.entries()) {
        const name = submissionName(header.institution, messageIdOf(header, batch.hashes[i] as Uint8Array));
        const copies = byName.get(name);
        if (copies?.delete(batch.digest) && copies.size === 0) byName.delete(name);
      }
      entryFinders.delete(batch.digest);
    },
    batches: () => held.values(),
  };
}
