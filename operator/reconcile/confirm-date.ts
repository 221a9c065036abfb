/** Passes a confirmed date to the validators that wait for one (docs/internals/consensus.md, Long gaps). */
import { parseIsoTime } from "../../lib/iso-time.ts";
import { isCoveredBy } from "../../protocol/consensus/time-gap.ts";
import { hibernatingReason } from "../api/progress.ts";
import type { ValidatorSwarmStatus } from "../api/status.ts";
import type { Report } from "../plan/observed-state-types.ts";
import { formatTime } from "../plan/time.ts";

/** Returns `status.wokenAt`. `now`: ms since the Unix epoch. */
export function trackWaking(
  before: Pick<ValidatorSwarmStatus, "conditions" | "wokenAt"> | undefined,
  hibernate: boolean,
  now: number,
): { readonly wokenAt?: string } {
  if (hibernate) return {};
  const wokenAt = before?.conditions.some(({ reason }) => reason === hibernatingReason)
    ? formatTime(now)
    : before?.wokenAt;
  return wokenAt === undefined ? {} : { wokenAt };
}

/**
 * Returns the date to confirm now; undefined if there is none, or no validator waits. A date that a person has named
 * since the last block overrides the time of waking, because the operator's clock may share the validators' error.
 */
export function dateToConfirm(
  reports: readonly Pick<Report, "dateProblem" | "blockTime">[],
  { named, wokenAt }: { readonly named: string | undefined; readonly wokenAt: string | undefined },
  now: number,
): string | undefined {
  const waiting = reports.filter(({ dateProblem }) => dateProblem === "unconfirmed");
  if (waiting.length === 0) return undefined;
  const date = waiting.some(({ blockTime = 0 }) => (parseIsoTime(named) ?? 0) > blockTime) ? named : wokenAt;
  return isCoveredBy(parseIsoTime(date), now) ? date : undefined;
}
