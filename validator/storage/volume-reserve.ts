/** The part of a volume that payments never take, so that governance can act and block time can expire old ids. */
import { runsPerTable } from "./remembered-ids/run-table.ts";

/** Bytes of a remembered id in its file. */
const idBytes = 40;
/** Enough for batches under way, and for days of empty blocks. */
const reservedPart = 1 / 16;
const maxReserveBytes = 64 * 2 ** 30;

/** Returns the number of remembered ids that fit into so many bytes. */
export const idsIn = (bytes: number): number => Math.floor(bytes / idBytes);

interface VolumeUse {
  /** Free bytes, and those of the history. */
  readonly historyCapacity: number;
  readonly logBytes: number;
  readonly ids: number;
  /** Ids at the declared rate, which the volume may be too small for. */
  readonly idCapacity: number;
  /** Bytes without which the log cannot go on. */
  readonly minBytes: number;
}

export function reserveBytes({ historyCapacity, logBytes, ids, idCapacity, minBytes }: VolumeUse): number {
  const volume = historyCapacity + logBytes + idBytes * ids;
  // A merge writes up to one run of ids before it removes their old files.
  const mergeBytes = idBytes * Math.min(ids, Math.max(ids, idCapacity) / runsPerTable);
  // Pruning copies blocks into the history before it frees their part of the log.
  return logBytes + mergeBytes + Math.max(minBytes, Math.min(reservedPart * volume, maxReserveBytes));
}
