/** What a rolling update waits for, and whether that wait is a halt. */
import type { Facts } from "../derived-facts.ts";
import type { Decision } from "../sub-planner-decision-types.ts";

type Wait = Extract<Decision, { kind: "wait" }>;

/** Reasons of waits that end by themselves when their time has come. */
const scheduled: ReadonlySet<string> = new Set([
  "LockAcquired",
  "MaintenanceWindow",
  "AwaitingTurn",
  "SeatsFirst",
  "BluesInTurn",
]);

const waitsIn = (decisions: readonly Decision[], topic: Wait["topic"]) =>
  decisions.filter((each) => each.kind === "wait").filter((each) => each.topic === topic);

/** The wait that says most: an obstacle, else the restart that is under way, else the time of the next one. */
export function findRollingWait({ snapshot }: Facts, decisions: readonly Decision[]): Wait | undefined {
  const waits = waitsIn(decisions, "Rollout");
  const [restart] = snapshot.lock?.purpose === "restart" ? waitsIn(decisions, "DisruptionLock") : [];
  return waits.find(({ reason }) => !scheduled.has(reason)) ?? restart ?? waits[0];
}

/** The obstacle that has halted the update; undefined while it goes on. */
export function findRollingHalt(facts: Facts, decisions: readonly Decision[]): Wait | undefined {
  if (isRestartUnderWay(facts)) return undefined;
  return waitsIn(decisions, "Rollout").find(({ reason }) => !scheduled.has(reason));
}

/** A restarted seat has until its lock times out to vote again, unless its new pod has failed before. */
function isRestartUnderWay({ snapshot: { lock, pods } }: Facts): boolean {
  if (lock?.purpose !== "restart") return false;
  const successor = pods.find(({ name, uid }) => lock.identities.includes(name) && uid !== lock.podUid);
  return successor?.progress?.state !== "Failed";
}
