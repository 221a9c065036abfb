/**
 * Plans the checkpoints kept outside the volumes: which are created, retried, abandoned or deleted. The plan is pure
 * like that of the seats, and separate from it: checkpoints take no power, so they need no disruption lock.
 */
import { current, failed, inProgress, type Progress, patienceMs, worstOf } from "../../api/progress.ts";
import type { SwarmCheckpointStatus } from "../../api/swarm-checkpoint.ts";
import { parseCron } from "../disruption/maintenance-windows.ts";
import type { CheckpointSummary, Condition } from "../observed-state-types.ts";
import { formatTime } from "../time.ts";
import { counts, isInPlace, locate } from "./destination.ts";
import type { CheckpointPolicy, CheckpointSnapshot, ObservedCheckpoint, ObservedRun, RunResult } from "./input.ts";
import { conditionOf, describeRun, maxAttempts, notPruned, statusAfter, withProgress } from "./status.ts";

export type CheckpointAction =
  | { readonly kind: "create"; readonly name: string; readonly verify: boolean; readonly message: string }
  | {
      readonly kind: "start";
      readonly checkpoint: string;
      /** `take` writes the checkpoint, `verify` restores what was written. */
      readonly command: "take" | "verify";
      readonly message: string;
    }
  | { readonly kind: "end"; readonly pod: string; readonly podUid: string; readonly message: string }
  | { readonly kind: "delete"; readonly checkpoint: string; readonly uid: string; readonly message: string };

export interface CheckpointPlan {
  /** Statuses to write before any action, by checkpoint name. */
  readonly statuses: ReadonlyMap<string, SwarmCheckpointStatus>;
  readonly actions: readonly CheckpointAction[];
  readonly standing: readonly CheckpointSummary[];
  /** The newest complete checkpoint. */
  readonly last:
    | { readonly name: string; readonly status: SwarmCheckpointStatus; readonly verified: boolean }
    | undefined;
  /** Condition `CheckpointFresh` of the swarm; undefined when its spec asks for no checkpoints. */
  readonly fresh: Condition | undefined;
  /** ms until the next plan; undefined when no timer is needed. */
  readonly requeueAfterMs: number | undefined;
}

/** Pause between a failed run and the next, ms. */
const retryMs = 15_000;
/** Age at which a run is ended, ms. A large ledger takes hours. */
const runTimeoutMs = 21_600_000;
/** Age at which a pod that has not started is deleted: other checkpoints wait for it. */
const startTimeoutMs = 4_500_000;
const timeoutMsOf = ({ started }: ObservedRun) => (started ? runTimeoutMs : startTimeoutMs);
/** How often the chain's height is compared with `everyBlocks`, ms. */
const heightPollMs = 5_000;
/** Least time between two tries at a checkpoint while none counts, ms. */
const missingAgainMs = 600_000;
/** Maximum requeue delay. */
const maxRequeueMs = 3_600_000;

export function planCheckpoints(snapshot: CheckpointSnapshot, now: number): CheckpointPlan {
  const { runs, chainId } = snapshot;
  // A swarm that was restored under its old name uses heights again: the old chain's checkpoints say nothing about it.
  const checkpoints = snapshot.checkpoints.filter(
    ({ status }) => chainId === "" || (status?.chainId || chainId) === chainId,
  );
  const statuses = new Map<string, SwarmCheckpointStatus>();
  const after = checkpoints.map((checkpoint): ObservedCheckpoint => {
    const run = runs.find((each) => each.checkpoint === checkpoint.name && !each.deleting);
    const reported = { ...checkpoint, status: statusAfter(snapshot, checkpoint, run, now) };
    const status = withProgress(reported.status, progressOf(snapshot, reported, run), checkpoint.status, now);
    if (JSON.stringify(status) !== JSON.stringify(checkpoint.status)) statuses.set(checkpoint.name, status);
    return { ...checkpoint, status };
  });
  const complete = after
    .filter(({ deleting, status }) => !deleting && isTrue(status, "Complete"))
    .toSorted((a, b) => (a.status?.height ?? 0) - (b.status?.height ?? 0) || (a.name < b.name ? -1 : 1));
  const newest = complete.at(-1);
  const actions = [
    ...planRunCleanup(snapshot, after, now),
    ...planDueCheckpoints(snapshot, after, now),
    ...planNextRun(snapshot, after),
    ...planRetention(snapshot, after),
  ];
  return {
    statuses,
    actions,
    standing: after.filter(({ deleting }) => !deleting).map(summarizeCheckpoint),
    last: newest?.status && { name: newest.name, status: newest.status, verified: isTrue(newest.status, "Verified") },
    fresh: freshnessCondition(snapshot, complete.filter(isInPlace), storeFault(snapshot, after), now),
    requeueAfterMs: nextRequeueMs(snapshot, after, now),
  };
}

/** Ends pods whose result is recorded, whose checkpoint is gone, or that take too long. */
function planRunCleanup(
  { runs }: CheckpointSnapshot,
  checkpoints: readonly ObservedCheckpoint[],
  now: number,
): readonly CheckpointAction[] {
  return runs
    .filter(({ deleting, abandoned }) => !deleting || abandoned)
    .flatMap((run): CheckpointAction[] => {
      const { pod, podUid, end, createdAt, abandoned } = run;
      const checkpoint = checkpoints.find(({ name }) => name === run.checkpoint);
      const action = { kind: "end", pod, podUid } as const;
      if (abandoned) return [{ ...action, message: `The node of ${pod} does not answer, so it is not waited for.` }];
      if (!checkpoint || checkpoint.deleting) return [{ ...action, message: `${run.checkpoint} is no longer needed.` }];
      if (end && now >= end.at + (isFailed(end.result) ? retryMs : 0))
        return [{ ...action, message: `The result of the run for ${run.checkpoint} is in its status.` }];
      if (!end && now >= createdAt + timeoutMsOf(run))
        return [{ ...action, message: `The run for ${run.checkpoint} takes too long.` }];
      return [];
    });
}

const isFailed = ({ failure }: RunResult) => failure !== undefined;

/** Failures that lie in the written checkpoint itself: another run would report the same. */
const permanentFailures: ReadonlySet<string> = new Set([
  "Corrupted",
  "Truncated",
  "Forged",
  "AnotherChain",
  "UnknownVersion",
  "RootMismatch",
]);

/** The command that a checkpoint needs next; undefined when it is finished or given up. */
function commandFor(checkpoint: ObservedCheckpoint): "take" | "verify" | undefined {
  const { deleting, forbidden, verify, status } = checkpoint;
  if (deleting || !locate(checkpoint) || forbidden || (status?.attempts ?? 0) >= maxAttempts) return undefined;
  if (!isTrue(status, "Complete")) return "take";
  const verified = status?.conditions.find(({ type }) => type === "Verified");
  if (!verify || verified?.status === "True" || permanentFailures.has(verified?.reason ?? "")) return undefined;
  return "verify";
}

/** Current once the checkpoint is saved; failed once it is given up, or its run cannot start. */
function progressOf(
  snapshot: CheckpointSnapshot,
  checkpoint: ObservedCheckpoint,
  run: ObservedRun | undefined,
): Progress {
  const conditions = checkpoint.status?.conditions ?? [];
  const unmet = conditions.find(({ status }) => status === "False");
  const goal = conditions.find(({ type }) => type === (checkpoint.verify ? "Verified" : "Complete"));
  if (goal?.status === "True") return unmet ? failed(unmet.reason, unmet.message) : current(goal.reason, goal.message);
  if (run && !run.end) return run.obstacle ?? inProgress("Running", describeRun(snapshot, checkpoint, run));
  if (!commandFor(checkpoint))
    return failed(unmet?.reason ?? "RunFailed", unmet?.message ?? `${maxAttempts} runs gave no result.`);
  if (snapshot.held !== "") return inProgress("Pending", `No run begins, because ${snapshot.held}.`);
  if (snapshot.refusal) return snapshot.refusal;
  if (unmet) return inProgress("Retrying", `It is tried again. ${unmet.message}`);
  const other = snapshot.runs.find((each) => each !== run);
  return inProgress("Pending", other ? `It waits for the run in the pod ${other.pod}.` : "A run is about to begin.");
}

/** The checkpoint's state as a rollout that waits for it sees it. */
function summarizeCheckpoint(checkpoint: ObservedCheckpoint): CheckpointSummary {
  const { name, verify, status } = checkpoint;
  const saved = isTrue(status, verify ? "Verified" : "Complete");
  const state = saved ? "saved" : commandFor(checkpoint) ? "pending" : "failed";
  const open = status?.conditions.find((each) => each.type === "Reconciling");
  return { name, state, message: saved ? "" : (open?.message ?? "No run has begun.") };
}

/** Starts one run at a time: the destination's volume is mounted once, and a validator serves one reader. */
function planNextRun(
  snapshot: CheckpointSnapshot,
  checkpoints: readonly ObservedCheckpoint[],
): readonly CheckpointAction[] {
  if (snapshot.held !== "" || snapshot.runs.length > 0) return [];
  const waiting = checkpoints.toSorted((a, b) => a.createdAt - b.createdAt || (a.name < b.name ? -1 : 1));
  for (const checkpoint of waiting) {
    const command = commandFor(checkpoint);
    if (!command) continue;
    const message =
      command === "take"
        ? `Starting a pod that writes ${checkpoint.name}.`
        : `Starting a pod that tests whether ${checkpoint.name} can be restored.`;
    return [{ kind: "start", checkpoint: checkpoint.name, command, message }];
  }
  return [];
}

/**
 * Creates the checkpoints that are due by schedule, by height and because none counts. No name derives from the present
 * time, so that a plan which does not see its last creation yet creates nothing twice.
 */
function planDueCheckpoints(
  snapshot: CheckpointSnapshot,
  checkpoints: readonly ObservedCheckpoint[],
  now: number,
): readonly CheckpointAction[] {
  const { policy, swarm, held } = snapshot;
  if (!policy || held !== "") return [];
  const scheduled = checkpoints.filter((each) => each.scheduled && !each.deleting);
  // While a chain cannot be read, requests must not pile up.
  if (scheduled.some((each) => commandFor(each) === "take")) return [];
  const actions: CheckpointAction[] = [];
  const add = (name: string, message: string) => {
    if (!snapshot.checkpoints.some((each) => each.name === name))
      actions.push({ kind: "create", name, verify: policy.verify, message });
  };
  const since = scheduled.reduce((latest, each) => Math.max(latest, each.createdAt), snapshot.createdAt);
  const moment = lastScheduledTime(policy, since, now);
  const nameAt = (time: number) => `${swarm}-${formatTime(time).replaceAll(/[-:]/g, "").toLowerCase()}`;
  if (moment !== undefined) add(nameAt(moment), `The schedule asks for a checkpoint at ${formatTime(moment)}.`);
  const height = dueHeight(snapshot, checkpoints);
  if (height !== undefined && actions.length === 0)
    add(
      `${swarm}-h${height}`,
      `The chain has passed height ${height}, and a checkpoint is made every ${policy.everyBlocks} blocks.`,
    );
  // A chain that rests would take many times as long to reach the next height.
  const latest = since + (policy.everyBlocks ?? Number.POSITIVE_INFINITY) * 1_000;
  if (latest <= now && actions.length === 0)
    add(nameAt(latest), `No checkpoint was made for ${policy.everyBlocks} seconds.`);
  const missing = missingDueAt(snapshot, checkpoints);
  if (missing !== undefined && missing <= now && actions.length === 0)
    add(extraName(snapshot), "The chain has no checkpoint at its destination that a restore could begin with.");
  return actions;
}

/** Returns the first free name for a checkpoint that no moment and no height asks for. */
function extraName({ swarm, checkpoints }: CheckpointSnapshot): string {
  const taken = new Set(checkpoints.map(({ name }) => name));
  let number = 1;
  while (taken.has(`${swarm}-extra-${number}`)) number += 1;
  return `${swarm}-extra-${number}`;
}

/**
 * Returns when a swarm that is left without a checkpoint that counts is to get one, ms: after a restore, or when its
 * destination has changed. Undefined if it needs none. A new swarm waits for its schedule.
 */
function missingDueAt(
  { policy, hadCheckpoint, chainId, height, createdAt }: CheckpointSnapshot,
  checkpoints: readonly ObservedCheckpoint[],
): number | undefined {
  if (!policy || !hadCheckpoint || chainId === "" || height === 0) return undefined;
  const here = checkpoints.filter((each) => !each.deleting && isInPlace(each));
  if (here.some((each) => counts(each) || commandFor(each))) return undefined;
  const tries = here.filter(({ scheduled, createdAt: at }) => scheduled && at >= createdAt);
  // One that was written and failed its test takes space, perhaps under a lock, so each of those doubles the pause.
  const pauseMs = missingAgainMs * 2 ** tries.filter(({ status }) => isTrue(status, "Complete")).length;
  return Math.max(0, ...tries.map((each) => each.createdAt + pauseMs));
}

/** The newest moment of the schedule since the last scheduled checkpoint; earlier ones that were missed are skipped. */
function lastScheduledTime({ schedule }: CheckpointPolicy, since: number, now: number): number | undefined {
  const cron = schedule === undefined ? undefined : parseCron(schedule);
  const [moment] = cron?.previousRuns(1, new Date(now)) ?? [];
  return moment && moment.getTime() > since && moment.getTime() <= now ? moment.getTime() : undefined;
}

function dueHeight(
  { policy, height }: CheckpointSnapshot,
  checkpoints: readonly ObservedCheckpoint[],
): number | undefined {
  const every = policy?.everyBlocks;
  if (every === undefined) return undefined;
  const last = checkpoints.reduce((max, { status }) => Math.max(max, status?.height ?? 0), 0);
  const next = Math.floor(height / every) * every;
  return next > 0 && next > last && height >= last + every ? next : undefined;
}

/**
 * Deletes scheduled checkpoints beyond `retention`, but never the newest verified one. Unwritten ones are counted
 * separately: while a store is down they must not displace restorable ones.
 */
function planRetention(
  { policy }: CheckpointSnapshot,
  checkpoints: readonly ObservedCheckpoint[],
): readonly CheckpointAction[] {
  if (!policy) return [];
  const byAge = checkpoints
    .filter(({ deleting }) => !deleting)
    .toSorted((a, b) => b.createdAt - a.createdAt || (a.name < b.name ? 1 : -1));
  const lastVerified = byAge
    .filter(({ status }) => isTrue(status, "Verified"))
    .toSorted((a, b) => (b.status?.height ?? 0) - (a.status?.height ?? 0))[0];
  const scheduled = byAge.filter((each) => each.scheduled);
  return [...Map.groupBy(scheduled, ({ status }) => isTrue(status, "Complete")).values()]
    .flatMap((group) => group.slice(policy.retention))
    .filter((each) => each.uid !== lastVerified?.uid)
    .map(({ name, uid }) => ({
      kind: "delete",
      checkpoint: name,
      uid,
      message: `${name} is older than the ${policy.retention} newest checkpoints, which are kept.`,
    }));
}

/** Reason of `CheckpointFresh` while runs cannot use their store. */
export const storeUnreachable = "StoreUnreachable";
const storeReasons: readonly string[] = ["StoreUnavailable", "NotLocked", "ClockWrong"];

/**
 * Says why the last run that ended could not use its store, unless the swarm has left that. A next run changes nothing
 * until it has ended too.
 */
function storeFault(
  { conditions }: CheckpointSnapshot,
  checkpoints: readonly ObservedCheckpoint[],
): string | undefined {
  const tried = checkpoints
    .filter(isInPlace)
    .filter(({ scheduled, deleting, status }) => scheduled && !deleting && status?.startedAt);
  const last = tried.toSorted((a, b) => Date.parse(a.status!.startedAt!) - Date.parse(b.status!.startedAt!)).at(-1);
  const outcome = last?.status?.conditions.find(({ type }) => type === "Complete");
  if (outcome?.status === "Unknown")
    return conditions.find(({ type, reason }) => type === "CheckpointFresh" && reason === storeUnreachable)?.message;
  if (outcome?.status !== "False" || !storeReasons.includes(outcome.reason)) return undefined;
  return `The pod of checkpoint ${last?.name} cannot use its store: ${outcome.message.replace(/\.$/, "")}.`;
}

function freshnessCondition(
  { policy, createdAt, generation, conditions, runs, refusal }: CheckpointSnapshot,
  complete: readonly ObservedCheckpoint[],
  fault: string | undefined,
  now: number,
): Condition | undefined {
  const set = (status: Condition["status"], reason: string, message: string) =>
    conditionOf(conditions, { type: "CheckpointFresh", status, reason, message }, generation, now);
  if (!policy) return undefined;
  const obstacle = worstOf([refusal, ...runs.map((run) => run.obstacle)]);
  if (obstacle?.state === "Failed") return set("False", obstacle.reason, obstacle.message);
  if (fault !== undefined) return set("False", storeUnreachable, fault);
  const counting = policy.verify ? complete.filter(({ status }) => isTrue(status, "Verified")) : complete;
  const newest = counting.at(-1);
  const at = Date.parse(newest?.status?.completedAt ?? "");
  const seconds = Math.round(policy.maxAge / 1_000);
  if (!newest || Number.isNaN(at)) {
    const unverified = complete
      .at(-1)
      ?.status?.conditions.find(({ type, status }) => type === "Verified" && status === "False");
    if (unverified) return set("False", unverified.reason, unverified.message);
    // The first one of a new swarm may take as long as each later one.
    const status = now - createdAt > policy.maxAge ? "False" : "Unknown";
    return set(status, "NoCheckpointYet", `There is no ${policy.verify ? "verified" : "complete"} checkpoint yet.`);
  }
  if (now - at > policy.maxAge)
    return set(
      "False",
      "TooOld",
      `${newest.name}, the newest, is older than ${seconds} s. See the swarm's SwarmCheckpoints for what went wrong.`,
    );
  const reported = complete.at(-1)?.status?.conditions ?? [];
  const problem = reported.find(
    ({ type, status, reason }) =>
      (["Verified", "TrailsStored"].includes(type) && status === "False") || reason === notPruned,
  );
  if (problem) return set("False", problem.reason, problem.message);
  return set("True", "Fresh", `${newest.name} is of height ${newest.status?.height} and younger than ${seconds} s.`);
}

function nextRequeueMs(
  snapshot: CheckpointSnapshot,
  checkpoints: readonly ObservedCheckpoint[],
  now: number,
): number | undefined {
  const { policy, runs } = snapshot;
  const waits = runs.map((run) => (run.end ? run.end.at + retryMs : run.createdAt + timeoutMsOf(run)) - now);
  if (runs.some(({ obstacle }) => obstacle?.state === "InProgress")) waits.push(patienceMs.refusal);
  if (policy?.everyBlocks !== undefined) waits.push(heightPollMs);
  const next = policy?.schedule === undefined ? undefined : parseCron(policy.schedule).nextRun(new Date(now));
  if (next) waits.push(next.getTime() - now);
  const missing = missingDueAt(snapshot, checkpoints);
  if (missing !== undefined && missing > now) waits.push(missing - now);
  if (policy) waits.push(policy.maxAge);
  if (snapshot.held !== "" && checkpoints.some((each) => commandFor(each))) waits.push(heightPollMs);
  if (waits.length === 0) return undefined;
  return Math.min(maxRequeueMs, Math.max(1_000, Math.min(...waits)));
}

function isTrue(status: SwarmCheckpointStatus | undefined, type: "Complete" | "Verified"): boolean {
  return status?.conditions.some((each) => each.type === type && each.status === "True") ?? false;
}
