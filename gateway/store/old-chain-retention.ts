/**
 * Removes records of earlier chains after their retention period, and measures the rest. Records of the current chain
 * and of the chain that it continues are always kept, because banks may still need to read what settled there.
 */
import { readdir, rename, rm, rmdir, stat } from "node:fs/promises";
import { join } from "node:path";
import type { Logger } from "pino";
import { sleep } from "../../lib/async/sleep.ts";
import type { Metrics } from "../runtime/metrics.ts";
import type { ChainFolders, RecordedChain } from "./chain-folders.ts";

export interface RetentionOptions {
  /** Records that the validators' chain has been compared with. */
  readonly records: Pick<ChainFolders, "earlier" | "former" | "forget">;
  /** Retention of a chain's records after the gateway left it, days; undefined: forever. */
  readonly days: number | undefined;
  readonly metrics: Pick<Metrics, "earlierChains">;
  readonly log: Logger;
  readonly now: () => number;
  readonly signal: AbortSignal;
}

/** Interval between retention sweeps. */
const SWEEP_INTERVAL_MS = 3_600_000;
const DAY_MS = 86_400_000;

/** What a chain's folder holds. The first chain's is the data folder itself, which also has those of later chains. */
const CONTENTS = ["store", "feeds", "reports", "webhooks", "open-messages", "served.json"] as const;

/** Sweeps periodically until aborted. Never rejects: payments do not depend on it. */
export async function runRetention(options: RetentionOptions): Promise<void> {
  const { records, metrics, log, signal } = options;
  while (!signal.aborted) {
    try {
      await removeExpiredChains(options);
      let bytes = 0;
      for (const { folder } of records.earlier) bytes += await sizeOf(folder);
      metrics.earlierChains.set(bytes);
    } catch (error) {
      log.warn({ reason: String(error) }, "records of an earlier chain cannot be removed now");
    }
    await sleep(SWEEP_INTERVAL_MS, signal);
  }
}

async function removeExpiredChains({
  records,
  days = Number.POSITIVE_INFINITY,
  log,
  now,
}: RetentionOptions): Promise<void> {
  const isOld = ({ id, left = now() }: RecordedChain) => id !== records.former?.id && now() - left >= days * DAY_MS;
  for (const { id, folder } of records.earlier.filter(isOld)) {
    for (const name of CONTENTS) await removeFolder(join(folder, name));
    // The first chain's folder stays, because it is not empty.
    await rmdir(folder).catch(() => {});
    await records.forget(id);
    log.info({ chain: id }, "the records of an earlier chain were removed");
  }
}

/** Removes a folder if it exists. Renames it first, so a crash never leaves a partial folder in use. */
async function removeFolder(folder: string): Promise<void> {
  const renamed = `${folder}.removed`;
  await rename(folder, renamed).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== "ENOENT") throw error;
  });
  await rm(renamed, { recursive: true, force: true });
}

/** Returns the disk usage of a chain's records, bytes. */
async function sizeOf(folder: string): Promise<number> {
  let bytes = 0;
  for (const name of CONTENTS) {
    const files = await readdir(join(folder, name), { recursive: true, withFileTypes: true }).catch(() => []);
    for (const file of files.filter((each) => each.isFile()))
      bytes += (await stat(join(file.parentPath, file.name)).catch(() => undefined))?.size ?? 0;
  }
  return bytes;
}
