/**
 * Computes the state root: one Merkle root over eight components, so that a proof can show one without the others
 * (docs/internals/state-root.md).
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { utf8ToBytes } from "@noble/hashes/utils.js";
import { concat, createReader, createWriter, toHex } from "../../codec/binary-reader-writer.ts";
import {
  buildMerkleTree,
  hashChunks,
  type MerkleTree,
  merklePath,
  mixedRoot,
  treeRoot,
  verifyMerklePath,
} from "../../codec/merkle.ts";
import type { Anchor, CoverageState, Digest } from "../../consensus/types.ts";
import { digest, zeroDigest } from "../../consensus/types.ts";
import { canonicalJson } from "../canonical-json.ts";
import { type ChainState, type LedgerSet, withoutFormerKeys } from "../state/chain-state.ts";
import { committedRoots, committedValues } from "../state/extension-sections.ts";
import { logNames, type Memory } from "../state/governance/memory.ts";
import type { RetentionMarks } from "../state/remembered-ids/duplicate-window.ts";

/** The components in order. */
const components = [
  "position",
  "accounts",
  "history",
  "institutions",
  "validators",
  "governance",
  "coverage",
  "beacon",
] as const;
export type Component = (typeof components)[number];

/** Position of the state on the chain. */
export interface Position {
  readonly height: number;
  /** Time of the newest executed block, ms. */
  readonly time: number;
  readonly times: RetentionMarks;
  /** Anchor of the current epoch. At the anchor's own height its root is not known yet and counts as zero. */
  readonly anchor: Anchor;
}

const cached = new WeakMap<object, Uint8Array>();

/** Returns an object's hash, computed once: large parts change rarely, and are replaced and never mutated. */
function hashOf(value: object): Uint8Array {
  const known = cached.get(value);
  if (known) return known;
  const made = sha256(utf8ToBytes(canonicalJson(value)));
  cached.set(value, made);
  return made;
}

/** The regions that settlement waits for, and the names of zones: position i holds the zone of index i + 1. */
export interface ProvenCoverage {
  readonly coverage: CoverageState;
  readonly zones: readonly string[];
}

export function coverageLeaf(proven: ProvenCoverage): Uint8Array {
  return sha256(encodeCoverage(proven));
}

/** Encodes modeSeq u64, then two lists, degraded regions and zones: count u16, then length u16 and UTF-8 of each. */
export function encodeCoverage({ coverage, zones }: ProvenCoverage): Uint8Array {
  const out = createWriter();
  out.u64(coverage.modeSeq);
  for (const names of [coverage.degraded, zones]) {
    out.u16(names.length);
    for (const name of names) {
      const bytes = utf8ToBytes(name);
      out.u16(bytes.length);
      out.bytes(bytes);
    }
  }
  return out.finish();
}

/**
 * Decodes the bytes of `encodeCoverage`; undefined if they are none. Other encodings of the same value may pass, so
 * callers encode the result again and compare.
 */
export function decodeCoverage(bytes: Uint8Array): ProvenCoverage | undefined {
  const input = createReader(bytes);
  const modeSeq = input.u64();
  const names = (): readonly string[] => {
    const count = input.u16();
    const list: string[] = [];
    for (let i = 0; i < count && !input.failed; i++) list.push(new TextDecoder().decode(input.bytes(input.u16())));
    return list;
  };
  const degraded = names();
  const zones = names();
  return input.failed || input.remaining > 0 ? undefined : { coverage: { modeSeq, degraded }, zones };
}

/**
 * Encodes height u64, time u64, expiryWindow u64, duplicateWindow u64, chainId 32, settled payments u64,
 * sha256 of issued 32, of times 32, anchor: hash 32, height u64, time u64, rootHeight u64, root 32.
 */
export function encodePosition(state: ChainState, { height, time, times, anchor }: Position): Uint8Array {
  const out = createWriter(256);
  out.u64(height);
  out.u64(time);
  out.u64(state.expiryWindow);
  out.u64(state.duplicateWindow);
  out.digest(state.chainId);
  out.u64(state.settledPayments);
  out.bytes(hashOf(state.issued));
  out.bytes(hashOf(times));
  out.digest(anchor.hash);
  out.u64(anchor.height);
  out.u64(anchor.time);
  out.u64(anchor.rootHeight);
  out.digest(anchor.height === height ? zeroDigest : anchor.root);
  return out.finish();
}

/** Length of the accounts' component without the extensions' sections, bytes. */
export const accountsHeadLength = 208;

/**
 * Encodes two roots, sha256 of the labels and of the calendars, queue rounds u64, restored time u64, the roots of the kept
 * ids and of banks' liquidity orders, and sha256 of each value in the extensions' sections, and then their roots.
 */
export function encodeAccounts(
  state: ChainState,
  accountsRoot: Uint8Array,
  pendingRoot: Uint8Array,
  keptIdsRoot: Uint8Array,
  liquidityRoot: Uint8Array,
): Uint8Array {
  const out = createWriter(accountsHeadLength);
  for (const part of [accountsRoot, pendingRoot, hashOf(state.accountLabels), hashOf(state.calendars)]) out.bytes(part);
  out.u64(state.queueRounds);
  out.u64(state.restoredTime ?? 0);
  out.bytes(keptIdsRoot);
  out.bytes(liquidityRoot);
  for (const value of committedValues(state)) out.bytes(hashOf(value));
  for (const root of committedRoots(state)) out.bytes(root);
  return out.finish();
}

/** Returns the validator set in the bytes to which its component commits: canonical JSON. */
export function encodeSet(set: LedgerSet): Uint8Array {
  return utf8ToBytes(canonicalJson(withoutFormerKeys(set)));
}

const setLeaves = new WeakMap<LedgerSet, Uint8Array>();

function setLeaf(set: LedgerSet): Uint8Array {
  if (!setLeaves.has(set)) setLeaves.set(set, sha256(encodeSet(set)));
  return setLeaves.get(set)!;
}

/** Returns the hash of the institutions' table, 32 bytes. */
export const institutionsDigest = ({ institutions }: Pick<ChainState, "institutions">): Uint8Array =>
  hashOf(institutions);

/** Returns the leaf over the institutions' digest and the root of the account owners, 32 bytes each. */
export function institutionsLeaf(table: Uint8Array, ownersRoot: Uint8Array): Uint8Array {
  return hashChunks(concat(table, ownersRoot));
}

/** Returns sha256 over each log's sha256 over those of its pages; no bytes while there is no memory. */
function memoryDigest(memory: Memory | undefined): Uint8Array {
  if (!memory) return new Uint8Array(0);
  if (!cached.has(memory)) {
    const logs = logNames.map((name) => sha256(concat(...(memory[name] ?? []).map(hashOf))));
    cached.set(memory, sha256(concat(...logs)));
  }
  return cached.get(memory)!;
}

/** Returns three hashes, of which an ordinary block changes only the last. */
function sharesDigests({ shares, idCounts: { marks, now } }: ChainState): Uint8Array {
  return concat(hashOf(shares), hashOf(marks), hashOf(now));
}

export function stateTree(
  state: ChainState,
  position: Position,
  accounts: Uint8Array,
  historyRoot: Uint8Array,
  ownersRoot: Uint8Array,
): MerkleTree {
  const leaves: Record<Component, Uint8Array> = {
    position: sha256(encodePosition(state, position)),
    accounts,
    history: historyRoot,
    institutions: institutionsLeaf(institutionsDigest(state), ownersRoot),
    validators: setLeaf(state.set),
    governance: hashOf(state.governance),
    coverage: coverageLeaf(state),
    // No proof opens this component, so it also covers the set with its former keys, shares and governance's memory.
    beacon: sha256(
      concat(
        hashOf(state.beacon),
        hashOf(state.reputation),
        hashOf(state.set),
        sharesDigests(state),
        memoryDigest(state.memory),
        state.attendance ? hashOf(state.attendance) : new Uint8Array(0),
      ),
    ),
  };
  return buildMerkleTree(concat(...components.map((component) => leaves[component])));
}

export function rootOf(tree: MerkleTree): Digest {
  return digest(toHex(mixedRoot(treeRoot(tree), components.length)));
}

export function componentPath(tree: MerkleTree, component: Component): Uint8Array {
  return merklePath(tree, components.indexOf(component));
}

export const componentPathLength = 96;

export function provesComponent(root: Uint8Array, component: Component, leaf: Uint8Array, path: Uint8Array): boolean {
  return verifyMerklePath(root, components.length, leaf, components.indexOf(component), path);
}
