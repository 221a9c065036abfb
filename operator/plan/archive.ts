/** What the validators' reports say about the archive. No single validator decides. */

import type { ValidatorSwarmStatus } from "../api/status.ts";
import type { Facts, Identity } from "./derived-facts.ts";
import type { Report } from "./observed-state-types.ts";

/** Lag from which the archive counts as behind, ms: three times the longest interval. */
const maxLagMs = 900_000;

/** Returns whether an identity that no set names has to stay, because it may have blocks or a trail that the archive lacks. */
export function awaitsArchive({ identities }: Pick<Facts, "identities">, { volume, report }: Identity): boolean {
  if (!volume?.keys || volume.deleting || volume.state === "lost") return false;
  // It left the set at the start of the members' epoch or earlier, even if it has not seen that itself.
  const members = identities.flatMap((each) => (each.inSet && each.report ? [each.report] : []));
  return (
    report?.archive?.pending === true || 2 * members.filter(({ archive }) => archive?.pending).length > members.length
  );
}

/** Returns `status.archive`, from the median report. It names no height while all is well, so that the status rests. */
export function summarizeArchive(
  reports: readonly Pick<Report, "archive" | "blockTime">[],
): NonNullable<ValidatorSwarmStatus["archive"]> {
  const known = reports.flatMap(({ archive, blockTime = 0 }) =>
    archive ? [{ ...archive, lag: blockTime - archive.time }] : [],
  );
  const median = known.toSorted((a, b) => Number(a.problem !== "") - Number(b.problem !== "") || a.lag - b.lag)[
    Math.floor(known.length / 2)
  ];
  if (median?.problem) return { state: "Failing", message: median.problem };
  if (!median || median.height === 0)
    return {
      state: "Unknown",
      message: "An archiver has not reported to the validators yet. If that lasts, see its pod's log.",
    };
  if (median.lag > maxLagMs)
    return {
      state: "Behind",
      message: `The archive ends at block ${median.height}. Validators keep later blocks, and refuse new payments before their volumes are full. See ArchiveBehind in docs/operations/runbooks.md.`,
    };
  return { state: "Current", message: "The archive is less than 15 minutes behind." };
}
