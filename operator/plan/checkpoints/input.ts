/** The observed state from which checkpoints are planned. */

import type { RunOutcome } from "../../../protocol/checkpoint/pod-termination-message.ts";
import type { Progress } from "../../api/progress.ts";
import type { Condition } from "../observed-state-types.ts";
import type { PlacedCheckpoint } from "./destination.ts";

/** The spec's policy for checkpoints. Times in ms. */
export interface CheckpointPolicy {
  /** Five cron fields, UTC. */
  readonly schedule: string | undefined;
  readonly everyBlocks: number | undefined;
  /** Number of scheduled checkpoints that are kept, the newest ones. */
  readonly retention: number;
  readonly maxAge: number;
  readonly verify: boolean;
}

/** A SwarmCheckpoint as it stands in the API. */
export interface ObservedCheckpoint extends PlacedCheckpoint {
  readonly name: string;
  readonly uid: string;
  readonly generation: number;
  /** ms since the Unix epoch. */
  readonly createdAt: number;
  /**
   * Whether the swarm's `checkpoints` policy made it, by schedule or by height; only these are deleted by retention.
   */
  readonly scheduled: boolean;
  readonly deleting: boolean;
  readonly verify: boolean;
  /** Height that it asks for; undefined for the newest. */
  readonly height?: number | undefined;
  /** Why no run may use its destination or its credentials. */
  readonly forbidden?: string | undefined;
}

/** The result that a run's pod reported at its end. The audit trails are stored after the verification. */
export type RunResult = Readonly<RunOutcome>;

/** A pod that works on a checkpoint. */
export interface ObservedRun {
  readonly checkpoint: string;
  readonly pod: string;
  readonly podUid: string;
  readonly deleting: boolean;
  /** Whether it was deleted and stays only because its node does not answer. */
  readonly abandoned: boolean;
  /** Whether its program has begun. */
  readonly started: boolean;
  /** Why its program has not begun, in the cluster's words. */
  readonly obstacle?: Progress | undefined;
  /** ms since the Unix epoch. */
  readonly createdAt: number;
  readonly end: { readonly at: number; readonly result: RunResult } | undefined;
}

export interface CheckpointSnapshot {
  readonly swarm: string;
  /** ms since the Unix epoch. */
  readonly createdAt: number;
  readonly generation: number;
  /** Hexadecimal; "" before genesis. */
  readonly chainId: string;
  /** Whether the swarm has ever written a checkpoint, or began with one. */
  readonly hadCheckpoint?: boolean;
  /** Newest proven height of the chain. */
  readonly height: number;
  /** Why no run may start now; "" when one may. */
  readonly held: string;
  /** The API server's refusal of a run's objects. */
  readonly refusal?: Progress | undefined;
  /** Blocks between two of the validators' own checkpoints, which a run copies. */
  readonly checkpointInterval?: number;
  readonly policy: CheckpointPolicy | undefined;
  readonly checkpoints: readonly ObservedCheckpoint[];
  readonly runs: readonly ObservedRun[];
  /** Conditions of the swarm. */
  readonly conditions: readonly Condition[];
}
