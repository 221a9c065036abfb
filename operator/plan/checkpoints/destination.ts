/** Relates the place where a checkpoint was written to the one that the specs name now. */
import type { Destination } from "../../api/spec/storage.ts";
import type { SwarmCheckpointStatus } from "../../api/swarm-checkpoint.ts";

export interface PlacedCheckpoint {
  /** Where it would be written now: its own destination, or else the swarm's. Undefined if there is neither. */
  readonly destination: Destination | undefined;
  readonly status: SwarmCheckpointStatus | undefined;
}

/** Other credentials, another lock or another size leave the objects where they are. A swarm has only one volume. */
export function isInPlace({ destination, status }: PlacedCheckpoint): boolean {
  if (!destination || !status?.destination) return false;
  const [now, then] = [destination.s3, status.destination.s3];
  return now?.bucket === then?.bucket && now?.prefix === then?.prefix && now?.endpoint === then?.endpoint;
}

/** Returns where a run finds or writes the checkpoint. The specs win where they can, because credentials change. */
export function locate(checkpoint: PlacedCheckpoint): Destination | undefined {
  const { destination, status } = checkpoint;
  return status?.manifest === undefined || isInPlace(checkpoint) ? destination : (status.destination ?? destination);
}

/**
 * Returns whether the swarm can rely on the checkpoint: its test restore has succeeded or was not asked for, and it is
 * not in a store that the swarm has left, which may be emptied at any time.
 */
export function counts(checkpoint: PlacedCheckpoint): boolean {
  const conditions = checkpoint.status?.conditions ?? [];
  const [complete, verified] = ["Complete", "Verified"].map((name) => conditions.find(({ type }) => type === name));
  const isRestorable =
    complete?.status === "True" && (verified?.status === "True" || verified?.reason === "NotRequested");
  return isRestorable && isInPlace(checkpoint);
}
