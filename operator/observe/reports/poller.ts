/**
 * Requests chain reports in rounds, and stores what each pod has proven. A round is planned when a status shows
 * something new.
 */

import type { LightClient, TrackedTransaction } from "../../../client/light-client.ts";
import { sanitizeText } from "../../../client/sanitize-text.ts";
import type { Clock } from "../../kube/clock.ts";
import type { Connection } from "./connection.ts";
import type { EpochTransition } from "./epoch-transition-debounce.ts";
import type { PodState } from "./pod-report.ts";
import { afterReport, backoffUntil, dueAt, type PollState } from "./poll-schedule.ts";
import { type ReportVerification, readShadow, withKnownShadow } from "./verify-shadow-state-root.ts";

export interface Pod {
  state: PodState;
  readonly connection: Connection;
  lastError: string;
  /** Digest of the last announced report. */
  notifiedDigest: string;
  pollState: PollState;
  polling: boolean;
  /** Set when the connection is lost; the report expires soon after. */
  expiry: { readonly cancel: () => void } | undefined;
}

export interface PollerOptions {
  readonly clock: Clock;
  /** Minimum interval between two rounds. */
  readonly roundEveryMs: number;
  readonly pods: ReadonlyMap<string, Pod>;
  readonly lightClient: () => LightClient | undefined;
  readonly transition: EpochTransition;
  /** Called when a pod's report may have changed. */
  readonly onReport: (pod: Pod) => void;
  /** Called when a pod has shown a change of governance. */
  readonly onGovernance: (pod: Pod) => void;
}

export function createPoller(options: PollerOptions) {
  const { clock, roundEveryMs, pods, lightClient, transition } = options;
  let followed: readonly TrackedTransaction[] = [];
  /** Number of changes to the followed transactions. */
  let followings = 0;
  let lastRound = Number.NEGATIVE_INFINITY;
  /** The next planned round, monotonic ms. */
  let planned: { readonly at: number; readonly cancel: () => void } | undefined;
  let closed = false;

  /** Plans the next round if there is anything to learn. */
  function plan(): void {
    const known = lightClient();
    if (closed || !known) return;
    const resolved = new Set(known.outcomes().map(({ id }) => id));
    const awaited = followed.some(({ id }) => !resolved.has(id));
    const due = listDueTimes([...pods.values()], awaited, followings);
    // Rounds are more frequent while an epoch changes, because the planner sees no changes until it is over.
    const intervalMs = transition.isUnderWay ? roundEveryMs / 4 : roundEveryMs;
    const at = Math.max(Math.min(...due), lastRound + intervalMs);
    if (due.length === 0 || (planned && planned.at <= at)) return;
    planned?.cancel();
    const cancel = clock.after(Math.max(0, at - clock.monotonic()), () => {
      planned = undefined;
      void round();
    });
    planned = { at, cancel };
  }

  /** Starts a round at once; resolves when every pod has answered or failed. */
  async function round(): Promise<void> {
    lastRound = clock.monotonic();
    // All pods are polled together for comparable heights, except those backing off after invalid reports.
    const eligible = [...pods.values()]
      .filter(({ state, polling, pollState }) => state.status && !polling && backoffUntil(pollState) <= lastRound)
      .filter((pod) => !(transition.isUnderWay && transition.hasTransitioned(pod)));
    await Promise.all(eligible.map(pollPod));
    plan();
  }

  async function pollPod(pod: Pod): Promise<void> {
    const known = lightClient();
    const { status, target } = pod.state;
    if (!known || !status) return;
    pod.polling = true;
    const polledAt = clock.monotonic();
    pod.pollState = { ...pod.pollState, polledAt };
    const wanted = followed;
    const then = followings;
    let result: ReportVerification | undefined;
    const governed = known.governance()?.governance;
    try {
      const hashes = wanted.slice(0, 16).map(({ hash }) => hash);
      const answer = await pod.connection.chainReport(known.trustedEpoch(target.identity), hashes);
      const verdict = known.verifyReport(answer, wanted, target.identity);
      result = verdict.kind === "proven" ? { ...verdict, shadow: readShadow(answer, verdict.header) } : verdict;
    } catch (error) {
      pod.lastError = `it gave no chain report: ${sanitizeText(error instanceof Error ? error.message : String(error))}`;
    }
    pod.polling = false;
    if (known.governance()?.governance !== governed) options.onGovernance(pod);
    if (pods.get(pod.state.target.identity) !== pod || !pod.state.status || lightClient() !== known) return;
    // A lost connection may have reset the state meanwhile, to that of a pod which was never asked.
    pod.pollState = afterReport({ ...pod.pollState, polledAt }, status, result, then);
    if (result && storeReport(pod, result)) options.onReport(pod);
  }

  return {
    follow(transactions: readonly TrackedTransaction[]) {
      if (transactions.length === followed.length && transactions.every((each, i) => isSame(each, followed[i]))) return;
      followed = transactions;
      followings += 1;
      plan();
    },
    followed: () => followed,
    plan,
    round,
    close() {
      closed = true;
      planned?.cancel();
    },
  };
}

/** Returns the times at which idle pods are due for a report, monotonic ms. */
function listDueTimes(pods: readonly Pod[], awaited: boolean, followings: number): number[] {
  const learning = pods.some(({ state }) => state.status?.role === "learner");
  return pods.flatMap(({ polling, pollState, state: { status } }) =>
    polling || !status ? [] : (dueAt(pollState, status, { learning, awaited, followings }) ?? []),
  );
}

/** Stores a report. Returns false when it proves nothing new; what the pod has proven before stays valid. */
function storeReport(pod: Pod, result: ReportVerification): boolean {
  if (result.kind === "nothing" && pod.state.examined.kind === "proven") return false;
  const examined = withKnownShadow(result, pod.state.examined);
  if (examined.kind === "refused") pod.lastError = examined.reason;
  else if (pod.state.keys.kind === "verified") pod.lastError = "";
  pod.state = { ...pod.state, examined };
  return true;
}

const isSame = (a: TrackedTransaction, b?: TrackedTransaction) =>
  a.id === b?.id && Buffer.compare(a.hash, b.hash) === 0;
