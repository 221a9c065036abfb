/**
 * Moves seats to the spec's StorageClass. A volume cannot change its class, so its identity is marked for replacement,
 * and `membership/repair.ts` takes it from there: one seat at a time, under the disruption lock.
 */
import type { Facts } from "../derived-facts.ts";
import { hasOtherClass } from "../storage/misplaced-volumes.ts";
import { type Decision, wait } from "../sub-planner-decision-types.ts";

export interface StorageMove {
  readonly storageClassName: string;
  /** Seats whose holders have a volume of this class. */
  readonly moved: number;
  readonly seats: number;
}

/** How far the seats have moved; undefined when none has a volume of another class. */
export function describeStorageMove({ desired, seats }: Facts): StorageMove | undefined {
  const storageClassName = desired.storage?.storageClass;
  const held = seats.filter(({ plan, member }) => plan && member);
  const volumes = held.flatMap(({ holder }) => holder?.volume ?? []);
  const left = volumes.filter((volume) => hasOtherClass(desired, volume)).length;
  if (storageClassName === undefined || left === 0) return undefined;
  return { storageClassName, moved: volumes.length - left, seats: held.length };
}

export function planStorageMove(facts: Facts): readonly Decision[] {
  const move = describeStorageMove(facts);
  if (!move) return [];
  const rest = facts.memory.rollout ? "follow when the rollout has ended" : "are replaced one at a time";
  const message = `${move.moved} of ${move.seats} seats are on StorageClass ${move.storageClassName}. The others ${rest}.`;
  return [wait("Repair", "SeatsMoving", message)];
}
