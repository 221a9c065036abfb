/**
 * Hides the transition between epochs: while members enter a new epoch one after the other, the planner sees the
 * reports from before, for a limited time.
 */
import type { Clock } from "../../kube/clock.ts";
import type { Report } from "../../plan/observed-state-types.ts";
import type { PodState } from "./pod-report.ts";

interface Pod {
  readonly state: PodState;
  /** Set when the connection is lost. */
  readonly expiry: object | undefined;
}

export type EpochTransition = ReturnType<typeof createEpochTransition>;

export interface EpochTransitionOptions {
  readonly clock: Clock;
  readonly pods: ReadonlyMap<string, Pod>;
  /** The newest proven epoch. */
  readonly provenEpoch: () => number;
  readonly reportsNow: () => readonly Report[];
  /** Called when the transition has taken too long; from then on the present reports count. */
  readonly onTimeout: () => void;
}

/**
 * Longest transition to a new epoch, including its proof by all members, ms. The planner sees no changes of the swarm
 * during it.
 */
const maxTransitionMs = 3_000;

export function createEpochTransition({ clock, pods, provenEpoch, reportsNow, onTimeout }: EpochTransitionOptions) {
  /**
   * The highest epoch that any member has claimed. Each epoch has one transition, however often a Byzantine member
   * claims it.
   */
  let highestEpoch = -1;
  let transition:
    | { readonly epoch: number; readonly before: readonly Report[]; readonly cancel: () => void }
    | undefined;

  /** Only the epoch after the proven one is plausible, except for the first that a new operator hears of. */
  const isNext = (epoch: number) => epoch > highestEpoch && (highestEpoch < 0 || epoch <= provenEpoch() + 1);

  /**
   * Whether the transition need not wait for the pod: it is not a member, cannot be asked now, or has proven that it is
   * in the new epoch.
   */
  const hasTransitioned = ({ expiry, state: { status, examined } }: Pod) =>
    status?.role !== "validator" ||
    expiry !== undefined ||
    (status.epoch === transition?.epoch && examined.kind === "proven" && examined.header.epoch === transition.epoch);

  function cancel(): void {
    transition?.cancel();
    transition = undefined;
  }

  return {
    get isUnderWay() {
      return transition !== undefined;
    },
    /** Called when a member names its epoch. */
    onEpochClaimed(epoch: number) {
      if (!isNext(epoch)) return;
      highestEpoch = epoch;
      const before = transition?.before ?? reportsNow();
      transition?.cancel();
      const end = clock.after(maxTransitionMs, () => {
        transition = undefined;
        onTimeout();
      });
      transition = { epoch, before, cancel: end };
    },
    hasTransitioned,
    reports(): readonly Report[] {
      if (transition && ![...pods.values()].every(hasTransitioned)) return transition.before;
      cancel();
      return reportsNow();
    },
    cancel,
  };
}
