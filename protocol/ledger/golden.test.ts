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
      "anchor": "218699588e76414421ac971a6cef832846f7c2f6a26e951ee3d3d37f457b4599",
      "beacon": "e3162f0df0320c03cf5f05d7133a1d36cc2a097dac68bd91fa48bdf25dab4856",
      "chainId": "cbff771ada1792469a41bf492a700444698b6dd6153152534887ebe9c86d4bc1",
      "leaf": "5d1f693d8618a65105b8b74c829e010d2dec98f9cc48e9fddee4e6c4b7f131b9",
      "receipts": [
        "de9546e8ea4435388d73cd4f078f350dca369b18a4dbe6a1b16c3daaf63397b3",
        "6e608a9b6ccea4dbd3067167c2f4c61cc722547197ede3e45fd6a6b99c28a481",
      ],
      "roots": [
        "a54d37f4beec67fc95b9b2e254b4024e91beb84b03e551df1d7ddbeb6b396541",
        "d1c4fd50ce0fd421bef36d1aa4d726deaa2aee93c09a6899966b3a62f7acab31",
        "e835adcd30c1f2d1b8818f2e1fe398bf529d78c95f2187081fd2150220677a78",
      ],
      "snapshot": [
        "2ddb41996450a241385601b5a87fb636318be4e5366f8b6430b7d49ada4c164a",
      ],
      "transaction": "c0dca416fcfef0383519a8d8c5f4c22ff31be4ebe338fb79cbe0ee8ab7efa21c",
    }
  `);
});
