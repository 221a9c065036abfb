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
      "anchor": "aa5c3148d8ea5c1302cd6c9eb69c94f7bd052aff3c8d1d3fb73395a19a7e6aaa",
      "beacon": "f6352f604e3845a52113ae095f25c7ac6816971417988b74498228eb86971f29",
      "chainId": "c35b01b9fcbce4bfb4db7e7c121f20060710ca9e92e9cb9a904b013a5c8da45d",
      "leaf": "ce0a90749814c42954f52148fa847bbf78c86a288913c2de3f68d525540487c3",
      "receipts": [
        "1ff33c48d6c3d8e3b15f2015dceae4c929b2de4b3de2388ff2343ccd0b68ba06",
        "59a24dfa58773cf858e335747075b8c1a5bcdb724bda86c8130e418d6fb60c07",
      ],
      "roots": [
        "5f6e940b7109be9567ab1a644fdcd0bed576b50090c27d05b1439a0d9a7ef9a4",
        "b3f42f27aa697ebb008b996d31cd0a3d4f8486dd034b7414f435c4a316f297a0",
        "5402cf72bbe0f08ba7ed4b26794eea85744ce205213ac587ec9f5db25224a844",
      ],
      "snapshot": [
        "2a141edc61c214a165c711c92ee932bb963520ef0ccce95f4e601c5be21c689f",
      ],
      "transaction": "05fd460f4b9fab68004f07783fd4916d84a4b2de1ef51858762f89eccb6d6aab",
    }
  `);
});
