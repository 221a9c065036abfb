/**
 * Moves seats to the spec's StorageClass. A volume cannot change its class, so its identity is marked for replacement,
 * and `membership/repair.ts` takes it from there: one seat at a time, under the disruption lock.
 */
import { type Chain, hasEquivocated } from "../chain-state.ts";
import type { Facts } from "../derived-facts.ts";
import type { Desired } from "../desired-state.ts";
import type { PlannerState, Volume } from "../observed-state-types.ts";
import { type Decision, wait } from "../sub-planner-decision-types.ts";

const hasOtherClass = ({ storage }: Desired, { storageClass }: Volume) =>
  storage?.storageClass !== undefined && storageClass !== storage.storageClass;

/** Whether the identity is to be replaced now, because its volume can never become what the spec asks for. */
export function needsOtherVolume(desired: Desired, memory: PlannerState, chain: Chain | undefined, volume: Volume) {
  // An unbound claim cannot change either, and without keys nothing is lost with it.
  if (volume.unboundSize !== undefined && !volume.keys)
    return hasOtherClass(desired, volume) || volume.unboundSize > (desired.storage?.size ?? volume.unboundSize);
  const member = chain?.current.members.find(({ id }) => id === volume.seat);
  // A rollout needs both its fleets, and a convicted seat's volume is evidence.
  return member !== undefined && !memory.rollout && !hasEquivocated(member) && hasOtherClass(desired, volume);
}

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
