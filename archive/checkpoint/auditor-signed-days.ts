/** Days signed by an auditor, stored beside the checkpoints and the audit trails. */

import { chainManifestPrefix } from "../../protocol/checkpoint/manifest.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { ObjectStore } from "../stores/object-store.ts";
import { openManifest } from "./verify.ts";

const folderOf = (chainId: string) => `days/${chainId}/`;

/** A UTC day (`YYYY-MM-DD`) as signed at an archived height, and whether it had ended by then. */
interface DayName {
  readonly chainId: string;
  readonly day: string;
  readonly height: number;
  readonly hasEnded: boolean;
}

/** Returns the key of a signed day. One day may be signed several times; only after its end does it count as signed. */
export const dayKey = ({ chainId, day, height, hasEnded }: DayName): string =>
  `${folderOf(chainId)}${hasEnded ? "" : "unfinished/"}${day}-${String(height).padStart(16, "0")}.json`;

/** Returns the beginnings of the signed days, ms since the Unix epoch, ascending. */
export async function listSignedDays(store: ObjectStore, chainId: string): Promise<readonly number[]> {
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
 * is none.
 */
export async function readSignedUntil(store: ObjectStore, chainId: string): Promise<number> {
  let until = 0;
  for (const day of await listSignedDays(store, chainId)) {
    if (until > 0 && until < day) break;
    until = day + dayMs;
  }
  return until;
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
  for (let [low, high] = [0, keys.length]; low < high;) {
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
