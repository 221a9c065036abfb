/** Remembers how the newest governance transactions ended, so that their senders can be told. */
import { bytesToHex } from "@noble/hashes/utils.js";
import { createCache } from "../../../lib/cache.ts";
import type { Height } from "../../../protocol/consensus/types.ts";
import { decidedReason } from "../../../protocol/ledger/governance/proposals.ts";
import type { GovernanceReceipt } from "../../../protocol/ledger/trees/receipt-tree.ts";
import type { ExecutedBlock } from "../../../protocol/ledger/types.ts";

/** Number of governance transactions whose outcome is remembered. */
const maxCachedOutcomes = 256;

type Executed = { readonly height: Height; readonly receipt: GovernanceReceipt };

/** Outcomes of the newest governance transactions, by hash. */
export interface GovernanceOutcomes {
  executed(result: Pick<ExecutedBlock, "height" | "governance">): void;
  find(hash: Uint8Array): Executed | undefined;
}

export function createGovernanceOutcomes(): GovernanceOutcomes {
  const found = createCache<string, Executed>(maxCachedOutcomes);
  return {
    executed({ height, governance }) {
      for (const receipt of governance) {
        const key = bytesToHex(receipt.hash);
        // A transaction keeps its outcome although a later block refuses its repetition.
        if (found.peek(key)?.receipt.granted || (found.peek(key) && receipt.reason === decidedReason)) continue;
        found.set(key, { height, receipt });
      }
    },
    find: (hash) => found.peek(bytesToHex(hash)),
  };
}
