/**
 * Removes what this gateway recorded of earlier chains once it was kept long enough, and measures what is left of it.
 * Whatever the present chain needs stays: its own records, and those of the chain that it continues, because banks may
 * still have to read what had settled there.
 */
import { readdir, rename, rm, rmdir, stat } from "node:fs/promises";
import { join } from "node:path";
import type { Logger } from "pino";
import { pause } from "../../lib/async/sleep.ts";
import type { Metrics } from "../runtime/metrics.ts";
import type { RecordedChain, Records } from "./chain-folders.ts";

export interface EarlierChainsOptions {
  /** Records that the validators' chain has been compared with. */
  readonly records: Pick<Records, "earlier" | "former" | "forget">;
  /** How long records of a chain are kept after the gateway left it, days; undefined: for good. */
  readonly days: number | undefined;
  readonly metrics: Pick<Metrics, "earlierChains">;
  readonly log: Logger;
  readonly now: () => number;
  readonly signal: AbortSignal;
}

/** Time from one look to the next, ms. */
const INTERVAL = 3_600_000;
const DAY = 86_400_000;

/** What a chain's folder holds. The first chain's is the data folder itself, which also has those of later chains. */
const CONTENTS = ["intake", "feeds", "reports", "webhooks", "open-messages", "sheets", "served.json"] as const;

/** Looks now and then until aborted. Never rejects: payments do not depend on this work. */
export async function tidyEarlierChains(options: EarlierChainsOptions): Promise<void> {
  const { records, metrics, log, signal } = options;
  while (!signal.aborted) {
    try {
      await removeOld(options);
      let bytes = 0;
      for (const { folder } of records.earlier) bytes += await sizeOf(folder);
      metrics.earlierChains.set(bytes);
    } catch (error) {
      log.warn({ reason: String(error) }, "records of an earlier chain cannot be removed now");
    }
    await pause(INTERVAL, signal);
  }
}

async function removeOld({ records, days = Number.POSITIVE_INFINITY, log, now }: EarlierChainsOptions): Promise<void> {
  const isOld = ({ id, left = now() }: RecordedChain) => id !== records.former?.id && now() - left >= days * DAY;
  for (const { id, folder } of records.earlier.filter(isOld)) {
    for (const name of CONTENTS) await remove(join(folder, name));
    // The first chain's folder stays, because it is not empty.
    await rmdir(folder).catch(() => {});
    await records.forget(id);
    log.info({ chain: id }, "the records of an earlier chain were removed");
  }
}

/** Removes a folder, if it is there. A crash leaves all of it or nothing that anybody would open again. */
async function remove(folder: string): Promise<void> {
  const going = `${folder}.removed`;
  await rename(folder, going).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== "ENOENT") throw error;
  });
  await rm(going, { recursive: true, force: true });
}

/** Returns the room that a chain's records take, bytes. */
async function sizeOf(folder: string): Promise<number> {
  let bytes = 0;
  for (const name of CONTENTS) {
    const files = await readdir(join(folder, name), { recursive: true, withFileTypes: true }).catch(() => []);
    for (const file of files.filter((each) => each.isFile()))
      bytes += (await stat(join(file.parentPath, file.name)).catch(() => undefined))?.size ?? 0;
  }
  return bytes;
}
