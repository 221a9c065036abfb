import { hash } from "@chainsafe/hashtree";
import { bytesToHex } from "@noble/hashes/utils.js";
import { expect, test } from "vitest";
import { sha256 } from "../crypto/hash.ts";
import { anchorHash } from "./genesis-parent-hash.ts";
import { receiptLeaves, receiptSource } from "./receipt-tree.ts";
import { batchOf, message, signAction, testChain } from "./testing/chain.ts";

const names = (bytes: Uint8Array) => bytesToHex(sha256(bytes));

test("the bytes of docs/reference/formats.md and docs/internals/state-root.md stay what they are", () => {
  // The defaults are written out, because a changed default would give another chain.
  const parameters = {
    ...{ timeoutPolicy: "jacobson", minTimeout: 150, maxTimeout: 10_000, idleInterval: 1_000, settleInterval: 200 },
    ...{ maxClockDrift: 5_000, maxBlockBatches: 256, hintTimeout: 50, maxExecutionLag: 64, silentViews: 3 },
    ...{ suspectBlocks: 8, suspectAfter: 1_500, epochBlocks: 100_000, checkpointInterval: 1_000 },
    ...{ revealInterval: 32, minReveals: 4 },
  };
  const chain = testChain({ parameters });
  const roots: string[] = [chain.ledger.executed.root];
  const paid = message(chain, "golden", [{ id: 1 }, { id: 2, amount: 0 }, { id: 3, creditor: 4 }]);
  const first = chain.execute([batchOf(paid)]);
  roots.push(first.root);
  const fund = { kind: "fund", institution: "QSWADEFFXXX", currency: "EUR", amount: 500 } as const;
  const transaction = signAction(chain, fund);
  const second = chain.execute(
    [],
    { governance: [transaction] },
    { reveal: new Uint8Array(96).fill(7), closing: true },
  );
  roots.push(second.root);
  const source = receiptSource(paid, first.messages[0]?.messageHash ?? hash(paid.bytes), Uint8Array.of(0, 5, 0));
  expect({
    chainId: chain.chainId,
    anchor: anchorHash(chain.chainId),
    roots,
    receipts: [first, second].map(({ receiptsRoot }) => bytesToHex(receiptsRoot)),
    leaf: bytesToHex(receiptLeaves([source], [], chain.blocks[0]?.header ?? { height: 0, time: 0 })),
    transaction: names(transaction.bytes),
    snapshot: chain.ledger.snapshot().map(names),
    beacon: chain.ledger.epochConfig.beacon,
  }).toMatchInlineSnapshot(`
    {
      "anchor": "de9374850e906f4f4ec47bdfd6e6af8b589b82ce6581181e074efa255fa2daa2",
      "beacon": "c7528e8c3adf15aa19b8f78aa5b03a00e1cde6299f2aeee4675979bb218e65d4",
      "chainId": "e0dda44dccd35958a7126329c32f740beb1f08d73829a34dfcb25b1d20f98b15",
      "leaf": "26465ee6ff3390a9c98a6663977c8cc1e820037b8419f23b168965b3c72f7ba6",
      "receipts": [
        "f529634072a23bc54942655d6d81ee68f954544c8121397d04e20684b596b5a3",
        "dac9d49cb21bc6beb8f44751931298f51a04b7c6ef1b124c40778929edeeb8e5",
      ],
      "roots": [
        "9ed52733ba40e19184b5fc4b44151ca5c60d19b7e3297dc31d6151a2676e45ff",
        "a2fc13b9f982528dcd93c339d7913ed23c04b81d4ed7deace7679509738a0721",
        "f9cbed954afdd56bea2358bcf4e4a63fb68ad31a996a4c6cb60bf77f3e71b947",
      ],
      "snapshot": [
        "7a425d85595f6eaf784b671ce33c3d588064c45fd9bb8bcdc8cca9a8c9380895",
      ],
      "transaction": "29a80b542242c0920b73161145b4d971b480fb77c73d43637ff251352d60b2e4",
    }
  `);
});
