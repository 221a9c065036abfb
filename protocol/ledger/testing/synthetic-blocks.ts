/** Remembered ids with a valid history, made without payments or consensus: millions in seconds. */
import { randomFillSync } from "node:crypto";
import { viewOf } from "../../codec/binary-reader-writer.ts";
import { creditTransfer } from "../../codec/payment-message.ts";
import { exportedIdBytes } from "../proofs/remembered-ids-verification.ts";
import { messageIdKind, receiptsRootKind, referenceKind } from "../state/remembered-ids/kinds.ts";
import { heightWord, placeWord, tagOf, tagWord } from "../state/remembered-ids/layout.ts";
import { historyLeaf } from "../trees/receipt-history-tree.ts";
import { idListDigest, listId, openIdList } from "../trees/receipt-tree.ts";

/** The ids of a single payment, in the order of their execution. */
const kinds = [creditTransfer, creditTransfer | referenceKind, creditTransfer | messageIdKind];

/** Returns the exported ids and the history leaves of the blocks above a height, with single payments of institution 0. */
export function syntheticBlocks(above: number, blocks: number, paymentsEach: number) {
  const perBlock = 3 * paymentsEach + 2;
  const ids = randomFillSync(new Uint8Array(blocks * perBlock * exportedIdBytes));
  const view = viewOf(ids);
  const leaves = new Uint8Array(32 * blocks);
  const root = new Uint8Array(32);
  for (let block = 0; block < blocks; block++) {
    const write = (id: number, kind: number, place: number) => {
      const at = (block * perBlock + id) * exportedIdBytes;
      view.setInt32(at + 4 * tagWord, tagOf(kind, 0), true);
      view.setUint32(at + 4 * heightWord, above + block + 1, true);
      view.setInt32(at + 4 * placeWord, place, true);
      return at;
    };
    const list = openIdList(perBlock);
    for (let i = 0; i < paymentsEach; i++)
      for (let k = 2; k >= 0; k--) listId(list, view, write(3 * i + k, kinds[k]!, i), tagOf(kinds[k]!, 0), i);
    for (const half of [0, 1]) {
      const at = write(3 * paymentsEach + half, receiptsRootKind, half);
      root.set(ids.subarray(at, at + 16), 16 * half);
    }
    leaves.set(historyLeaf(root, idListDigest(list)), 32 * block);
  }
  return { ids, leaves };
}
