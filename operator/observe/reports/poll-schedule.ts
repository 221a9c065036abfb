/**
 * Decides when to ask a pod for a chain report: its status shows something new, and its reports have been valid so far.
 */

import type { ClaimedStatus } from "./parse-unverified-status.ts";
import type { ReportVerification } from "./verify-shadow-state-root.ts";

/** Polling state of one pod. Times are monotonic, ms. */
export interface PollState {
  readonly polledAt: number;
  /** Content of the last report; undefined when the next one is due whatever the status says. */
  readonly shown:
    | {
        readonly epoch: number;
        readonly height: number;
        readonly rootHeight: number;
        readonly followings: number;
        readonly diverged: boolean;
      }
    | undefined;
  /**
   * Time since which its reports have not confirmed its statuses; for an honest validator this lasts seconds, between
   * two epochs.
   */
  readonly unconfirmedSince: number | undefined;
  /** Number of invalid reports; halved by each report that confirms the status. */
  readonly refusals: number;
}

export const initialPollState: PollState = {
  polledAt: Number.NEGATIVE_INFINITY,
  shown: undefined,
  unconfirmedSince: undefined,
  refusals: 0,
};

/** Swarm-wide inputs to the schedule. */
export interface PollDemand {
  /** Whether there is a learner, so that heights matter. */
  readonly learning: boolean;
  /** Whether the outcome of a transaction is awaited, which comes with a new block. */
  readonly awaited: boolean;
  /** Number of changes to the followed transactions. */
  readonly followings: number;
}

/** Blocks after which a new report is worthwhile, with and without a learner. */
const blocksPerPoll = { learning: 16, resting: 256 };
/**
 * Time after which any new height justifies a report, ms. A rollout asks whether a learner's height has grown, so on a
 * slow chain it must not wait for `blocksPerPoll`.
 */
const pollIntervalMs = { learning: 10_000, resting: 60_000 };
/** Maximum backoff for a pod whose reports do not confirm its statuses. */
const maxBackoffMs = 300_000;
/** Backoff after the first invalid report; doubles with each further one. */
const invalidReportBackoffMs = 10_000;
/** Blocks that a report may be behind the status, which is newer. */
const maxLagBlocks = 64;

/**
 * Earliest time for the next report, monotonic ms. Pods with invalid reports are asked rarely, so that they cost
 * little.
 */
export function backoffUntil({ polledAt, unconfirmedSince, refusals }: PollState): number {
  const refused = refusals === 0 ? 0 : invalidReportBackoffMs * 2 ** Math.min(refusals - 1, 16);
  const doubted = unconfirmedSince === undefined ? 0 : (polledAt - unconfirmedSince) / 4;
  return polledAt + Math.min(maxBackoffMs, Math.max(refused, doubted));
}

/** Time from which a status justifies a report, monotonic ms; undefined when it does not. */
export function dueAt(
  state: PollState,
  status: ClaimedStatus,
  { learning, awaited, followings }: PollDemand,
): number | undefined {
  if (status.height === 0) return undefined;
  const { shown, polledAt } = state;
  const now = backoffUntil(state);
  if (!shown || status.epoch !== shown.epoch || followings !== shown.followings) return now;
  if (status.role === "quarantined" && !shown.diverged) return now;
  const moved = status.height - shown.height;
  if (moved <= 0) return undefined;
  // Another site's proposal ends no epoch.
  const isGoverned = (status.governanceHeight ?? 0) > shown.rootHeight;
  const pace = learning ? "learning" : "resting";
  const isUrgent = awaited || isGoverned || moved >= blocksPerPoll[pace];
  return isUrgent ? now : Math.max(now, polledAt + pollIntervalMs[pace]);
}

/**
 * Updates the state after a poll. `status` is the status at the time of the request; `examined` is undefined when no
 * report arrived.
 */
export function afterReport(
  state: PollState,
  status: ClaimedStatus,
  examined: ReportVerification | undefined,
  followings: number,
): PollState {
  const { polledAt, unconfirmedSince, refusals } = state;
  const shown = examined?.kind === "proven" ? examined.header : undefined;
  if (shown && shown.epoch >= status.epoch && shown.height >= status.height - maxLagBlocks) {
    const height = Math.max(status.height, shown.height);
    return {
      polledAt,
      shown: {
        epoch: shown.epoch,
        height,
        rootHeight: shown.rootHeight,
        followings,
        diverged: showsMismatch(examined),
      },
      unconfirmedSince: undefined,
      refusals: refusals >> 1,
    };
  }
  const refused = examined?.kind === "refused" ? 1 : 0;
  return { polledAt, shown: undefined, unconfirmedSince: unconfirmedSince ?? polledAt, refusals: refusals + refused };
}

/** Whether the report proves the mismatch. The first report may come before the header that proves it. */
function showsMismatch(examined: ReportVerification | undefined): boolean {
  return (
    examined?.kind === "proven" && examined.shadow.kind === "verified" && examined.shadow.value.mismatch !== undefined
  );
}
