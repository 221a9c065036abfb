/** State of one visit to one swarm, shared by its steps. */
import type { Keys } from "../apply/keys.ts";
import type { OwnWrites } from "../apply/own-writes.ts";
import type { Performed } from "../apply/perform.ts";
import type { Refusals } from "../apply/refusals.ts";
import type { Finding, StatusWrite, StatusWrites } from "../apply/status-writes.ts";
import type { Certificates } from "../certificates/swarm-certificates.ts";
import type { Clock } from "../kube/clock.ts";
import type { ObjectKey, StoredObject } from "../kube/objects.ts";
import type { Run } from "../kube/runtime.ts";
import type { RunResult } from "../kube/work-queue.ts";
import type { Platform } from "../objects/platform.ts";
import type { Validators } from "../observe/validators.ts";
import type { Action } from "../plan/actions.ts";

export interface ReconcileOptions {
  readonly platform: Platform;
  readonly validators: Validators;
  readonly clock: Clock;
  readonly seesNodes: boolean;
  readonly keys: Keys;
  /** Present on platforms with certificates that the operator issues. */
  readonly certificates?: Certificates | undefined;
  /** Receives every action with its result, for the log. */
  readonly onAction?: (swarm: ObjectKey, action: Action, result: Performed) => void;
  /** Receives the reason why a visit ended without a plan or before its actions. */
  readonly onProblem?: (swarm: ObjectKey, problem: Finding) => void;
}

export interface Visit {
  readonly options: ReconcileOptions;
  readonly run: Run;
  readonly object: StoredObject;
  /** Wall clock at the visit's start, ms since the Unix epoch. */
  readonly now: number;
  readonly writes: OwnWrites;
  readonly refusals: Refusals;
  readonly statusWrites: StatusWrites;
  readonly onProblem: (swarm: ObjectKey, problem: Finding) => void;
}

/** Maps a failure to the time of the next visit. */
export const failure = (result: Performed | StatusWrite): RunResult =>
  result.kind === "failed" && result.retryAfterMs > 0
    ? { kind: "retry", atLeastMs: result.retryAfterMs }
    : { kind: "retry" };

/** Reports why nothing can be done; the next visit comes when something changes. */
export async function report({ run, statusWrites, onProblem }: Visit, finding: Finding): Promise<RunResult> {
  onProblem(run.key, finding);
  const result = await statusWrites.report(finding);
  return result.kind === "done" ? { kind: "done" } : failure(result);
}
