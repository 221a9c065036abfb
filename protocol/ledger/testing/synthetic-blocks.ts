/** Executed keys with a valid history, made without payments or consensus: millions in seconds. */
import { randomFillSync } from "node:crypto";
import { viewOf } from "../../codec/binary-reader-writer.ts";
import { creditTransfer } from "../../codec/payment-message.ts";
import { exportedKeyBytes } from "../proofs/executed-keys-verification.ts";
import { messageKeyKind, receiptsRootKind, referenceKind } from "../state/executed-keys/kinds.ts";
import { heightWord, placeWord, tagOf, tagWord } from "../state/executed-keys/layout.ts";
import { historyLeaf } from "../trees/receipt-history-tree.ts";
import { keyListDigest, listKey, openKeyList } from "../trees/receipt-tree.ts";

/** The keys of a single payment, in the order of their execution. */
const kinds = [creditTransfer, creditTransfer | referenceKind, creditTransfer | messageKeyKind];

/** Returns the exported keys and the history leaves of the blocks above a height, with single payments of institution 0. */
export function syntheticBlocks(above: number, blocks: number, paymentsEach: number) {
  const perBlock = 3 * paymentsEach + 2;
  const keys = randomFillSync(new Uint8Array(blocks * perBlock * exportedKeyBytes));
  const view = viewOf(keys);
  const leaves = new Uint8Array(32 * blocks);
  const root = new Uint8Array(32);
  for (let block = 0; block < blocks; block++) {
    const write = (key: number, kind: number, place: number) => {
      const at = (block * perBlock + key) * exportedKeyBytes;
      view.setInt32(at + 4 * tagWord, tagOf(kind, 0), true);
      view.setUint32(at + 4 * heightWord, above + block + 1, true);
      view.setInt32(at + 4 * placeWord, place, true);
      return at;
    };
    const list = openKeyList(perBlock);
    for (let i = 0; i < paymentsEach; i++)
      for (let k = 2; k >= 0; k--) listKey(list, view, write(3 * i + k, kinds[k]!, i), tagOf(kinds[k]!, 0), i);
    for (const half of [0, 1]) {
      const at = write(3 * paymentsEach + half, receiptsRootKind, half);
      root.set(keys.subarray(at, at + 16), 16 * half);
    }
    leaves.set(historyLeaf(root, keyListDigest(list)), 32 * block);
  }
  return { keys, leaves };
}
