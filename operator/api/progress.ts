/**
 * Whether a resource is what its spec asks for, and the conditions by which kstatus reads that. Helm and Flux wait by
 * kstatus, and the health check for Argo CD follows it.
 */

/** The states have the names that kstatus gives them. */
export interface Progress {
  /** Failed: it will not get there unless a person changes something. The operator keeps trying all the same. */
  readonly state: "Current" | "InProgress" | "Failed";
  /** One word in CamelCase. */
  readonly reason: string;
  readonly message: string;
}

export const current = (reason: string, message: string): Progress => ({ state: "Current", reason, message });
export const inProgress = (reason: string, message: string): Progress => ({ state: "InProgress", reason, message });
export const failed = (reason: string, message: string): Progress => ({ state: "Failed", reason, message });

/** The first part that has failed, else the first in progress; undefined when all are current. */
export const worstOf = (parts: readonly (Progress | undefined)[]): Progress | undefined =>
  parts.find((part) => part?.state === "Failed") ?? parts.find((part) => part?.state === "InProgress");

/** For a failure that the operator is about to mend. */
export const notFailed = (progress: Progress): Progress =>
  progress.state === "Failed" ? { ...progress, state: "InProgress" } : progress;

/** How long an obstacle may last before it counts as a failure, ms. Many go away by themselves. */
export const patienceMs = {
  /** A registry that fails once, a Secret that is being issued, a quota that has not counted a deleted pod yet. */
  refusal: 30_000,
  /** An autoscaler adds a node, or a volume is provisioned or detached from another node. */
  infrastructure: 300_000,
} as const;

/** Descriptions of the two conditions, for the table of every kind. */
export const progressConditions = {
  Reconciling: "What the spec asks for does not run yet, and the operator works on it.",
  Stalled: "What the spec asks for cannot run until a person acts. Absent otherwise.",
} as const;

/** A condition without its generation and time. */
export interface ConditionValue<Type extends string = string> {
  readonly type: Type;
  readonly status: "True" | "False" | "Unknown";
  readonly reason: string;
  readonly message: string;
}

/**
 * `Reconciling` is always there, and its reason names the state in a word. The two are never both true, because kstatus
 * believes whichever comes first.
 */
export function progressAsConditions({ state, reason, message }: Progress) {
  const conditions: ConditionValue<keyof typeof progressConditions>[] = [
    { type: "Reconciling", status: state === "InProgress" ? "True" : "False", reason, message },
  ];
  if (state === "Failed") conditions.push({ type: "Stalled", status: "True", reason, message });
  return conditions;
}

export const hibernatingReason = "Hibernating";

/** What hibernates is not ready, but kstatus would wait for ever for a `Ready` that is not true. So it has none. */
export const hasReadyCondition = ({ reason }: Pick<Progress, "reason">): boolean => reason !== hibernatingReason;

/** The inverse of `progressAsConditions`; undefined without `Reconciling`. */
export function progressIn(conditions: readonly ConditionValue[]): Progress | undefined {
  const reconciling = conditions.find(({ type }) => type === "Reconciling");
  if (!reconciling) return undefined;
  const isStalled = conditions.some(({ type, status }) => type === "Stalled" && status === "True");
  const make = isStalled ? failed : reconciling.status === "False" ? current : inProgress;
  return make(reconciling.reason, reconciling.message);
}

/** What the API server shows until an operator writes a status. kstatus takes an object without one for current. */
export const defaultStatus = {
  observedGeneration: 0,
  conditions: progressAsConditions(inProgress("AwaitingOperator", "No operator has seen this object yet.")).map(
    (condition) => ({ ...condition, observedGeneration: 0, lastTransitionTime: "1970-01-01T00:00:00Z" }),
  ),
};

/** `rollout.waitingReason` after a rollback, until every seat and gateway runs the former release. */
export const formerReleaseStarting = "FormerReleaseStarting";
