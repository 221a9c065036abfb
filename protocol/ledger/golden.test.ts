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
      "anchor": "3ca92c6b0a7324d287d0bdbf7b4ee04688f3dc6a60e1826b58b3dc231433690b",
      "beacon": "b589a4a5980b7cd288eb1c81d35bc6474fe641c4247523216872a540bb90cea0",
      "chainId": "c3b8a0a29d233a8b749ff2a6d0d14162e7f5fad47113863ff173ca2e9aa4fbfa",
      "leaf": "c6d6a8b7466adc74305635e12ee8d1d4de3ec93799ffb7a272250d0093abe6af",
      "receipts": [
        "9c41aa90565ee78a164d34f804aa5f1cea253eb11bae023ad8da856d4c8167f2",
        "8c83066954836f911faeaf1f1419476fa522f4e5a6a84f5e19d2243ca814c898",
      ],
      "roots": [
        "d5c3e0efa3b5f0b761a3ee66365f6f23982a8eca5f95fa93bce1cc2a9f9b5a42",
        "5352c0e6c8f9eb5303561978c04ffebe21d47781958f4c01f7f429b34d5e815e",
        "8bde3ac4f2cde0b7bbe4e86788484897a3e97e39cf263351f3a33b16f9fc17e1",
      ],
      "snapshot": [
        "0679836819d31a9e47b0f44604e782f67286a4ce31ab0be3de2e2811eaabf1ec",
      ],
      "transaction": "0ab5dc273e243593f563036b28d40efc63d264668db8078c6eca3e8ace02e915",
    }
  `);
});
