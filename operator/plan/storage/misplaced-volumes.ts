/** Finds the seats' volumes that only a new identity can bring to what the spec asks for. */
import { type Chain, hasEquivocated } from "../chain-state.ts";
import type { Desired } from "../desired-state.ts";
import type { PlannerState, Volume } from "../observed-state-types.ts";
import { awaitsOtherClass } from "./resize.ts";

export const hasOtherClass = ({ storage }: Desired, { storageClass }: Volume) =>
  storage?.storageClass !== undefined && storageClass !== storage.storageClass;

/** Whether the identity is to be replaced now, because its volume can never become what the spec asks for. */
export function needsOtherVolume(desired: Desired, memory: PlannerState, chain: Chain | undefined, volume: Volume) {
  // An unbound claim cannot change either, and without keys nothing is lost with it.
  if (volume.unboundSize !== undefined && !volume.keys)
    return (
      awaitsOtherClass(volume, desired.storage?.storageClass) ||
      volume.unboundSize > (desired.storage?.size ?? volume.unboundSize)
    );
  const member = chain?.current.members.find(({ id }) => id === volume.seat);
  // A rollout needs both its fleets, and a convicted seat's volume is evidence.
  return member !== undefined && !memory.rollout && !hasEquivocated(member) && hasOtherClass(desired, volume);
}
