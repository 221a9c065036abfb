/**
 * Every protocol parameter in one table. `docs/reference/parameters.md` is generated from it, and genesis takes its defaults from
 * it.
 */
import type { EpochConfig, Parameters } from "./types.ts";

/**
 * `local`: validators may differ. `rolling`: validators may differ while the value is being changed. `governed`: chain
 * state, equal on all validators.
 */
export type ParameterScope = "local" | "rolling" | "governed";

export interface ParameterRow {
  readonly name: keyof Parameters;
  /** Inclusive bounds of a number, or the allowed words. */
  readonly range: readonly [number, number] | readonly string[];
  readonly unit: "ms" | "days" | "blocks" | "views" | "batches" | "reveals" | "members" | "";
  readonly scope: ParameterScope;
  readonly help: string;
}

export const parameterTable: readonly ParameterRow[] = [
  {
    name: "timeoutPolicy",
    range: ["ema", "jacobson", "learned"],
    unit: "",
    scope: "local",
    help: "How a view's timeout adapts to measured round trips and view durations.",
  },
  { name: "minTimeout", range: [10, 60_000], unit: "ms", scope: "local", help: "Shortest timeout of a view." },
  {
    name: "maxTimeout",
    range: [100, 600_000],
    unit: "ms",
    scope: "local",
    help: "Longest timeout of a view. Timeouts reach it only after many views have failed, and exceed it only under overload.",
  },
  {
    name: "idleInterval",
    range: [50, 60_000],
    unit: "ms",
    scope: "rolling",
    help: "How long an idle leader waits before it proposes an empty block.",
  },
  {
    name: "tickInterval",
    range: [50, 60_000],
    unit: "ms",
    scope: "rolling",
    help: "How long an idle leader waits while something counts on blocks, such as a deadline, a rollout or a missing member.",
  },
  {
    name: "settleInterval",
    range: [10, 60_000],
    unit: "ms",
    scope: "rolling",
    help: "How long an idle leader waits while a final block is not settled yet.",
  },
  {
    name: "maxPace",
    range: [0, 2_000],
    unit: "ms",
    scope: "governed",
    help: "Longest time for which a leader gathers payments under a steady, light load. With 0, blocks are not paced.",
  },
  {
    name: "maxClockDrift",
    range: [100, 60_000],
    unit: "ms",
    scope: "governed",
    help: "How far a block's time may be ahead of a validator's clock or, if it carries payments, behind. Keep clocks within half of it.",
  },
  {
    name: "maxTimeGap",
    range: [1, 3_650],
    unit: "days",
    scope: "governed",
    help: "Days without a block after which the chain goes on only if the operators of a quorum confirm the date.",
  },
  {
    name: "maxBlockBatches",
    range: [1, 320],
    unit: "batches",
    scope: "governed",
    help: "Maximum number of batches in one block.",
  },
  {
    name: "maxExecutionLag",
    range: [1, 10_000],
    unit: "blocks",
    scope: "governed",
    help: "Maximum number of blocks by which the state root in a block may lag behind. Beyond it, blocks carry no payments.",
  },
  {
    name: "silentViews",
    range: [1, 1_000],
    unit: "views",
    scope: "local",
    help: "Members skip a leader at once if it has signed nothing for one timeout, and for more than this many views or in its own last turn.",
  },
  {
    name: "aggregators",
    range: [0, 8],
    unit: "members",
    scope: "governed",
    help: "Number of members that collect each view's votes in a swarm of more than 16. With 0, every vote goes to every member.",
  },
  {
    name: "suspectBlocks",
    range: [1, 10_000],
    unit: "blocks",
    scope: "governed",
    help: "A region is suspected to be down when it is missing from this many finalizations, over at least `suspectAfter`, since one had every region.",
  },
  {
    name: "suspectAfter",
    range: [0, 3_600_000],
    unit: "ms",
    scope: "governed",
    help: "Shortest time without a region's signature after which it is suspected.",
  },
  {
    name: "reputationMargin",
    range: [0, 60_000],
    unit: "ms",
    scope: "governed",
    help: "With 0, leader reputation is off. Otherwise a leader loses points when its view exceeds the usual duration by half, and by more than this.",
  },
  {
    name: "epochBlocks",
    range: [2, 100_000_000],
    unit: "blocks",
    scope: "governed",
    help: "Maximum number of blocks in one epoch.",
  },
  {
    name: "checkpointInterval",
    range: [2, 1_000_000],
    unit: "blocks",
    scope: "governed",
    help: "Blocks between checkpoints.",
  },
  {
    name: "revealInterval",
    range: [1, 10_000],
    unit: "views",
    scope: "governed",
    help: "In every view divisible by this number, the leader's block contributes to the random beacon that draws leaders.",
  },
  {
    name: "minReveals",
    range: [1, 10_000],
    unit: "reveals",
    scope: "governed",
    help: "Minimum number of contributions for a new beacon. With fewer, the next beacon is a hash of the previous one.",
  },
];

/**
 * Inclusive ranges within which an operator may set parameters. With any combination a swarm on several continents
 * keeps settling, and neither epochs nor checkpoints flood it. Other values and parameters need the governance set.
 */
export const operatorRanges: { readonly [Name in keyof Parameters]?: readonly [number, number] } = {
  minTimeout: [50, 2_000],
  maxTimeout: [5_000, 60_000],
  maxPace: [0, 500],
  maxClockDrift: [500, 1_000],
  maxTimeGap: [1, 30],
  maxBlockBatches: [16, 320],
  maxExecutionLag: [16, 1_000],
  aggregators: [2, 8],
  suspectBlocks: [4, 16],
  suspectAfter: [500, 5_000],
  reputationMargin: [0, 1_000],
  epochBlocks: [1_000, 1_000_000],
  checkpointInterval: [100, 100_000],
  revealInterval: [4, 256],
  minReveals: [2, 64],
};

/** Values for genesis files that leave parameters out. */
export const defaultParameters: Parameters = {
  timeoutPolicy: "jacobson",
  minTimeout: 150,
  maxTimeout: 10_000,
  idleInterval: 10_000,
  tickInterval: 1_000,
  settleInterval: 200,
  maxPace: 400,
  maxClockDrift: 500,
  maxTimeGap: 30,
  maxBlockBatches: 256,
  maxExecutionLag: 64,
  silentViews: 3,
  aggregators: 4,
  suspectBlocks: 4,
  suspectAfter: 1_000,
  reputationMargin: 100,
  epochBlocks: 100_000,
  checkpointInterval: 1_000,
  revealInterval: 32,
  minReveals: 4,
};

/** Returns the time between the empty blocks of a chain that does not rest, ms. */
export const tickMs = ({ idleInterval, tickInterval }: Pick<Parameters, "idleInterval" | "tickInterval">): number =>
  Math.min(idleInterval, tickInterval);

/**
 * Number of views below the finalized one whose finalize votes are still accepted: signatures of slow regions arrive
 * late.
 */
export const lateViews = 64;

/** A member counts as live for this many views after its last vote. */
export const livenessWindowViews = 8;

/** Largest set in which every vote goes to every member. That saves a message delay in each round of votes. */
export const maxAllToAllMembers = 16;

export const usesAggregators = ({ members, parameters }: EpochConfig): boolean =>
  members.length > maxAllToAllMembers && parameters.aggregators > 0;
