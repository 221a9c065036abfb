/** Derives a block's path under a sealed root from paths under a later root, which are all that the archive has. */
import { concat } from "../codec/binary-reader-writer.ts";
import { pathAsLastLeaf, rootFromPath } from "../codec/merkle.ts";
import { eraBlocks, type HistoryPath, indexInEra } from "../ledger/trees/receipt-history-tree.ts";

/**
 * Returns the path of `index` in the tree that ends with `last`. Below the level where the two meet, its siblings were
 * complete and are those of any later tree. Above, they are those of `last`.
 */
function rewind(index: number, later: Uint8Array, last: number, leaf: Uint8Array, path: Uint8Array): Uint8Array {
  if (index === last) return path;
  const at = 32 * (31 - Math.clz32(index ^ last));
  return concat(later.subarray(0, at), rootFromPath(leaf, last, path.subarray(0, at)), path.subarray(at + 32));
}

/**
 * `edge`: the path of the last leaf under the earlier root. `read` returns a leaf with its later path, and is called
 * only for heights from `height` to `edge.count`.
 */
export async function rewindHistory(
  height: number,
  edge: HistoryPath,
  read: (height: number) => Promise<{ readonly leaf: Uint8Array; readonly path: HistoryPath }>,
): Promise<HistoryPath> {
  const { count } = edge;
  const [{ path }, { leaf }] = await Promise.all([read(height), read(count)]);
  const era = Math.floor((height - 1) / eraBlocks);
  if (era === Math.floor((count - 1) / eraBlocks))
    return { ...edge, era: rewind(indexInEra(height), path.era, indexInEra(count), leaf, edge.era) };
  const lastClosed = Math.floor(count / eraBlocks) - 1;
  const end = await read((lastClosed + 1) * eraBlocks);
  const endPath = pathAsLastLeaf(lastClosed, end.path.eras).subarray(0, 32 * (32 - Math.clz32(lastClosed)));
  const eras = rewind(era, path.eras, lastClosed, rootFromPath(end.leaf, eraBlocks - 1, end.path.era), endPath);
  const other = edge.current ? rootFromPath(leaf, indexInEra(count), edge.era) : edge.other;
  return { era: path.era, current: false, eras, other, count };
}
