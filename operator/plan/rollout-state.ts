/** The planner's state of a blue-green rollout, written to the status before any action for it. */
import { type Desired, identityName } from "./desired-state.ts";
import { runsRelease } from "./revision-name.ts";
import type { OperatorState } from "./status-form.ts";

export type RolloutStage =
  /** Greens are started in steps, admitted as learners, and catch up. */
  | "Starting"
  /** Greens execute recent and live blocks, and their state roots are compared. */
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

/**
 * A seat's two identities, by generation. `blue` is the last holder that was not a green. Once a successor has taken
 * the seat from the green, it is `blueIneligible`: the chain lets a seat return only to the keys that it had last, so a
 * rollback needs a new identity.
 */
export type BlueGreenPair = GreenRollout["seats"][number];

export type Failure = NonNullable<GreenRollout["failure"]>;

/** A green that is silent, behind or unreported. One that has caught up once is expected to keep up. */
export type UnhealthyGreen = GreenRollout["unhealthy"][number];

/** The minimum that every green has proven. */
export type ShadowEvidence = Omit<NonNullable<GreenRollout["evidence"]>, "at">;

/** Every pod but the greens runs the release `from`. The command in `before` was meant for an earlier rollout. */
export type GreenRollout = NonNullable<OperatorState["rollout"]>;

/** Comparison of the seats that greens hold with the others, since the last step. */
export type StepTrial = NonNullable<GreenRollout["step"]>;

/** A release that failed. It is not tried again while the spec asks for it, unless a person orders that. */
export type FailedRollout = NonNullable<OperatorState["failedRollout"]>;

/** The part of the planner's state that holds the current rollout. */
interface RolloutMemory {
  readonly rollout?: GreenRollout | undefined;
}

const pairOf = (memory: RolloutMemory, seat: string): BlueGreenPair | undefined =>
  memory.rollout?.seats.find((each) => each.seat === seat);

/** Whether the rollout created this identity. */
export const isGreen = (memory: RolloutMemory, { seat, generation }: { seat: string; generation: number }): boolean =>
  pairOf(memory, seat)?.green === generation;

/** Whether this green is not to run yet, or was withdrawn (`surge.ts`). */
export const isDeferred = (memory: RolloutMemory, identity: { seat: string; generation: number }): boolean =>
  isGreen(memory, identity) && pairOf(memory, identity.seat)?.deferred === true;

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
  return rollout.stage === "Promoted" || (rollout.stage === "RollingBack" && runsRelease(pod, rollout.to));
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

/**
 * When the blues are removed, ms since the Unix epoch. An open window can be made longer. Only the value 0 ends it
 * early, so that a manifest that leaves the field out does not delete the way back.
 */
export function windowEnd({ desired }: { readonly desired: Desired }, { since, window = 0 }: GreenRollout): number {
  const { rollbackWindow } = desired.rollout;
  return rollbackWindow === 0 ? since : since + Math.max(window, rollbackWindow);
}

export const areSeatsMoving = (rollout: GreenRollout | undefined): boolean =>
  rollout !== undefined && (rollout.stage === "Promoting" || isRollingBack(rollout));

/** Whether no green has been asked to take a seat yet. */
export const isBeforePromotion = ({ stage }: GreenRollout): boolean =>
  stage === "Starting" || stage === "Shadowing" || stage === "AwaitingPromotion";
