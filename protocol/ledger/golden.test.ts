import { hash } from "@chainsafe/hashtree";
import { bytesToHex } from "@noble/hashes/utils.js";
import { expect, test } from "vitest";
import { sha256 } from "../crypto/hash.ts";
import { anchorHash } from "./state/genesis-parent-hash.ts";
import { batchOf, message, signAction, testChain } from "./testing/chain.ts";
import { receiptLeaves, receiptSource } from "./trees/receipt-tree.ts";

const names = (bytes: Uint8Array) => bytesToHex(sha256(bytes));

test("the bytes of docs/reference/formats.md and docs/internals/state-root.md stay what they are", () => {
  // The defaults are written out, because a changed default would give another chain.
  const parameters = {
    ...{ timeoutPolicy: "jacobson", minTimeout: 150, maxTimeout: 10_000, idleInterval: 1_000, settleInterval: 200 },
    ...{ maxClockDrift: 5_000, maxBlockBatches: 256, maxExecutionLag: 64, silentViews: 3 },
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
      "anchor": "9c807afa3be2a4db60584234048f4f5a5789e9b8edca7780d46799a242a064a0",
      "beacon": "39a6ce52edb1200d15b07e4f2a4eb47c2435ad0f3ce6f410ac10b3f420a64eb0",
      "chainId": "acf7c0a43152324860a5b3027e7c84af0cf158071d4b3582eea6f8789b871786",
      "leaf": "d44c2e70ec3471a6e656a2ad10273cce35d1bcb756eb13aaa1ea697142705121",
      "receipts": [
        "9a023cc67073a693ca8e40d2a1df6f68526441a6ab9790c4c05a467afcb804a1",
        "df4a171f2a3deb0fa239516fd5b55df50048b73c752cc1b1a84e272a842e306d",
      ],
      "roots": [
        "cd121a0a2ce6352bee11014c018ca8ec7db6b80836be2d582cf5ead00ad8c5f4",
        "ba0301b28646c97b21b598285f08e4d932ca628c46675b2ed3207ea23b1cec12",
        "b54ac4adde7fff8ac9db8c698b47af611fb213007d303742b69863861eca2ac9",
      ],
      "snapshot": [
        "7b55215eef0c9dd9343b91539635baad821c5cfd804ee8d9de57513fe526920a",
      ],
      "transaction": "fa7cd68f71be224e5de2cbd31af509bef3c0912f44f0b2a86903e9faa17c25e7",
    }
  `);
});
