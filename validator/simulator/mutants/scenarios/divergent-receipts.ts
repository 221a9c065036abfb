/**
 * Two members execute one block and give one payment different receipts, while all balances and ids are equal. Their
 * roots must differ. Otherwise the divergence would go unnoticed, and proofs of receipts would mean nothing
 * (internals/consensus.md, Execution).
 */
import { batchOf, message, testChain } from "../../../../protocol/ledger/testing/chain.ts";
import { type Scenario, Violation } from "../violation.ts";

export const divergentReceipts: Scenario = {
  name: "divergent-receipts",
  async run(seed) {
    const members = [testChain(), testChain()] as const;
    // The message expired long ago. One member rejects it for that, the other because it misjudges the signature.
    const [right, wrong] = members.map((chain, i) => {
      const late = message(chain, `late ${seed}`, [{ id: seed }], { expiry: chain.genesis.time + 1 });
      const good = message(chain, `good ${seed}`, [{ id: seed + 1_000 }]);
      chain.execute([batchOf(good)]);
      return chain.execute([batchOf(late)], {}, { authentic: i === 0 });
    });
    if (!right || !wrong) throw new Error("two chains");
    const codes = [right, wrong].map(({ messages }) => messages[0]?.codes.join());
    if (codes[0] === codes[1]) throw new Error("the two receipts are the same");
    if (right.root === wrong.root)
      throw new Violation("the root commits to receipts", `receipts ${codes.join(" and ")} under one root`);
  },
};
