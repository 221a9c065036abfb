/** Journals, nets and a cycle's Merkle tree: in the open what `netting/prover/circuit.go` proves. */
import { compress, isFieldElement } from "./poseidon2.ts";

export const maxGroupMembers = 16;
/** Every cycle's tree has this depth, so a root reveals no count and no inner node can pass for an entry. */
export const cycleTreeDepth = 17;
export const maxCycleEntries = 2 ** cycleTreeDepth;

export interface JournalEntry {
  /** Indexes among the group's members. */
  readonly debtor: number;
  readonly creditor: number;
  /** Minor units, 1 to 2^53 − 1. */
  readonly amount: number;
  /** Salted hash of the payment, below 2^192. It also hides the entry. */
  readonly commitment: bigint;
}

const isIndexBelow = (index: number, count: number) => Number.isInteger(index) && index >= 0 && index < count;

/** Outside these ranges different entries would have one hash. */
export const isValidEntry = ({ debtor, creditor, amount, commitment }: JournalEntry): boolean =>
  isIndexBelow(debtor, maxGroupMembers) &&
  isIndexBelow(creditor, maxGroupMembers) &&
  Number.isSafeInteger(amount) &&
  amount > 0 &&
  commitment >> 192n === 0n;

/** Returns the debtor's head after the entry, which is also its leaf. An empty journal's head is 0. Takes 0.2 ms. */
export const appendEntry = (head: bigint, { debtor, creditor, amount, commitment }: JournalEntry): bigint =>
  compress(compress(head, (BigInt(amount) << 8n) + BigInt(debtor * maxGroupMembers + creditor)), commitment);

export interface CycleTree {
  readonly root: bigint;
  /** Returns a leaf's path, from the bottom. */
  siblingsOf(slot: number): bigint[];
}

/** Builds the tree, whose unused leaves are 0. Yields every few ms. Throws a RangeError above `maxCycleEntries`. */
export function* buildCycleTree(leaves: readonly bigint[]): Generator<void, CycleTree> {
  if (leaves.length > maxCycleEntries) throw new RangeError(`a cycle has at most ${maxCycleEntries} entries`);
  const levels: { readonly nodes: readonly bigint[]; readonly empty: bigint }[] = [];
  let nodes = leaves;
  let empty = 0n;
  while (levels.length < cycleTreeDepth) {
    levels.push({ nodes, empty });
    const parents: bigint[] = [];
    for (let at = 0; at < nodes.length; at += 2)
      if (parents.push(compress(nodes[at]!, nodes[at + 1] ?? empty)) % 32 === 0) yield;
    nodes = parents;
    empty = compress(empty, empty);
  }
  return {
    root: nodes[0] ?? empty,
    siblingsOf: (slot) => levels.map((level, height) => level.nodes[(slot >> height) ^ 1] ?? level.empty),
  };
}

export interface Inclusion {
  readonly entry: JournalEntry;
  /** The debtor's head before the entry. */
  readonly before: bigint;
  readonly slot: number;
  readonly siblings: readonly bigint[];
}

export interface NettedCycle {
  /** By member. Nets are received less paid. */
  readonly heads: readonly bigint[];
  readonly nets: readonly bigint[];
  readonly paid: readonly bigint[];
  readonly root: bigint;
  inclusionOf(slot: number): Inclusion;
}

/** Appends valid entries between members to the heads `from`. Blocks for 0.3 ms an entry. */
export function netCycle(from: readonly bigint[], entries: readonly JournalEntry[]): NettedCycle {
  const heads = [...from];
  const nets = from.map(() => 0n);
  const paid = from.map(() => 0n);
  const befores: bigint[] = [];
  const leaves = entries.map((entry) => {
    const { debtor, creditor, amount } = entry;
    befores.push(heads[debtor]!);
    paid[debtor]! += BigInt(amount);
    nets[debtor]! -= BigInt(amount);
    nets[creditor]! += BigInt(amount);
    heads[debtor] = appendEntry(heads[debtor]!, entry);
    return heads[debtor];
  });
  const building = buildCycleTree(leaves);
  let step = building.next();
  while (!step.done) step = building.next();
  const { root, siblingsOf } = step.value;
  const inclusionOf = (slot: number) => ({
    entry: entries[slot]!,
    before: befores[slot]!,
    slot,
    siblings: siblingsOf(slot),
  });
  return { heads, nets, paid, root, inclusionOf };
}

/** Returns whether the entry is in the cycle with this root; false also for values out of range. Takes 2 ms. */
export function verifyInclusion({ entry, before, slot, siblings }: Inclusion, root: bigint): boolean {
  if (!isValidEntry(entry) || !isIndexBelow(slot, maxCycleEntries) || siblings.length !== cycleTreeDepth) return false;
  if (![before, ...siblings].every(isFieldElement)) return false;
  const climb = (node: bigint, sibling: bigint, height: number) =>
    (slot >> height) & 1 ? compress(sibling, node) : compress(node, sibling);
  return siblings.reduce(climb, appendEntry(before, entry)) === root;
}
