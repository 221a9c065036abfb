/** The part of a volume that payments never take, so that governance can act and block time can expire old keys. */

/** Bytes of an executed key in its file. */
const keyBytes = 40;
/** Enough for batches under way, for a merge of key files, and for days of empty blocks. */
const reservedPart = 1 / 16;
const maxReserveBytes = 64 * 2 ** 30;

interface VolumeUse {
  /** Free bytes, and those of the history. */
  readonly historyCapacity: number;
  readonly logBytes: number;
  readonly keys: number;
  /** Bytes without which the log cannot go on. */
  readonly minBytes: number;
}

export function reserveBytes({ historyCapacity, logBytes, keys, minBytes }: VolumeUse): number {
  const volume = historyCapacity + logBytes + keyBytes * keys;
  // Pruning copies blocks into the history before it frees their part of the log.
  return logBytes + Math.max(minBytes, Math.min(reservedPart * volume, maxReserveBytes));
}
