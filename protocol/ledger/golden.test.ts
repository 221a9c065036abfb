import { hash } from "@chainsafe/hashtree";
import { bytesToHex } from "@noble/hashes/utils.js";
import { expect, test } from "vitest";
import { sha256 } from "../crypto/hash.ts";
import { anchorHash } from "./genesis-parent-hash.ts";
import { receiptLeaves, receiptSource } from "./proofs/receipt-tree.ts";
import { batchOf, message, signAction, testChain } from "./testing/chain.ts";

const names = (bytes: Uint8Array) => bytesToHex(sha256(bytes));

test("the bytes of docs/reference/formats.md and docs/internals/state-root.md stay what they are", () => {
  // The defaults are written out, because a changed default would give another chain.
  const parameters = {
    ...{ timeoutPolicy: "jacobson", minTimeout: 150, maxTimeout: 10_000, idleInterval: 1_000, settleInterval: 200 },
    ...{ maxClockDrift: 5_000, maxBlockBatches: 256, hintTimeout: 50, maxExecutionLag: 64, silentViews: 3 },
    ...{ suspectBlocks: 8, suspectAfter: 1_500, epochBlocks: 100_000, checkpointInterval: 1_000 },
    ...{ revealInterval: 32, minReveals: 4, aggregators: 4, reputationMargin: 100, maxTimeGap: 30 },
    ...{ tickInterval: 1_000, maxPace: 400 },
  };
  const chain = testChain({ parameters });
  const roots: string[] = [chain.ledger.executed.root];
  const paid = message(chain, "golden", [{ id: 1 }, { id: 2, amount: 0 }, { id: 3, creditor: 4 }]);
  const first = chain.execute([batchOf(paid)]);
  roots.push(first.root);
  const fund = { kind: "fund", institution: "QSWADEFFXXX", currency: "EUR", amount: 500, reference: "T2-1" } as const;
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
      "anchor": "9efc5e2f28ffc314de2e2823766565374850cad42d34e01ee6676a88d26a7837",
      "beacon": "92589cae03b6de99f2b0175400e48da54270f0dc12b2f655788e75a907eaf861",
      "chainId": "74c29b6832a0055c2ca66485bb0d4f99aa6cbb14a6330c22ed59ca2e00da09dd",
      "leaf": "6cc5f9993474dfb9094065d8821cd4fa3786013288275412aed19bbb581179a4",
      "receipts": [
        "9896fcfaf83b9d947359e6f2a7b91a5cdb188643593dee02014a08e3e0e0c3dd",
        "3a1a0e9dd1ddaa977675bea693024f0e93469169728007c8473d6778b7dc2ab6",
      ],
      "roots": [
        "73e4d5741319df87a1b59b8fcea2084708c09bd2076f97b764a43b11adc320e2",
        "723a94c3a276f6780acae0e77de04edcd4a71b7ddd7ca251447d3de482905e6a",
        "26f952be6625ee53b1606e27635fd2d6e55c3d95e3379cb07ab6b52531101819",
      ],
      "snapshot": [
        "accd251230453c28d421b2985f02264046ca27c95b247f0e3150529e4a533489",
      ],
      "transaction": "70c236ab380e5ceef67f40608444603a3c874dbe48425b7216c26c209b318b3f",
    }
  `);
});
