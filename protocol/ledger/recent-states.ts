/** Keeps the newest state trees, to which headers and proofs refer. */

import { hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import type { MerkleTree } from "../codec/merkle.ts";
import type { Digest } from "../consensus/types.ts";
import { createAccountOwners } from "./account-owners.ts";
import type { Accounts } from "./accounts.ts";
import type { CertifiedComponents } from "./chain-report-verification.ts";
import type { ChainState } from "./chain-state.ts";
import { canonicalJson } from "./genesis.ts";
import type { DirectoryProof } from "./proven-directory.ts";
import type { EraSource, History } from "./receipt-history-tree.ts";
import type { Parties, PartiesProof, StateProof } from "./settlement-proof-codec.ts";
import {
  componentPath,
  encodeCoverage,
  encodeSet,
  institutionsDigest,
  type Position,
  provesComponent,
  rootOf,
  stateTree,
} from "./state-root.ts";

/** Number of heights whose state trees stay in memory, 500 bytes each. A header's root lags by far less. */
const maxRecentStates = 1_024;

interface RecentState {
  readonly tree: MerkleTree;
  readonly state: ChainState;
  /** Number of accounts. */
  readonly count: number;
}

/** Every site's operator asks for it every few seconds, and it rarely changes. */
function createGovernanceEncoder() {
  let last: { readonly governance: object; readonly bytes: Uint8Array } | undefined;
  return ({ governance }: ChainState): Uint8Array => {
    if (last?.governance !== governance) last = { governance, bytes: utf8ToBytes(canonicalJson(governance)) };
    return last.bytes;
  };
}

export function createRecentStates(history: History, accounts: Accounts) {
  const recent = new Map<number, RecentState>();
  const encodeGovernance = createGovernanceEncoder();
  const owners = createAccountOwners(accounts);
  return {
    /** Computes the state's tree, keeps it, and returns its root. */
    record(state: ChainState, position: Position): Digest {
      const tree = stateTree(state, position, accounts.root(), history.root(), owners.root(state.institutions));
      recent.set(position.height, { tree, state, count: accounts.count });
      recent.delete(position.height - maxRecentStates);
      return rootOf(tree);
    },
    partiesProof({ debtor, creditor }: Parties, rootHeight: number): PartiesProof | undefined {
      const then = recent.get(rootHeight);
      if (!then || Math.max(debtor, creditor) >= then.count) return undefined;
      const { tree, state, count } = then;
      return {
        accounts: count,
        debtor: owners.prove(state.institutions, count, debtor),
        creditor: owners.prove(state.institutions, count, creditor),
        institutions: institutionsDigest(state),
        path: componentPath(tree, "institutions"),
      };
    },
    stateProof(of: number, rootHeight: number, era?: EraSource): StateProof | undefined {
      const then = recent.get(rootHeight);
      const path = history.path(of - 1, rootHeight, era);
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
    directoryProof(rootHeight: number, known: Uint8Array): DirectoryProof | undefined {
      const then = recent.get(rootHeight);
      if (!then) return undefined;
      const { tree, state, count } = then;
      const directoryPath = componentPath(tree, "institutions");
      if (provesComponent(hexToBytes(rootOf(tree)), "institutions", known, directoryPath))
        return { directory: new Uint8Array(0), directoryPath };
      const content = {
        institutions: state.institutions,
        owners: [...accounts.columns.institution.subarray(0, count)],
      };
      return { directory: utf8ToBytes(canonicalJson(content)), directoryPath };
    },
    components(rootHeight: number): CertifiedComponents | undefined {
      const then = recent.get(rootHeight);
      return (
        then && {
          governance: encodeGovernance(then.state),
          governancePath: componentPath(then.tree, "governance"),
          coverage: encodeCoverage(then.state),
          coveragePath: componentPath(then.tree, "coverage"),
        }
      );
    },
  };
}
