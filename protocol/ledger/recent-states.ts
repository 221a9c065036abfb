/** Keeps the newest state trees, to which headers and proofs refer. */

import { sha256 } from "@noble/hashes/sha2.js";
import { hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import type { MerkleTree } from "../codec/merkle.ts";
import type { Digest } from "../consensus/types.ts";
import { canonicalJson } from "./canonical-json.ts";
import type { CopyProgress } from "./links/directory.ts";
import type { LinkExecution } from "./links/execution.ts";
import { proveOutbox } from "./links/packet.ts";
import type { CertifiedComponents } from "./proofs/chain-report-verification.ts";
import type { BalancesProof } from "./proofs/proven-balances.ts";
import type { DirectoryProof } from "./proofs/proven-directory.ts";
import type { Parties, PartiesProof, StateProof } from "./proofs/settlement-proof-codec.ts";
import type { Accounts } from "./state/accounts/accounts.ts";
import { createAccountUndoLog } from "./state/accounts/undo-log.ts";
import type { ChainState } from "./state/chain-state.ts";
import type { LiquidityTable } from "./state/liquidity.ts";
import type { PendingTable } from "./state/pending/table.ts";
import type { KeptIds } from "./state/remembered-ids/kept-ids.ts";
import { createAccountOwners } from "./trees/account-owners.ts";
import type { EraSource, History } from "./trees/receipt-history-tree.ts";
import {
  componentPath,
  encodeAccounts,
  encodeCoverage,
  encodePosition,
  encodeSet,
  institutionsDigest,
  type Position,
  provesComponent,
  rootOf,
  stateTree,
} from "./trees/state-root.ts";

/** Number of heights whose state trees stay in memory, under 1 KiB each. A header's root lags by far less. */
const maxRecentStates = 1_024;
/** A hub's sweep renews the totals of every link, which take 2 MB for 200 links and 1,000 accounts. */
export const largeHub = { fromLinks: 16, recentStates: 128 };

interface RecentState {
  readonly tree: MerkleTree;
  readonly state: ChainState;
  /** Number of accounts. */
  readonly count: number;
  readonly position: Position;
  /** Result of `encodeAccounts`. */
  readonly money: Uint8Array;
}

function encodeDirectory({ state: { institutions }, count }: RecentState, { columns }: Accounts): Uint8Array {
  return utf8ToBytes(canonicalJson({ institutions, owners: [...columns.institution.subarray(0, count)] }));
}

const proveBalances = (then: RecentState, accounts: Accounts, leaves: Uint8Array): BalancesProof => ({
  position: encodePosition(then.state, then.position),
  positionPath: componentPath(then.tree, "position"),
  accounts: then.money,
  accountsPath: componentPath(then.tree, "accounts"),
  directory: encodeDirectory(then, accounts),
  directoryPath: componentPath(then.tree, "institutions"),
  labels: utf8ToBytes(canonicalJson(then.state.accountLabels)),
  calendars: utf8ToBytes(canonicalJson(then.state.calendars)),
  leaves,
});

/** Every site's operator asks for it every few seconds, and it rarely changes. */
function createGovernanceEncoder() {
  let last: { readonly governance: object; readonly bytes: Uint8Array } | undefined;
  return ({ governance }: ChainState): Uint8Array => {
    if (last?.governance !== governance) last = { governance, bytes: utf8ToBytes(canonicalJson(governance)) };
    return last.bytes;
  };
}

export function createRecentStates(
  history: History,
  accounts: Accounts,
  pending: PendingTable,
  keptIds: KeptIds,
  liquidity: LiquidityTable,
) {
  const recent = new Map<number, RecentState>();
  const encodeGovernance = createGovernanceEncoder();
  const owners = createAccountOwners(accounts);
  const undoLog = createAccountUndoLog(accounts);
  return {
    /** `directoryOf`: finds a hub's directory by its hash. `copy`: the receiver's. */
    proveLink(name: string, rootHeight: number, copy: CopyProgress, directoryOf: LinkExecution["directory"]) {
      const then = recent.get(rootHeight);
      const links = then?.state.links;
      const position = links?.all.findIndex((link) => link.name === name) ?? -1;
      const directory = directoryOf(links?.all[position]?.outbox.directory);
      if (!links || position < 0 || (!links.shard && !directory)) return undefined;
      const component = { accounts: then.money, accountsPath: componentPath(then.tree, "accounts") };
      return proveOutbox(links, position, component, directory, copy);
    },
    /** Computes the state's tree, keeps it, and returns its root. */
    record(state: ChainState, position: Position): Digest {
      undoLog.record(position.height);
      const money = encodeAccounts(state, accounts.root(), pending.root(), keptIds.root(), liquidity.root());
      const tree = stateTree(state, position, sha256(money), history.root(), owners.root(state.institutions));
      recent.set(position.height, { tree, state, count: accounts.count, position, money });
      recent.delete(position.height - maxRecentStates);
      if ((state.links?.all.length ?? 0) >= largeHub.fromLinks) recent.delete(position.height - largeHub.recentStates);
      return rootOf(tree);
    },
    stateAt: (height: number) => recent.get(height),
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
      const { tree } = then;
      const directoryPath = componentPath(tree, "institutions");
      if (provesComponent(hexToBytes(rootOf(tree)), "institutions", known, directoryPath))
        return { directory: new Uint8Array(0), directoryPath };
      return { directory: encodeDirectory(then, accounts), directoryPath };
    },
    balancesProof(rootHeight: number): BalancesProof | undefined {
      const then = recent.get(rootHeight);
      const leaves = then && undoLog.leavesAt(rootHeight, then.count);
      return leaves && proveBalances(then, accounts, leaves);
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
