/**
 * The planner's form of a spec: every default is filled in, but the seats' shares of power are still to be computed.
 */

import type { FaultModel } from "../../protocol/consensus/types.ts";
import type { Roles } from "../../protocol/ledger/state/membership/region-roles.ts";
import type { Analysis } from "../analysis/measurement-window-types.ts";

/** A window begins at each moment of the schedule. */
export interface MaintenanceWindow {
  /** Five cron fields, UTC. */
  readonly schedule: string;
  /** Length of the window, ms. */
  readonly duration: number;
}

export interface DesiredRegion {
  readonly name: string;
  /** Voting power of the region, split among its seats. */
  readonly weight: number;
  /** Residency zones whose private data its seats may hold. */
  readonly zones: readonly string[];
}

/** A trial of overrides on a few seats, as the spec asks for it. */
export interface DesiredCanary {
  /** Identifies the trial: changes with the overrides, the number of seats and the release underneath. */
  readonly trial: string;
  /**
   * Identifies the criteria and the spec's settings. New ones apply at once, and let a trial that was not promoted run again.
   */
  readonly terms: string;
  /** Number of canary seats. */
  readonly seats: number;
  /** Revision of the canary seats' pods: the overrides with more traces. */
  readonly revision: string;
  /** Revision of every pod after promotion: the overrides alone. Equal to `podRevision` when the spec says the same. */
  readonly promotedRevision: string;
  /** Length of the trial, ms. */
  readonly duration: number;
  readonly analysis: readonly Analysis[];
}

/** A user's rollout command. */
export interface RolloutCommand {
  /** `promote` approves a promotion; `promote-now` also waives the rest of `rollout.shadow`. */
  readonly word: "promote" | "promote-now" | "pause" | "resume" | "rollback" | "retry";
  /** The release that it is meant for (`revision-name.ts`). */
  readonly revision: string;
  /** When the command was issued, as text; distinguishes a repeated command from the previous one. */
  readonly at: string;
}

/** How a new release reaches the seats. */
export interface DesiredRollout {
  readonly strategy: "BlueGreen" | "Rolling";
  /** How long the greens follow live blocks before promotion, ms. */
  readonly minDuration: number;
  /** Blocks and payments that every green executes before promotion. */
  readonly minBlocks: number;
  readonly minPayments: number;
  /** Whether promotion needs no approval. */
  readonly auto: boolean;
  /** Maximum voting power rotated in one step; undefined means F. */
  readonly stepPower: number | undefined;
  /** Metrics that are compared after every step. */
  readonly analysis: readonly Analysis[];
  /** How long the blue fleet follows the chain after promotion, ms. */
  readonly rollbackWindow: number;
  /** Age at which a green fleet that is not ready for promotion is removed, ms. */
  readonly deadline: number;
  /** The last rollout command. */
  readonly order: RolloutCommand | undefined;
}

export interface Desired {
  /** Name of the swarm. */
  readonly name: string;
  /** Prefix of the names of its seats. */
  readonly seatPrefix: string;
  readonly faultModel: FaultModel;
  /** Number of seats to run here, spread over the regions in their order. */
  readonly replicas: number;
  readonly regions: readonly DesiredRegion[];
  readonly surviveRegionLoss: boolean;
  /** Present if the spec describes one site of a shared chain. */
  readonly site?: { readonly chainName: string; readonly owner: string } | undefined;
  /** True if the genesis comes from `swarm site join`: for a site, and for a restore. */
  readonly joins?: boolean;
  /** Governed parameters that the spec names. */
  readonly parameters: Readonly<Record<string, number | string>>;
  readonly requiredRegions: Readonly<Record<string, number>>;
  readonly roles?: Roles | undefined;
  readonly auditRegion?: string | undefined;
  /** Version of the rules of state transition. */
  readonly protocolVersion: number;
  /** Names everything that a validator's process is started with (`revision-name.ts`). */
  readonly podRevision: string;
  /** Digest of the resources of every validator's container. */
  readonly resources: string;
  /** Digests by region of where pods may run and who pulls their image; they matter only until a pod has started. */
  readonly placing: Readonly<Record<string, string>>;
  readonly rollout: DesiredRollout;
  /** Absent when the spec asks for no canary. */
  readonly canary?: DesiredCanary | undefined;
  /** Whether a restart may leave a required region without a vote until the chain degrades it. */
  readonly allowSettlementPause: boolean;
  /** The seats' volumes: their size in bytes, and their class unless any will do. */
  readonly storage?: { readonly size: number; readonly storageClass: string | undefined };
  /** Whether volumes outlive the swarm (`Retain`) or are deleted with it (`Delete`). */
  readonly retainPolicy: "Retain" | "Delete";
  /** False only in models whose clock stands still. */
  readonly takesTurns?: boolean;
  readonly paused: boolean;
  readonly hibernate: boolean;
  /** Identities that a person has marked for replacement. */
  readonly replaced: readonly string[];
  /**
   * When running validators may be restarted for a new revision, and seats may go to a green fleet. Absent: at any
   * time.
   */
  readonly maintenanceWindows?: readonly MaintenanceWindow[];
  /** The last request to restart every pod; undefined when there was none. */
  readonly restart?: string | undefined;
  /** How long an identity may be unreachable before it is given up, ms. */
  readonly identityTimeout: number;
}

/** Name of a seat: its member id on chain. */
export const seatName = (prefix: string, region: string, index: number): string => `${prefix}${region}-${index}`;

/** Name of an identity, its pod, its volume and its budget. */
export const identityName = (seat: string, generation: number): string => `${seat}-g${generation}`;

/** Number of seats of the region at this position: the first regions take one more when seats do not divide evenly. */
export function seatsOf(region: number, replicas: number, regions: number): number {
  return Math.floor(replicas / regions) + (region < replicas % regions ? 1 : 0);
}

/** Splits a region's power over its seats as evenly as whole numbers allow; the first seats take the remainder. */
export function splitPower(weight: number, seats: number): readonly number[] {
  return Array.from({ length: seats }, (_, i) => Math.floor(weight / seats) + (i < weight % seats ? 1 : 0));
}
