/** Bounds filed audit trails, for stores without lifecycle rules. */

import type { ObjectStore } from "../stores/object-store.ts";

/** Captures a tile's trail, its level or `entries`, its index, and the suffix of a partial one. */
const tileKey = /^(.+)\/tile\/(entries|\d)\/([x\d/]+)(\.p\/\d+)?$/;

/**
 * Deletes the oldest records of each of a validator's trails beyond `maxBytes`. As on its volume, the hashes above them
 * stay, so the rest still verifies. Locked objects stay too. Rejects with `StoreError`.
 */
export async function trimTrails(store: ObjectStore, folder: string, maxBytes: number): Promise<void> {
  const tiles = [];
  for await (const { key, size } of store.list(`${folder}/`)) {
    const [, trail, kind, index, partial] = tileKey.exec(key) ?? [];
    if (index === undefined) continue;
    const level = kind === "entries" ? 0 : Number(kind);
    // The number of the first bundle after those that the tile covers.
    const end = (Number(index.replaceAll(/\D/g, "")) + 1) * 256 ** level;
    if (level === 0 || partial) tiles.push({ key, trail, end, size: partial ? 0 : size });
  }
  for (const own of Map.groupBy(tiles, ({ trail }) => trail).values()) {
    let bytes = 0;
    own.sort((a, b) => a.end - b.end);
    const oldestKept = own.findLast(({ size }) => {
      bytes += size;
      return bytes >= maxBytes;
    });
    for (const { key, end } of own)
      if (end >= (oldestKept?.end ?? 0) || (await store.remove(key)).kind === "held") break;
  }
}
