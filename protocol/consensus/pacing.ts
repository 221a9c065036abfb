/**
 * Spaces small blocks by what they cost (internals/consensus.md, Pacing). The chain alone says whether a view is paced,
 * so that members allow the leader its wait. How much of it the leader takes depends on its own machine.
 */
import { countPayments, justifiedParent, type Parent } from "./block-tree.ts";
import { quorumRoundTrip } from "./pacemaker.ts";
import { type Draft, roundOf, type State } from "./state.ts";
import type { Block, Body } from "./types.ts";

/** Payments that cost about as much as the block around them. Waiting for more would save little. */
export const fullBlockPayments = 512;
/** Small blocks that may follow each other at once. */
const burstBlocks = 3;
/** Newest blocks among which they are counted. */
const countedBlocks = 16;
/** A block's cost times this is the time between blocks, so their fixed costs take that part of a core. */
const pacePerCost = 16;
/** Part of that time which a primary region takes. It is named for latency, and the whole wait would hide its gain. */
const preferredShare = 1 / 2;

/** Takes the CPU time of a small block, ms. One sample may include a garbage collection, so it counts at most twice. */
export function recordBlockCost({ state }: Draft, milliseconds: number): void {
  const known = state.blockCost || milliseconds;
  state.blockCost = known + (Math.min(milliseconds, 2 * known) - known) / 8;
}

/** Returns the longest time between two paced blocks on this member's machine, ms. */
export const paceMs = ({ blockCost, config }: State): number =>
  Math.min(config.parameters.maxPace, pacePerCost * blockCost) * (config.preferred ? preferredShare : 1);

/**
 * Returns whether the chain up to this block has used up its burst; undefined if blocks are missing here. A block with
 * a single payment does not count: a client that waits for each payment has nothing to gather.
 */
function isBurstSpent({ blocks, config }: State, newest: Block): boolean | undefined {
  const { maxPace } = config.parameters;
  if (maxPace === 0 || newest.header.closing || countPayments(newest.body.batches) >= fullBlockPayments) return false;
  const since = newest.header.time - (burstBlocks + 1) * maxPace;
  let small = 0;
  let block = newest;
  for (let count = 0; count < countedBlocks && block.header.time > since; count++) {
    const payments = countPayments(block.body.batches);
    if (payments > 1 && payments < fullBlockPayments) small += 1;
    if (small === burstBlocks) return true;
    if (block.header.parent === config.anchor.hash) return false;
    const parent = blocks.get(block.header.parent);
    if (!parent) return undefined;
    block = parent;
  }
  return false;
}

/** Returns the parent's block, unless a view has failed since: payments have waited enough then. */
const directParent = ({ blocks, view }: State, parent: Pick<Parent, "hash" | "view">): Block | undefined =>
  parent.view === view - 1 ? blocks.get(parent.hash) : undefined;

/** Returns the monotonic time until which members let the leader gather payments; undefined if the view is not paced. */
export function mayPaceUntil(state: State, parent: Pick<Parent, "hash" | "view">): number | undefined {
  const block = directParent(state, parent);
  return block && isBurstSpent(state, block) !== false ? state.enteredAt + state.config.parameters.maxPace : undefined;
}

interface Rhythm {
  /** Monotonic time of the block's proposal. */
  readonly from: number;
  /** Time until the next, ms. */
  readonly interval: number;
}

/** Returns when the next block should follow this one: the sooner, the fuller it is. Undefined if at once. */
function rhythmAfter(state: State, block: Block | undefined): Rhythm | undefined {
  const from = block && roundOf(state, block.header.view).proposalAt;
  if (!block || from === undefined || !isBurstSpent(state, block)) return undefined;
  return { from, interval: paceMs(state) * (1 - countPayments(block.body.batches) / fullBlockPayments) };
}

/** Returns how long the leader still gathers payments before it proposes this body, ms. */
export function paceWaitMs(state: State, parent: Parent, body: Body, now: number): number {
  const { maxBlockBatches, settleInterval } = state.config.parameters;
  const isFull = countPayments(body.batches) >= fullBlockPayments || body.batches.length >= maxBlockBatches;
  if (isFull || body.governance.length + body.coverage.length > 0) return 0;
  const rhythm = rhythmAfter(state, directParent(state, parent));
  if (!rhythm) return 0;
  // A region that holds up settlement is suspected only after some blocks.
  const limit = state.coverage.unsettled.some(({ payments }) => payments) ? settleInterval : rhythm.interval;
  // The parent's proposal may have come late, after its notarization.
  return Math.max(0, Math.min(rhythm.from, state.enteredAt) + Math.min(rhythm.interval, limit) - now);
}

/** Part of the interval in which an accepted message gets to the leader, beyond the network's delay. */
const leadShare = 1 / 16;
/** Part of the interval that is too short to gather a second message for the same block. */
const minGatherShare = 1 / 4;

/** Returns how long after a message that is accepted now the client's next one should be accepted, ms. */
export function gatherMs(state: State, now: number): number {
  const justified = justifiedParent(state, state.view);
  const parent = justified.kind === "justified" ? directParent(state, justified.parent) : undefined;
  const rhythm = rhythmAfter(state, roundOf(state, state.view).proposal?.block ?? parent);
  if (!rhythm || now >= rhythm.from + 2 * rhythm.interval) return 0;
  const { from, interval } = rhythm;
  const lead =
    leadShare * interval + quorumRoundTrip(state.pacemaker, state.config, state.self, ({ mean }) => mean) / 2;
  // An overdue block is proposed as soon as there is a payment.
  const left = Math.max(now, from + interval) - lead - now;
  return Math.floor(Math.max(0, left > minGatherShare * interval ? left : left + interval));
}
