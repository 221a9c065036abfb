import { expect, test } from "vitest";
import { createHistory, eraBlocks } from "../ledger/trees/receipt-history-tree.ts";
import { rewindHistory } from "./rewind-history.ts";

test("later paths give the path under any earlier root, also at the ends of eras", async () => {
  const history = createHistory();
  const leafAt = (height: number) => new Uint8Array(new Uint32Array(8).fill(height).buffer);
  const heights = [1, 6, eraBlocks, eraBlocks + 1, 2 * eraBlocks, 3 * eraBlocks, 3 * eraBlocks + 7, 5 * eraBlocks + 9];
  while (history.count < heights.at(-1)!) history.append(leafAt(history.count + 1));
  const read = async (height: number) => ({ leaf: leafAt(height), path: history.path(height - 1, history.count)! });
  for (const count of heights)
    for (const height of heights.filter((each) => each <= count)) {
      const path = await rewindHistory(height, history.path(count - 1, count)!, read);
      expect(path, `${height} of ${count}`).toEqual(history.path(height - 1, count));
    }
});
