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
    ...{ revealInterval: 32, minReveals: 4, aggregators: 4, reputationMargin: 100 },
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
      "anchor": "218699588e76414421ac971a6cef832846f7c2f6a26e951ee3d3d37f457b4599",
      "beacon": "e3162f0df0320c03cf5f05d7133a1d36cc2a097dac68bd91fa48bdf25dab4856",
      "chainId": "cbff771ada1792469a41bf492a700444698b6dd6153152534887ebe9c86d4bc1",
      "leaf": "5d1f693d8618a65105b8b74c829e010d2dec98f9cc48e9fddee4e6c4b7f131b9",
      "receipts": [
        "de9546e8ea4435388d73cd4f078f350dca369b18a4dbe6a1b16c3daaf63397b3",
        "504f1d90682e5e5a324c3c0ba47741f7fa15a0f317141c384257bc5cb132894f",
      ],
      "roots": [
        "c3f871c3c15b6eaca57f7c6b04bbcdec8bf01b1be2bdc33b198fe94144a2d80f",
        "c32754addd6b1eda484c35f8a6c1253b9ede29885ebed1b67ba7ce35a7a17faa",
        "6b15236e884b7e6ee500c50d957ba286651368c897e403095f6bd40986607ba6",
      ],
      "snapshot": [
        "0437f70ca629fb0bbe489a2fc2d15d3e0b419ae25e7f22ece984865f33c68c26",
      ],
      "transaction": "15979d0990d066eb537c1d0e47dd5f43cbdac7caa55b6b6147f1b22bae9fe394",
    }
  `);
});
