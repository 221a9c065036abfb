/**
 * Stores the handovers from epoch to epoch, each in a small file. They outlive the log, because proofs for old trust
 * anchors need them.
 */

import { decodeHandover } from "../../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { parseHandoverSet, selectHandoverPath } from "../../../protocol/ledger/proofs/validator-set-handover.ts";
import type { Disk } from "../disk-interface.ts";
import { readChecksummed, writeChecksummed } from "../file-helpers.ts";
import { StorageFaultError } from "../storage-errors.ts";

export interface Handovers {
  /** Canonical bytes by epoch, ascending. */
  readonly all: ReadonlyMap<number, Uint8Array>;
  /** Saves an epoch's handover, durably when it resolves. Later ones for the same epoch are ignored. */
  save(epoch: number, bytes: Uint8Array): Promise<void>;
}

/** Maximum number of epochs retained. */
const maxRetained = 4_096;
/** All are in memory, and one of the largest set has 300 KB. Only the trust path from genesis may take more. */
const maxRetainedBytes = 128 << 20;

/** Throws `StorageFaultError` that names the file if one does not match its checksum. */
export async function openHandovers(
  disk: Disk,
  directory: string,
  capacity = maxRetained,
  maxBytes = maxRetainedBytes,
): Promise<Handovers> {
  await disk.makeDirectory(directory);
  const path = (epoch: number) => `${directory}/${String(epoch).padStart(16, "0")}.handover`;
  const all = new Map<number, Uint8Array>();
  const epochs = (await disk.list(directory)).flatMap((name) => /^([0-9]{16})\.handover$/.exec(name)?.[1] ?? []);
  for (const epoch of epochs.map(Number).sort((a, b) => a - b)) {
    const bytes = await readChecksummed(disk, path(epoch));
    const message = "a handover does not match its checksum";
    if (!bytes) throw new StorageFaultError({ kind: "corrupt", path: path(epoch), offset: 0, message });
    all.set(epoch, bytes);
  }
  const size = () => all.values().reduce((sum, { length }) => sum + length, 0);
  let room = maxBytes;
  return {
    all,
    async save(epoch, bytes) {
      if (all.has(epoch)) return;
      await writeChecksummed(disk, path(epoch), bytes);
      const later = [...all].filter(([each]) => each > epoch);
      all.set(epoch, bytes);
      // A map keeps the order of insertion, and a handover that was fetched late belongs before these.
      for (const [each, kept] of later) if (all.delete(each)) all.set(each, kept);
      if (all.size <= capacity && size() <= room) return;
      // The older half is pruned at once, because finding the trust path is slow.
      const older = [...all].slice(0, all.size / 2);
      const needed = findTrustPath(older.map(([, old]) => old));
      for (const [old] of older) if (!needed.has(old) && all.delete(old)) await disk.remove(path(old));
      room = Math.max(maxBytes, size() + maxBytes / 4);
    },
  };
}

/**
 * Returns the epochs whose handovers lead from the first of these to the last. New validators, which trust only
 * genesis, need them to follow the chain: each can be verified against the one before.
 */
function findTrustPath(older: readonly Uint8Array[]): ReadonlySet<number> {
  const [first, ...later] = older.map((bytes) => () => decodeHandover(bytes));
  const oldest = first?.();
  const newest = later.pop()?.();
  const trusted = oldest && parseHandoverSet(oldest);
  const way = trusted && newest && selectHandoverPath(trusted, later, newest);
  return new Set([oldest, ...(way ?? []), newest].flatMap((each) => each?.header.epoch ?? []));
}
