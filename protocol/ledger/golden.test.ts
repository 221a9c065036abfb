import { hash } from "@chainsafe/hashtree";
import { bytesToHex } from "@noble/hashes/utils.js";
import { expect, test } from "vitest";
import { sha256 } from "../crypto/hash.ts";
import { anchorHash } from "./genesis-parent-hash.ts";
import { buildTransaction } from "./governance-transaction.ts";
import { receiptLeaves, receiptSource } from "./receipt-tree.ts";
import { batchOf, message, testChain } from "./testing/chain.ts";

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
  const transaction = buildTransaction(chain.chainId, 0, fund, [{ key: 0, sign: () => new Uint8Array(64) }]);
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
      "anchor": "829633184affa979a068814377fa5375cb8171d67aeb904f554bdbfef380205c",
      "beacon": "fb1ccab81ae42b1a0707e4baed06c572eec0d73f953e0432ea26885bf86d4d1a",
      "chainId": "dbb8bdf7b3925ffec4628bd12f80d19db1377c8c0187d021a7d3df628fd7da17",
      "leaf": "52c746092bdd5f3b6c8b7f914a9ab6070e6597fcad87f4d502ffd9d1d62d6058",
      "receipts": [
        "7efaf8c0a920bb5bbad12844ccea72696e12b65a6190a8da235d0a24187bdeb6",
        "2fb464a1649713f30817ba680ff67015d1a684c01ac65fbc3cd3165c19fea560",
      ],
      "roots": [
        "56893e47287eecd784129dfb714ab47ed81cfa5ae554bf9cadb98fe264b256e8",
        "926b0f9b0c482367d9e157ae65d69242ceba4ecb221a09d30a7282005d1bbf8b",
        "33697c64d12c4b28e269f480a15ec75ef2f9666a7ae01cac031013771754a0c7",
      ],
      "snapshot": [
        "feda830bbff46efaf2f30210d449de74f57842363495d8b99884ed02e09267e8",
      ],
      "transaction": "eff862d8ca4f6dd5be68b0a96bfecb0c479ac9661f1348de8ce6dfe819595421",
    }
  `);
});
