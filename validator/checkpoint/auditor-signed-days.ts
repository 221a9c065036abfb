/** Days signed by an auditor, stored beside the checkpoints and the audit trails. */

import { chainManifestPrefix } from "../../protocol/checkpoint/manifest.ts";
import type { ObjectStore } from "./object-store.ts";
import { openManifest } from "./verify.ts";

export const dayMs = 86_400_000;
const folderOf = (chainId: string) => `days/${chainId}/`;

/** A UTC day (`YYYY-MM-DD`) as signed at a height, and whether it had ended by then. */
export interface SignedDay {
  readonly chainId: string;
  readonly day: string;
  readonly height: number;
  readonly hasEnded: boolean;
}

/** Returns the key of a signed day. One day may be signed several times; only after its end does it count as signed. */
export const dayKey = ({ chainId, day, height, hasEnded }: SignedDay): string =>
  `${folderOf(chainId)}${hasEnded ? "" : "unfinished/"}${day}-${String(height).padStart(16, "0")}.json`;

/** Returns the beginnings of the signed days, ms since the Unix epoch, ascending. */
async function listSignedDays(store: ObjectStore, chainId: string): Promise<readonly number[]> {
  const days = new Set<number>();
  for await (const { key } of store.list(folderOf(chainId))) {
    const [, day = ""] = /^(\d{4}-\d\d-\d\d)-\d{16}\.json$/.exec(key.slice(folderOf(chainId).length)) ?? [];
    const from = Date.parse(day);
    if (!Number.isNaN(from)) days.add(from);
  }
  return [...days].sort((a, b) => a - b);
}

/**
 * Returns the time up to which every day is signed, from the first signed one on, ms since the Unix epoch; 0 when there
 * is none. A day without a checkpoint cannot be signed, and is not waited for if a later one is signed.
 */
export async function readSignedUntil(store: ObjectStore, chainId: string): Promise<number> {
  let until = 0;
  for (const day of await listSignedDays(store, chainId)) {
    for (; until > 0 && until < day; until += dayMs) if (await findCheckpointOfDay(store, chainId, until)) return until;
    until = day + dayMs;
  }
  return until;
}

/**
 * Returns the key of the checkpoint from which the oldest unsigned day is to be signed, of those that have ended at
 * `now`; undefined if there is none. Days before the first signed one do not count; if none is signed, the newest does.
 */
export async function findNextToSign(store: ObjectStore, chainId: string, now: number): Promise<string | undefined> {
  const today = now - (now % dayMs);
  const until = await readSignedUntil(store, chainId);
  if (until === 0) return (await findNewestBefore(store, chainId, today))?.key;
  for (let day = until; day < today; day += dayMs) {
    const key = await findCheckpointOfDay(store, chainId, day);
    if (key !== undefined) return key;
  }
  return undefined;
}

/** Returns the key of the newest checkpoint of the day that begins at `day`; undefined if there is none. */
export async function findCheckpointOfDay(
  store: ObjectStore,
  chainId: string,
  day: number,
): Promise<string | undefined> {
  const newest = await findNewestBefore(store, chainId, day + dayMs);
  return newest && newest.time >= day ? newest.key : undefined;
}

/** Binary search, because there may be thousands of manifests and the time is only in their content. */
async function findNewestBefore(store: ObjectStore, chainId: string, time: number) {
  const keys = (await Array.fromAsync(store.list(chainManifestPrefix(chainId)))).map(({ key }) => key);
  let newest: { readonly key: string; readonly time: number } | undefined;
  for (let [low, high] = [0, keys.length]; low < high; ) {
    const middle = Math.floor((low + high) / 2);
    const key = keys[middle]!;
    const opened = await openManifest(store, key, { chainId });
    if (opened.kind === "failed") {
      // Skip a damaged manifest.
      keys.splice(middle, 1);
      high -= 1;
    } else if (opened.manifest.time < time) {
      newest = { key, time: opened.manifest.time };
      low = middle + 1;
    } else high = middle;
  }
  return newest;
}
