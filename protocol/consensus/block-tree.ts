/** The tree of blocks above the finalized one, and what makes a proposal valid in it (rule 4). */
import { withinOrderQuota } from "./governance-selection.ts";
import { isRegionPresent } from "./regions/coverage.ts";
import { executedAt, newestExecuted, roundOf, type State } from "./state.ts";
import type {
  Anchor,
  BatchReference,
  Block,
  CoverageChange,
  Digest,
  Header,
  Height,
  Proposal,
  SeatIndex,
  View,
} from "./types.ts";
import { view as toView } from "./types.ts";
import { powerOf } from "./voting-power.ts";

/** The fields of a parent that its child is checked against. The parent is a block or the epoch's anchor. */
export interface Parent {
  readonly hash: Digest;
  readonly view: View;
  readonly height: Height;
  readonly time: number;
  readonly rootHeight: Height;
  readonly root: Digest;
  readonly closing: boolean;
}

function anchorAsParent(anchor: Anchor): Parent {
  const { hash, height, time, rootHeight, root } = anchor;
  return { hash, view: toView(0), height, time, rootHeight, root, closing: false };
}

export function asParent({ hash, header }: Block): Parent {
  const { view, height, time, rootHeight, root, closing } = header;
  return { hash, view, height, time, rootHeight, root, closing };
}

/** Returns the block or anchor with this hash, or undefined if it is unknown. */
export function parentByHash(state: State, hash: Digest): Parent | undefined {
  if (hash === state.config.anchor.hash) return anchorAsParent(state.config.anchor);
  const block = state.blocks.get(hash);
  return block && asParent(block);
}

/** A carrier follows the closing block only to finalize it; it has no height of its own. */
export function isCarrier(block: Block, parent: Parent): boolean {
  return parent.closing && block.header.closing;
}

/** Returns the blocks that have a height of their own. `chain`: linked blocks, ascending. */
export const withoutCarriers = (chain: readonly Block[]): readonly Block[] =>
  chain.filter((block, at) => at === 0 || !isCarrier(block, asParent(chain[at - 1]!)));

export type Ancestry =
  /** Ascending, from the child of the finalized block to the tip. */
  | { readonly kind: "whole"; readonly blocks: readonly Block[] }
  | { readonly kind: "missing"; readonly hash: Digest }
  /** The chain reaches the finalized height without the finalized block. */
  | { readonly kind: "conflict"; readonly at: Block };

/** Returns the chain from the finalized block (exclusive) to `tip` (inclusive). */
export function ancestry(state: State, tip: Digest): Ancestry {
  const blocks: Block[] = [];
  let hash = tip;
  while (hash !== state.finalized.hash) {
    const block = state.blocks.get(hash);
    if (block === undefined) return { kind: "missing", hash };
    if (block.header.view <= state.finalized.view) return { kind: "conflict", at: block };
    blocks.push(block);
    hash = block.header.parent;
  }
  return { kind: "whole", blocks: blocks.reverse() };
}

export type Justification =
  | { readonly kind: "justified"; readonly parent: Parent }
  | {
      readonly kind: "unjustified";
      readonly reason: "view-not-certified" | "parent-unknown";
      readonly missing: Digest | undefined;
    };

/**
 * Returns the parent that a proposal of this view must extend according to this member's certificates: the newest
 * notarized or final block with a nullification of every view after it (rule 4).
 */
export function justifiedParent(state: State, view: View): Justification {
  for (let v = view - 1; v > state.finalized.view; v--) {
    const { notarization, nullification } = roundOf(state, toView(v));
    if (notarization) {
      const parent = parentByHash(state, notarization.block);
      return parent
        ? { kind: "justified", parent }
        : { kind: "unjustified", reason: "parent-unknown", missing: notarization.block };
    }
    if (!nullification) return { kind: "unjustified", reason: "view-not-certified", missing: undefined };
  }
  const parent = parentByHash(state, state.finalized.hash);
  return parent
    ? { kind: "justified", parent }
    : { kind: "unjustified", reason: "parent-unknown", missing: state.finalized.hash };
}

/**
 * Returns whether this member holds the certificates that rule 4 asks for: the parent's from `parentView`, and a
 * nullification of every view between.
 */
export function isParentCertified(state: State, header: Header): boolean {
  const { finalized } = state;
  const certified =
    header.parentView === finalized.view
      ? header.parent === finalized.hash
      : header.parentView > finalized.view && roundOf(state, header.parentView).notarization?.block === header.parent;
  if (!certified) return false;
  for (let v = header.parentView + 1; v < header.view; v++) {
    if (!roundOf(state, toView(v)).nullification) return false;
  }
  return true;
}

/**
 * `wait`: something that this member lacks may still arrive. `invalid`: the block can never get this member's vote, so
 * it gives up on the view.
 */
export type Validity =
  | { readonly kind: "valid"; readonly parent: Parent }
  | {
      readonly kind: "wait";
      readonly for: "certificate" | "ancestor" | "finality" | "execution";
      readonly missing?: Digest;
    }
  | { readonly kind: "invalid"; readonly reason: string };

const invalid = (reason: string): Validity => ({ kind: "invalid", reason });

/**
 * Maximum payments in a block: eight times a batch's limit. A leader can fill its block with unsigned messages, and
 * checking one costs every validator a tenth of a millisecond.
 */
export const maxBlockPayments = 1 << 16;

export const countPayments = (batches: readonly BatchReference[]): number =>
  batches.reduce((sum, { payments }) => sum + payments, 0);

/**
 * Validates a proposal of the current view against its ancestors and the epoch's set. Local progress can only make it
 * wait (internals/consensus.md, rule 4 and Execution).
 */
export function validateProposal(state: State, proposal: Proposal): Validity {
  const { header, body } = proposal.block;
  const { parameters, chainId, epoch } = state.config;
  if (header.chainId !== chainId || header.epoch !== epoch) return invalid("another chain or epoch");
  if (!isParentCertified(state, header)) return { kind: "wait", for: "certificate" };
  const parent = parentByHash(state, header.parent);
  if (!parent) return { kind: "wait", for: "ancestor", missing: header.parent };
  const chain = ancestry(state, header.parent);
  if (chain.kind === "missing") return { kind: "wait", for: "ancestor", missing: chain.hash };
  if (chain.kind === "conflict") return invalid("it does not extend the finalized block");

  if (header.parentView !== parent.view) return invalid("parentView is not its parent's view");
  if (header.time <= parent.time) return invalid("its time is not above its parent's");

  if (parent.closing) {
    const empty = body.batches.length === 0 && body.governance.length === 0 && body.coverage.length === 0;
    if (!header.closing || header.height !== parent.height || !empty)
      return invalid("only empty carriers follow a closing block");
  } else {
    if (header.height !== parent.height + 1) return invalid("its height does not follow its parent's");
    // A root that is not executed here yet may close the epoch. The block waits for it below.
    const isKnown = header.rootHeight <= parent.rootHeight || executedAt(state, header.rootHeight) !== undefined;
    if (isKnown && header.closing !== mustClose(state, parent, header.rootHeight, body))
      return invalid("its closing flag is wrong");
    if (withinOrderQuota(state, header.parent, body.governance).length < body.governance.length)
      return invalid("its leader has carried too many orders");
  }

  if (body.batches.length > parameters.maxBlockBatches) return invalid("too many batches");
  if (countPayments(body.batches) > maxBlockPayments) return invalid("too many payments");
  const ordered = batchesOf(chain.blocks);
  for (const batch of body.batches) {
    if (ordered.has(batch.digest)) return invalid("a batch is ordered twice");
    ordered.add(batch.digest);
    // The certificate is that of the zone that the reference names, so the reference must match the batch's content.
    const held = state.payload.get(batch.digest)?.batch ?? state.partialBatches.get(batch.digest);
    if (held && !sameReference(held, batch)) return invalid("a batch is not what its reference says");
  }

  if (body.coverage.length > 1) return invalid("more than one change of coverage");
  if (body.coverage.some((change) => degradesPresentRegion(state, change)))
    return invalid("it degrades a region that signs");

  const repeats = header.rootHeight === parent.rootHeight && header.root === parent.root;
  const lagging = parent.height - header.rootHeight > parameters.maxExecutionLag;
  if (lagging && body.batches.length > 0) return invalid("payments beyond the execution lag");
  if (repeats) return { kind: "valid", parent };
  if (header.rootHeight < parent.rootHeight) return invalid("rootHeight goes back");
  if (header.rootHeight === parent.rootHeight) return invalid("another root for its parent's rootHeight");
  if (header.rootHeight > parent.height) return invalid("rootHeight is above its ancestors");
  if (header.rootHeight > state.finalized.height) return { kind: "wait", for: "finality" };
  const own = executedAt(state, header.rootHeight);
  if (!own) return { kind: "wait", for: "execution" };
  if (own.root !== header.root) return invalid("its root differs from this validator's");
  return { kind: "valid", parent };
}

/**
 * Returns whether the parent's child closes the epoch. Only a root that it is the first to name counts: every member
 * has executed that one when it votes.
 */
export function mustClose(state: State, parent: Parent, rootHeight: Height, { governance }: Block["body"]): boolean {
  const { anchor, parameters } = state.config;
  if (governance.some((t) => t.closesEpoch) || parent.height + 1 === anchor.height + parameters.epochBlocks)
    return true;
  return rootHeight > parent.rootHeight && executedAt(state, rootHeight)?.closesEpoch === true;
}

function sameReference(a: BatchReference, b: BatchReference): boolean {
  return a.digest === b.digest && a.payments === b.payments && a.bytes === b.bytes && a.zone === b.zone;
}

/** Returns each batch of these blocks with the height that ordered it. */
export function batchHeightsOf(blocks: readonly Block[]): readonly (readonly [Digest, Height])[] {
  return blocks.flatMap(({ header, body }) => body.batches.map(({ digest }) => [digest, header.height] as const));
}

/** Returns the digests of all batches in these blocks. */
export function batchesOf(blocks: readonly Block[]): Set<Digest> {
  return new Set(blocks.flatMap((block) => block.body.batches.map((batch) => batch.digest)));
}

/** A leader that has not executed a change yet may repeat it. The ledger ignores that, so it must not cost a view. */
function degradesPresentRegion(state: State, { kind, regions, certificate }: CoverageChange): boolean {
  const isRepeated = certificate.modeSeq < (newestExecuted(state)?.coverage.modeSeq ?? 0);
  const isHealthy = (region: string) =>
    isRegionPresent(state.coverage, state.config, region) && !wasJustSuspected(state, region);
  return kind === "degrade-region" && !isRepeated && regions.some(isHealthy);
}

/** Time for which a correct leader may still act on suspicions that are no longer repeated, ms. */
const suspicionLingersMs = 3_000;

/**
 * Returns whether a correct member has suspected the region until a moment ago. A faulty member could otherwise show its
 * signature to one voter just before each correct leader's block, which that voter would then refuse with its payments.
 */
function wasJustSuspected({ suspectedAt, enteredAt, config, totals }: State, region: string): boolean {
  const isRecent = (seat: SeatIndex) =>
    (suspectedAt.get(seat)?.get(region) ?? Number.NEGATIVE_INFINITY) >= enteredAt - suspicionLingersMs;
  return powerOf(config, suspectedAt.keys().filter(isRecent)) > totals.fault;
}
