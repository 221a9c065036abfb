/** Finds the checkpoint with whose state an auditor signs a day. */

import { chainManifestPrefix } from "../../protocol/checkpoint/manifest.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { ObjectStore } from "../stores/object-store.ts";
import { openManifest } from "./verify.ts";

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
