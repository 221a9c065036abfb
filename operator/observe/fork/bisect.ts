/**
 * Decides whether a chain has forked: from the final blocks that members and checkpoints have proven so far, derives
 * the next block requests or the verdict. Two different final blocks at one height are a fork. Blocks name their
 * parents, so all ancestors of equal blocks are equal, and bisection finds the first that differ.
 */
import { blockHash } from "../../../protocol/codec/block.ts";
import type { Digest, Header, Member } from "../../../protocol/consensus/types.ts";
import { computeThresholds } from "../../../protocol/consensus/voting-power.ts";
import type { Finality } from "../../../protocol/ledger/proofs/finality-proof.ts";

interface FinalBlock {
  readonly header: Header;
  readonly hash: Digest;
  readonly proof: Finality;
}

/** A member or a checkpoint, with the final blocks it has proven. */
export interface Holder {
  readonly name: string;
  /** By height. */
  readonly blocks: ReadonlyMap<number, FinalBlock>;
  /**
   * Height up to which it has no other blocks than these. Infinity for a checkpoint, which cannot be asked for more.
   */
  readonly lost: number;
}

export interface Side {
  readonly block: FinalBlock;
  /** Names of the members and checkpoints that have this block. */
  readonly holders: readonly string[];
}

export type Verdict =
  /**
   * `holders` have the same blocks. `height` is the newest that at least two of them have; 0 when there was nothing to
   * compare.
   */
  | { readonly kind: "one-chain"; readonly height: number; readonly holders: readonly string[] }
  | {
      readonly kind: "forked";
      /** Height of the first blocks that differ. */
      readonly height: number;
      /** False when earlier blocks may have differed too, but are no longer kept. */
      readonly first: boolean;
      /** At least two. */
      readonly sides: readonly Side[];
    };

/** A request for one block of one holder. */
interface BlockRequest {
  readonly name: string;
  readonly height: number;
}

type Step = Verdict | { readonly kind: "ask"; readonly questions: readonly BlockRequest[] };

/** The blocks that `proof` shows, by height. */
export function blocksOf(proof: Finality): ReadonlyMap<number, FinalBlock> {
  // A carrier has the height of the closing block that it follows; only the preceding block distinguishes them.
  const placed = proof.headers.filter(
    ({ closing, height }, i) => !closing || proof.headers[i - 1]?.height === height - 1,
  );
  return new Map(placed.map((header) => [header.height, { header, hash: blockHash(header), proof }]));
}

export function evaluateChains(holders: readonly Holder[]): Step {
  const heights = [...new Set(holders.flatMap(({ blocks }) => [...blocks.keys()]))].sort((a, b) => a - b);
  const forked = heights.find((height) => sidesAt(holders, height).length > 1);
  const questions = forked === undefined ? planHeadRequests(holders) : planBisectionRequests(holders, forked);
  if (questions.length > 0) return { kind: "ask", questions };
  if (forked !== undefined) {
    const sides = sidesAt(holders, forked);
    return { kind: "forked", height: forked, first: haveOneParent(sides), sides };
  }
  return largestAgreement(holders, heights);
}

/**
 * Returns the largest group that common blocks connect; of equal ones, that with the newest block. Two groups without
 * such a block may be the sides of a fork. `heights`: ascending.
 */
function largestAgreement(holders: readonly Holder[], heights: readonly number[]): Verdict {
  let groups: { readonly height: number; readonly names: readonly string[] }[] = [];
  for (const height of heights) {
    const here = holdersAt(holders, height).map(({ name }) => name);
    if (here.length < 2) continue;
    const joined = groups.filter(({ names }) => names.some((name) => here.includes(name)));
    const names = [...new Set([...joined.flatMap((group) => group.names), ...here])];
    groups = [{ height, names }, ...groups.filter((group) => !joined.includes(group))];
  }
  const [largest] = groups.toSorted((a, b) => b.names.length - a.names.length);
  return { kind: "one-chain", height: largest?.height ?? 0, holders: largest?.names ?? [] };
}

const newestOf = ({ blocks }: Holder) => Math.max(0, ...blocks.keys());
const holdersAt = (holders: readonly Holder[], height: number) => holders.filter(({ blocks }) => blocks.has(height));
/** Whether no earlier blocks differ. */
const haveOneParent = (sides: readonly Side[]) => new Set(sides.map(({ block }) => block.header.parent)).size === 1;

function sidesAt(holders: readonly Holder[], height: number): readonly Side[] {
  const sides = new Map<Digest, { readonly block: FinalBlock; readonly holders: string[] }>();
  for (const { name, blocks } of holders) {
    const block = blocks.get(height);
    if (!block) continue;
    const side = sides.get(block.hash) ?? { block, holders: [] };
    side.holders.push(name);
    sides.set(block.hash, side);
  }
  return [...sides.values()];
}

/**
 * Asks the holder that is furthest ahead for the block at the newest height of each other holder, or the next one where
 * it has none.
 */
function planHeadRequests(holders: readonly Holder[]): readonly BlockRequest[] {
  const ahead = holders.toSorted((a, b) => newestOf(b) - newestOf(a));
  const heads = [...new Set(holders.map(newestOf))].flatMap((height) => {
    const shows = ahead.find(({ blocks, lost }) => blocks.has(height) || height > lost);
    return shows && !shows.blocks.has(height) ? [{ name: shows.name, height }] : [];
  });
  return heads.length > 0 ? heads : planDirectRequests(holders);
}

/**
 * Compares the first member with every other holder directly. In a fork the one that is furthest ahead may hold both
 * branches, and show each holder its own.
 */
function planDirectRequests(holders: readonly Holder[]): readonly BlockRequest[] {
  const first = holders.find(({ lost }) => lost !== Number.POSITIVE_INFINITY);
  if (!first) return [];
  const requests = new Map<string, BlockRequest>();
  for (const other of holders) {
    const height = Math.min(newestOf(first), newestOf(other));
    for (const { name, blocks, lost } of [first, other])
      if (!blocks.has(height) && height > lost) requests.set(`${name} ${height}`, { name, height });
  }
  return [...requests.values()];
}

/**
 * Bisects the heights between the last blocks known to be equal and the first known to differ; then asks the other
 * holders which side they are on.
 */
function planBisectionRequests(holders: readonly Holder[], forked: number): readonly BlockRequest[] {
  const sides = sidesAt(holders, forked);
  const pair = pairOf(sides, holders);
  const middle = haveOneParent(sides) ? undefined : middleOf(pair, forked);
  const asked = middle === undefined ? holders.filter((holder) => newestOf(holder) > forked) : pair;
  const height = middle ?? forked;
  return asked.filter(({ blocks, lost }) => !blocks.has(height) && height > lost).map(({ name }) => ({ name, height }));
}

/** From each side, the holder that can show the oldest blocks. */
const pairOf = (sides: readonly Side[], holders: readonly Holder[]): readonly Holder[] =>
  sides.slice(0, 2).flatMap((side) =>
    holders
      .filter(({ name }) => side.holders.includes(name))
      .toSorted((a, b) => a.lost - b.lost)
      .slice(0, 1),
  );

/**
 * The next height to compare: between the newest block that both are known to share and the first that differs, where
 * both have or may have a block; undefined when there is none.
 */
function middleOf(pair: readonly Holder[], forked: number): number | undefined {
  const [one, other] = pair;
  const below = [...(one?.blocks.keys() ?? [])].filter((at) => at < forked && other?.blocks.has(at));
  const agreed = Math.max(0, ...below);
  const kept = pair.find(({ lost }) => lost === Number.POSITIVE_INFINITY);
  if (!kept) {
    const from = Math.max(agreed, ...pair.map(({ lost }) => lost));
    return forked - from > 1 ? Math.floor((from + forked) / 2) : undefined;
  }
  const heights = [...kept.blocks.keys()].filter(
    (at) => at > agreed && at < forked && pair.every(({ blocks, lost }) => blocks.has(at) || at > lost),
  );
  return heights[Math.floor(heights.length / 2)];
}

export interface DoubleSigners {
  /** Members whose signatures are in both certificates; together they hold more than F power. */
  readonly members: readonly Member[];
  readonly power: number;
  /** F of the set that signed. */
  readonly fault: number;
  /**
   * Whether each of them signed two blocks in one view, which no correct member does. Otherwise some may have been
   * misled by the others.
   */
  readonly proven: boolean;
}

/** The members that signed both sides. */
export function findDoubleSigners([one, other]: readonly Side[]): DoubleSigners {
  const signersOf = (side: Side | undefined) =>
    side?.block.proof.finalization.signers.flatMap((seat) => side.block.proof.config.members[seat] ?? []) ?? [];
  const keys = new Set(signersOf(other).map(({ blsKey }) => blsKey));
  const members = signersOf(one).filter(({ blsKey }) => keys.has(blsKey));
  const a = one?.block.proof;
  const b = other?.block.proof;
  return {
    members,
    power: members.reduce((sum, { power }) => sum + power, 0),
    fault: a ? computeThresholds(a.config.members, a.config.faultModel).fault : 0,
    proven: a?.finalization.epoch === b?.finalization.epoch && a?.finalization.view === b?.finalization.view,
  };
}
