/** The part of a volume that payments never take, so that governance can act and block time can expire old keys. */
import { runsPerTable } from "./executed-keys/run-table.ts";

/** Bytes of an executed key in its file. */
const keyBytes = 40;
/** Enough for batches under way, and for days of empty blocks. */
const reservedPart = 1 / 16;
const maxReserveBytes = 64 * 2 ** 30;

/** Returns the number of executed keys that fit into so many bytes. */
export const keysIn = (bytes: number): number => Math.floor(bytes / keyBytes);

interface VolumeUse {
  /** Free bytes, and those of the history. */
  readonly historyCapacity: number;
  readonly logBytes: number;
  readonly keys: number;
  /** Keys at the declared rate, which the volume may be too small for. */
  readonly keyCapacity: number;
  /** Bytes without which the log cannot go on. */
  readonly minBytes: number;
}

export function reserveBytes({ historyCapacity, logBytes, keys, keyCapacity, minBytes }: VolumeUse): number {
  const volume = historyCapacity + logBytes + keyBytes * keys;
  // A merge writes up to one run of keys before it removes their old files.
  const mergeBytes = keyBytes * Math.min(keys, Math.max(keys, keyCapacity) / runsPerTable);
  // Pruning copies blocks into the history before it frees their part of the log.
  return logBytes + mergeBytes + Math.max(minBytes, Math.min(reservedPart * volume, maxReserveBytes));
}
