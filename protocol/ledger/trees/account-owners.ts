/**
 * The Merkle tree of account owners: one leaf for each account, with its institution's BIC. Settlement proofs name both
 * banks by it. The accounts' own tree would not do, because its leaves disclose balances.
 */
import { utf8ToBytes } from "@noble/hashes/utils.js";
import {
  buildMerkleTree,
  merklePath,
  mixedRoot,
  rootFromPath,
  treeRoot,
  verifyMerklePath,
} from "../../codec/merkle.ts";
import type { ChainState } from "../state/chain-state.ts";

export const bicLength = 11;

export interface AccountOwner {
  /** `bicLength` bytes of ASCII. */
  readonly bic: Uint8Array;
  readonly path: Uint8Array;
}

type Institutions = ChainState["institutions"];

/** Accounts are only added and never change owner, so their number identifies the tree. */
export function createAccountOwners(accounts: {
  readonly count: number;
  readonly columns: { readonly institution: ArrayLike<number> };
}) {
  function build(institutions: Institutions, count: number) {
    const bics = institutions.map(({ bic }) => utf8ToBytes(bic));
    const leaves = new Uint8Array(32 * count);
    for (let i = 0; i < count; i++) leaves.set(bics[accounts.columns.institution[i] ?? 0] ?? [], 32 * i);
    const tree = buildMerkleTree(leaves);
    return { tree, root: mixedRoot(treeRoot(tree), count) };
  }
  let newest = build([], 0);
  return {
    /** Returns the root over all accounts, 32 bytes. */
    root(institutions: Institutions): Uint8Array {
      if (newest.tree.count !== accounts.count) newest = build(institutions, accounts.count);
      return newest.root;
    },
    /** Returns an account's owner with its path in the tree of the first `count` accounts. */
    prove(institutions: Institutions, count: number, account: number): AccountOwner {
      const { tree } = newest.tree.count === count ? newest : build(institutions, count);
      return { bic: tree.nodes.slice(32 * account, 32 * account + bicLength), path: merklePath(tree, account) };
    },
  };
}

/** Returns the root that follows from an owner and its path; undefined if the path does not fit the account. */
export function ownersRootOf({ bic, path }: AccountOwner, account: number, count: number): Uint8Array | undefined {
  const leaf = new Uint8Array(32);
  leaf.set(bic);
  const root = mixedRoot(rootFromPath(leaf, account, path), count);
  return verifyMerklePath(root, count, leaf, account, path) ? root : undefined;
}
