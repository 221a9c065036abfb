/** The status of a SwarmCheckpoint: what its runs reported, as conditions. */
import { type Progress, progressAsConditions, progressConditions } from "../../api/progress.ts";
import type { SwarmCheckpointStatus } from "../../api/swarm-checkpoint.ts";
import type { Condition } from "../observed-state-types.ts";
import { formatTime } from "../time.ts";
import { locate } from "./destination.ts";
import type { CheckpointSnapshot, ObservedCheckpoint, ObservedRun, RunResult } from "./input.ts";

/** Runs for one checkpoint before it is given up. */
export const maxAttempts = 5;

/** The checkpoint's status after what its run reported. A verdict, once there, stays. `withProgress` completes it. */
export function statusAfter(
  snapshot: CheckpointSnapshot,
  checkpoint: ObservedCheckpoint,
  run: ObservedRun | undefined,
  now: number,
): SwarmCheckpointStatus {
  const { generation, verify, destination, forbidden } = checkpoint;
  const before: SwarmCheckpointStatus = checkpoint.status ?? {
    observedGeneration: 0,
    conditions: [],
    chainId: "",
    attempts: 0,
  };
  const set = (status: SwarmCheckpointStatus, ...findings: readonly Finding[]): SwarmCheckpointStatus => ({
    ...status,
    observedGeneration: generation,
    conditions: [
      ...findings,
      ...before.conditions.filter(
        ({ type }) => !(type in progressConditions) && findings.every((finding) => finding.type !== type),
      ),
    ].map((finding) => conditionOf(status.conditions, finding, generation, now)),
  });
  const known = (type: "Complete" | "Verified", fallback: Finding): Finding =>
    before.conditions.find((each) => each.type === type) ?? fallback;
  const unverified: Finding = verify
    ? {
        type: "Verified",
        status: "Unknown",
        reason: "AwaitingWrite",
        message: "A test restore follows once it is written.",
      }
    : { type: "Verified", status: "Unknown", reason: "NotRequested", message: "spec.verifyByRestore is false." };
  const pending: Finding = { type: "Complete", status: "Unknown", reason: "Pending", message: "No run has begun." };
  const complete = known("Complete", pending);
  const verified = known("Verified", unverified);
  if (!locate(checkpoint))
    return set(
      before,
      falseCondition("Complete", "NoDestination", "Set spec.destination, or checkpoints.destination of the swarm."),
      verified,
    );
  // What was written before the swarm withdrew a store stays written.
  if (forbidden && !run && complete.status !== "True")
    return set(before, falseCondition("Complete", "ReferenceForbidden", forbidden), verified);
  if (forbidden && !run && verify && verified.status === "Unknown")
    return set(before, complete, falseCondition("Verified", "ReferenceForbidden", forbidden));
  if (!run) {
    // The next run starts only once this status is stored, so the spec cannot move the destination under it.
    const isToWrite = complete.status !== "True" && before.attempts < maxAttempts;
    const outcome = isLost(complete) ? lostRunCondition(before.attempts) : complete;
    return set(isToWrite ? { ...before, destination } : before, outcome, verified);
  }
  // A run may already be over when it is first seen.
  const counted = isRunCounted(before, run)
    ? before
    : { ...before, chainId: snapshot.chainId, attempts: before.attempts + 1, startedAt: formatTime(run.createdAt) };
  if (!run.end) {
    if (complete.status === "True") return set(counted, complete, verified);
    const message = describeRun(snapshot, { ...checkpoint, status: counted }, run);
    return set(counted, { type: "Complete", status: "Unknown", reason: "Running", message }, verified);
  }
  const { written, verification, failure } = run.end.result;
  // A damaged status has started over, and no longer says where the run has written.
  let status: SwarmCheckpointStatus = { ...counted, destination: counted.destination ?? destination };
  let done: Finding = complete;
  if (written) {
    const { completedAt, blockTime, ...fields } = written;
    const times = {
      completedAt: formatTime(completedAt),
      ...(blockTime !== undefined && { blockTime: formatTime(blockTime) }),
    };
    status = { ...status, ...fields, ...times };
    done = completeCondition(written, run.end.result);
  } else if (complete.status !== "True" && failure) done = falseCondition("Complete", failure.reason, failure.message);
  let proven: Finding = verified;
  if (verification) {
    const { verifiedAt, replayedTo, stateRoot } = verification;
    status = { ...status, verification: { verifiedAt: formatTime(verifiedAt), replayedTo, stateRoot } };
    const message = `A test restore succeeded, and matched the chain's ledger at height ${replayedTo}.`;
    proven = { type: "Verified", status: "True", reason: "Restored", message };
  } else if (verify && done.status === "True" && failure && verified.status !== "True")
    proven = falseCondition("Verified", failure.reason, failure.message);
  return set(status, done, proven, ...trailsStored(run.end.result, verify));
}

/** Says what a run does, or what it is known to wait for. */
export function describeRun(
  { height, checkpointInterval = 0 }: CheckpointSnapshot,
  checkpoint: ObservedCheckpoint,
  { pod, obstacle }: ObservedRun,
): string {
  const { attempts, manifest } = checkpoint.status ?? {};
  const run = `Run ${attempts} of ${maxAttempts}`;
  if (obstacle) return `${run} has not begun. ${obstacle.message}`;
  if (manifest !== undefined) return `${run} restores the checkpoint in the pod ${pod}.`;
  const underWay = `${run} is under way in the pod ${pod}.`;
  if (checkpoint.height !== undefined && height < checkpoint.height)
    return `${underWay} It waits for the chain to reach height ${checkpoint.height}.`;
  // Validators also save one earlier, so this is the latest.
  return height < checkpointInterval
    ? `${underWay} It copies a checkpoint of the validators, and may have to wait for their first: that is due by height ${checkpointInterval} (consensus.checkpointInterval), which the chain has not reached.`
    : underWay;
}

/** Adds `Reconciling` and `Stalled`. `before`: the status in the API. */
export function withProgress(
  status: SwarmCheckpointStatus,
  progress: Progress,
  before: SwarmCheckpointStatus | undefined,
  now: number,
): SwarmCheckpointStatus {
  const added = progressAsConditions(progress).map((each) =>
    conditionOf(before?.conditions ?? [], each, status.observedGeneration, now),
  );
  return { ...status, conditions: [...status.conditions, ...added] };
}

/** Reason of a complete checkpoint whose run could not remove old ones. */
export const notPruned = "NotPruned";

/** Old checkpoints are removed last, so what failed after the audit trails were stored is that. */
function completeCondition(
  { height, chunks, bytes }: NonNullable<RunResult["written"]>,
  { archived, failure }: RunResult,
): Finding {
  const message = `Height ${height}: ${chunks} chunks, ${bytes} bytes, read back.`;
  if (!archived || !failure) return { type: "Complete", status: "True", reason: "Written", message };
  const stay = `Old checkpoints could not be removed, and fill the store: ${failure.message}`;
  return { type: "Complete", status: "True", reason: notPruned, message: `${message} ${stay}` };
}

/** Returns nothing if the run did not come to the audit trails. */
function trailsStored({ written, verification, archived, failure }: RunResult, verify: boolean): readonly Finding[] {
  const message = `The store has what ${archived?.trails} audit trails contained.`;
  if (archived) return [{ type: "TrailsStored", status: "True", reason: "Stored", message }];
  return written && failure && (verification || !verify)
    ? [falseCondition("TrailsStored", failure.reason, failure.message)]
    : [];
}

/** True for a run that was under way and is gone: its pod was taken away, and nothing else will say how it ended. */
const isLost = ({ status, reason }: Finding) => status === "Unknown" && reason === "Running";
const lostRunCondition = (attempts: number) =>
  falseCondition(
    "Complete",
    "RunFailed",
    `Run ${attempts} of ${maxAttempts} gave no result: its pod never started, was deleted, or took too long. The pod's events say more.`,
  );

const isRunCounted = (status: SwarmCheckpointStatus, run: ObservedRun) =>
  status.startedAt === formatTime(run.createdAt);

type Finding = Pick<SwarmCheckpointStatus["conditions"][number] | Condition, "status" | "reason" | "message"> & {
  readonly type: string;
};

const falseCondition = (type: "Complete" | "Verified" | "TrailsStored", reason: string, message: string): Finding => ({
  type,
  status: "False",
  reason,
  message,
});

/** Builds a condition; the transition time changes only with the status. */
export function conditionOf<Type extends string>(
  before: readonly { readonly type: Type; readonly status: string; readonly lastTransitionTime: string }[],
  { type, status, reason, message }: Finding,
  generation: number,
  now: number,
) {
  const old = before.find((each) => each.type === type);
  return {
    type: type as Type,
    status,
    reason,
    message,
    observedGeneration: generation,
    lastTransitionTime: old?.status === status ? old.lastTransitionTime : formatTime(now),
  };
}
