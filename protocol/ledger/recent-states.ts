/** Keeps the newest state trees, to which headers and proofs refer. */
import { utf8ToBytes } from "@noble/hashes/utils.js";
import type { MerkleTree } from "../codec/merkle.ts";
import type { CertifiedComponents } from "./chain-report-verification.ts";
import type { ChainState } from "./chain-state.ts";
import { canonicalJson } from "./genesis.ts";
import type { History } from "./receipt-history-tree.ts";
import type { StateProof } from "./settlement-proof-codec.ts";
import { componentPath, encodeCoverage, encodeSet } from "./state-root.ts";

/** Number of heights whose state trees stay in memory, 500 bytes each. A header's root lags by far less. */
const maxRecentStates = 1_024;

export function createRecentStates(history: History) {
  const recent = new Map<number, { readonly tree: MerkleTree; readonly state: ChainState }>();
  return {
    record(height: number, tree: MerkleTree, state: ChainState): void {
      recent.set(height, { tree, state });
      recent.delete(height - maxRecentStates);
    },
    stateProof(of: number, rootHeight: number, leaves?: Uint8Array): StateProof | undefined {
      const then = recent.get(rootHeight);
      const path = history.path(of - 1, rootHeight, leaves);
      if (!then || !path) return undefined;
      const { tree } = then;
      return {
        history: path,
        historyPath: componentPath(tree, "history"),
        coverage: then.state.coverage,
        zones: then.state.zones,
        coveragePath: componentPath(tree, "coverage"),
        set: encodeSet(then.state.set),
        setPath: componentPath(tree, "validators"),
      };
    },
    components(rootHeight: number): CertifiedComponents | undefined {
      const then = recent.get(rootHeight);
      return (
        then && {
          governance: utf8ToBytes(canonicalJson(then.state.governance)),
          governancePath: componentPath(then.tree, "governance"),
          coverage: encodeCoverage(then.state),
          coveragePath: componentPath(then.tree, "coverage"),
        }
      );
    },
  };
}
