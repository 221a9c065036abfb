/** The planner's state of a blue-green rollout, written to the status before any action for it. */
import type { Tally } from "../../analysis/promote-or-abort-verdict.ts";
import { identityName } from "../desired-state.ts";

export type RolloutStage =
  /** Greens are created, admitted as learners, and catch up. */
  | "Starting"
  /** Greens execute live blocks, and their state roots are compared. */
  | "Shadowing"
  /** Everything is proven; a person's approval or a checkpoint is still missing. */
  | "AwaitingPromotion"
  /** Seats are rotated to greens, in steps. */
  | "Promoting"
  /** Greens hold every seat; blues follow as learners until the rollback window closes. */
  | "Promoted"
  /** Seats are rotated back to blues. */
  | "RollingBack"
  /** Greens with more than F power are down with the new revision: they run the former one, on their own volumes. */
  | "Recovering";

/** A seat's two identities, by generation. */
export interface BlueGreenPair {
  readonly seat: string;
  /** Generation of the last holder that was not a green. */
  readonly blue: number;
  readonly green: number;
  /**
   * Set once a successor has taken the seat from the green. The chain lets a seat return only to the keys that it had
   * last, so a rollback needs a new identity.
   */
  readonly blueIneligible?: boolean | undefined;
}

export interface Failure {
  /** One word in CamelCase. */
  readonly reason: string;
  readonly message: string;
  /** ms since the Unix epoch. */
  readonly at: number;
  /** Whether the release is tried again, because it is not at fault. */
  readonly retryable: boolean;
  /** Number of seats that greens held at that time. */
  readonly moved: number;
}

/** A green that is silent, behind or unreported, and since when, ms since the Unix epoch. */
export interface UnhealthyGreen {
  readonly identity: string;
  readonly reason: "behind" | "silent" | "unreported";
  readonly since: number;
  /** Height at which a green that is behind has stood since then. */
  readonly height?: number | undefined;
}

/** The minimum that every green had proven when the promotion began. */
export interface ShadowEvidence {
  readonly blocks: number;
  readonly payments: number;
}

export interface GreenRollout {
  /** Revision of the blues, and of every other pod during the rollout. */
  readonly from: string;
  /** Revision of the greens. */
  readonly to: string;
  readonly stage: RolloutStage;
  /** When the stage began, ms since the Unix epoch. */
  readonly since: number;
  /** When the rollout began, ms since the Unix epoch. */
  readonly startedAt: number;
  /** Since when the swarm hibernates or is paused, ms since the Unix epoch; absent while it does not. */
  readonly idleSince?: number | undefined;
  /** Since when a person has paused the rollout, ms since the Unix epoch; absent while it goes on. */
  readonly heldSince?: number | undefined;
  /** Since when the promotion has waited for gateways, ms since the Unix epoch; absent while it does not. */
  readonly gatewaysSince?: number | undefined;
  readonly seats: readonly BlueGreenPair[];
  /** Greens that have caught up once; from then on they are expected to keep up. */
  readonly caughtUp: readonly string[];
  readonly unhealthy: readonly UnhealthyGreen[];
  /** Whether the promotion is approved, by a person or because the spec asks for no approval. */
  readonly approved: boolean;
  /** The command present when the rollout began, with its time: it was meant for an earlier rollout. */
  readonly before: string;
  readonly evidence: ShadowEvidence | undefined;
  /** Measurements since the last step, for the analysis of the promotion. */
  readonly step: StepTrial | undefined;
  /** Why the rollout is being rolled back; undefined while it proceeds. */
  readonly failure: Failure | undefined;
}

/** Comparison of the seats that greens hold with the others, since the last step. */
export interface StepTrial {
  readonly moved: readonly string[];
  /** ms since the Unix epoch. */
  readonly since: number;
  /** End of the newest window counted, ms since the Unix epoch. */
  readonly countedUntil: number;
  readonly tallies: readonly Tally[];
}

/** A revision that failed, and is not tried again while the spec asks for it. */
export interface FailedRollout extends Failure {
  readonly revision: string;
  /** When blues held all seats again, ms since the Unix epoch. */
  readonly endedAt: number;
}

/** The part of the planner's state that holds the current rollout. */
interface RolloutMemory {
  readonly rollout?: GreenRollout | undefined;
}

const pairOf = (memory: RolloutMemory, seat: string): BlueGreenPair | undefined =>
  memory.rollout?.seats.find((each) => each.seat === seat);

/** Whether the rollout created this identity. */
export const isGreen = (memory: RolloutMemory, { seat, generation }: { seat: string; generation: number }): boolean =>
  pairOf(memory, seat)?.green === generation;

/** An identity, as far as its revision depends on it. */
export interface IdentityGeneration {
  readonly seat: string;
  readonly generation: number;
  readonly pod?: { readonly revision: string } | undefined;
}

/**
 * Whether this identity is made in the place of a green that was lost or replaced after the promotion. It runs the same
 * release, and becomes the seat's green. In a rollback that shows only by its pod: others are made for the former one.
 */
export function isSuccessor(memory: RolloutMemory, { seat, generation, pod }: IdentityGeneration): boolean {
  const { rollout } = memory;
  const pair = pairOf(memory, seat);
  if (!rollout || !pair || generation <= pair.green || generation === pair.blue) return false;
  return rollout.stage === "Promoted" || (rollout.stage === "RollingBack" && pod?.revision === rollout.to);
}

/** Whether this identity takes the seat back in a rollback. */
export const isBlue = (memory: RolloutMemory, { seat, generation }: { seat: string; generation: number }): boolean =>
  pairOf(memory, seat)?.blue === generation;

export const greenName = ({ seat, green }: BlueGreenPair): string => identityName(seat, green);
export const blueName = ({ seat, blue }: BlueGreenPair): string => identityName(seat, blue);

/** Name of the checkpoint that saves the state before the promotion. Each attempt has new greens, and so a new name. */
export function prePromotionCheckpointName(swarm: string, { to, seats }: GreenRollout): string {
  return `${swarm}-before-${to}-g${seats.reduce((max, { green }) => Math.max(max, green), 0)}`;
}

/** Whether seats go back, or run the former revision again. */
export const isRollingBack = ({ stage }: GreenRollout): boolean => stage === "RollingBack" || stage === "Recovering";
