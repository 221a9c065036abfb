/** The recovery point: how many seconds of final blocks a restore would lose if all volumes were lost now. */

import type { ValidatorSwarmStatus } from "../api/status.ts";
import { counts, type PlacedCheckpoint } from "./checkpoints/destination.ts";
import type { Report } from "./observed-state-types.ts";

type RecoveryStatus = NonNullable<ValidatorSwarmStatus["recoveryPoint"]>;
type Witness = Pick<Report, "role" | "archive" | "blockTime" | "changedHeight">;

export interface RecoveryInput {
  readonly status: { readonly chainId: string; readonly seats: readonly { readonly role: string }[] };
  /** See `hasReplayableArchive`. */
  readonly hasArchive: boolean;
  /** See `hasArchiveVolume`. */
  readonly hasVolume: boolean;
  readonly reports: readonly Witness[];
  readonly checkpoints: readonly PlacedCheckpoint[];
}

export interface RecoveryPoint {
  readonly basis: RecoveryStatus["basis"];
  /** Infinite with `None` and `Unknown`. */
  readonly seconds: number;
}

/** A block that a restore can reach. `time`: ms since the Unix epoch; NaN if it is not known. */
interface Saved {
  readonly height: number;
  readonly time: number;
}

const none: RecoveryPoint = { basis: "None", seconds: Number.POSITIVE_INFINITY };
const unknown: RecoveryPoint = { basis: "Unknown", seconds: Number.POSITIVE_INFINITY };

/** A restore replays only archives in buckets. `spec`: the swarm's, as it is stored. */
export function hasReplayableArchive(spec: unknown): boolean {
  const { destination, second } = Object(Object(spec).archive);
  return [destination, second].some((each) => typeof each?.objectStore === "string");
}

/** An archiver with a volume and a bucket reports the further of them. `spec`: the swarm's, as it is stored. */
export const hasArchiveVolume = (spec: unknown): boolean => Object(Object(spec).archive).destination?.pvc !== undefined;

/** Returns the recovery point if this validator's report is true. */
function accordingTo(
  witness: Witness,
  checkpoints: readonly Saved[],
  { hasArchive, hasVolume }: RecoveryInput,
): RecoveryPoint {
  const { blockTime = -1, changedHeight = -1 } = witness;
  const archive = hasArchive ? witness.archive : undefined;
  if (blockTime < 0 || changedHeight < 0 || (hasArchive && !(archive && archive.height > 0))) return unknown;
  // The height may be that of the volume alone, which no restore replays.
  if (hasVolume && archive?.problem) return unknown;
  const continued = checkpoints.filter(({ height }) => height + 1 >= (archive?.firstHeight ?? 0));
  if (continued.length === 0) return none;
  // A checkpoint may be newer than the archive's last block.
  const saved = [...(archive ? [archive] : []), ...continued].reduce((a, b) => (b.height > a.height ? b : a));
  const basis = hasArchive ? "Archive" : "Checkpoint";
  if (changedHeight <= saved.height) return { basis, seconds: 0 };
  const seconds = Math.max(1, Math.ceil((blockTime - saved.time) / 1_000));
  return Number.isNaN(seconds) ? unknown : { basis, seconds };
}

/** Returns what more than half of the validators confirm. One that does not answer confirms nothing. */
export function findRecoveryPoint(input: RecoveryInput): RecoveryPoint {
  const { status, reports, checkpoints } = input;
  const restorable = checkpoints
    .filter(counts)
    .flatMap(({ status: each }): Saved[] =>
      each?.height !== undefined && each.chainId === status.chainId
        ? [{ height: each.height, time: Date.parse(each.blockTime ?? "") }]
        : [],
    );
  if (restorable.length === 0) return none;
  const witnesses = reports.filter(({ role }) => role === "validator");
  const seats = Math.max(witnesses.length, status.seats.filter(({ role }) => role === "validator").length);
  const points = witnesses.map((each) => accordingTo(each, restorable, input));
  return points.sort((a, b) => Math.sign(a.seconds - b.seconds) || 0)[Math.floor(seats / 2)] ?? unknown;
}

/** Seconds to which the status rounds up, so that it rests while the archive keeps pace. Then come whole hours. */
const steps = [0, 120, 300, 600, 1_800];

/** Returns `status.recoveryPoint`. */
export function describeRecoveryPoint({ basis, seconds: exact }: RecoveryPoint): RecoveryStatus {
  if (basis === "None")
    return {
      basis,
      message:
        "A restore needs a verified checkpoint at the present destination, and one that the archive continues if there is an archive. Take one.",
    };
  if (basis === "Unknown")
    return { basis, message: "Too few validators say how far the chain and the archive's bucket have got." };
  const seconds = steps.find((step) => step >= exact) ?? 3_600 * Math.ceil(exact / 3_600);
  const source = basis === "Archive" ? "a checkpoint and the archive" : "the newest checkpoint";
  const loss = seconds === 0 ? "nothing" : `at most the last ${seconds} seconds`;
  return { basis, seconds, message: `A restore from ${source} would lose ${loss}.` };
}
