/** Reads the remembered ids of a checkpoint in block order, for a peer or a backup. */
import { concat } from "../../../protocol/codec/binary-reader-writer.ts";
import {
  exportedIdBytes,
  type IdCursor,
  idsPerPart,
} from "../../../protocol/ledger/proofs/remembered-ids-verification.ts";
import { eraBlocks } from "../../../protocol/ledger/trees/receipt-history-tree.ts";
import type { Disk } from "../disk-interface.ts";
import { withFile } from "../file-helpers.ts";
import type { IdManifest } from "./manifest.ts";
import { bytesOf, entrySection, readRows } from "./pages.ts";
import { countUpTo } from "./segment.ts";

export interface IdExport {
  /**
   * Returns the next `idsPerPart` ids of blocks up to `upTo`, or fewer at the end; undefined if the checkpoint does
   * not have all of these blocks' ids.
   */
  read(cursor: IdCursor, upTo: number): Promise<Uint8Array | undefined>;
  /** Yields all ids. Each era begins a part, so successive backups share the parts of closed eras. */
  parts(): AsyncIterable<Uint8Array>;
}

/** The manifest's files must stay while the export is read. `onError` sees each failure of a read. */
export function exportIds(
  disk: Disk,
  path: (number: number) => string,
  manifest: IdManifest,
  onError: (error: unknown) => void,
): IdExport {
  const { segments, forgotten, height } = manifest;

  async function read({ above, skip }: IdCursor, upTo: number): Promise<Uint8Array> {
    const found: Uint8Array[] = [];
    /** Ids above `above` in earlier files. */
    let passed = 0;
    for (const row of segments) {
      if (row.ceiling <= above || row.minHeight > upTo || passed >= skip + idsPerPart) continue;
      try {
        await withFile(disk, path(row.number), async (file) => {
          const start = await countUpTo(file, row, above);
          const end = await countUpTo(file, row, upTo);
          const from = start + Math.max(0, skip - passed);
          const to = Math.min(end, start + skip + idsPerPart - passed);
          if (from < to) found.push(bytesOf(await readRows(file, entrySection(row.count), from, to)));
          passed += end - start;
        });
      } catch (error) {
        onError(error);
        throw error;
      }
    }
    return found.length === 1 ? found[0]! : concat(...found);
  }

  return {
    read: async (cursor, upTo) =>
      forgotten <= cursor.above && cursor.above <= upTo && upTo <= height ? read(cursor, upTo) : undefined,
    async *parts() {
      const first = Math.max(forgotten, (segments[0]?.minHeight ?? height) - 1);
      for (let above = first - (first % eraBlocks); above < height; above += eraBlocks)
        for (let skip = 0, isFull = true; isFull; skip += idsPerPart) {
          const part = await read({ above, skip }, above + eraBlocks);
          if (part.length > 0) yield part;
          isFull = part.length === idsPerPart * exportedIdBytes;
        }
    },
  };
}
