/** State of one reconcile of one swarm, shared by its steps. */

import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import type { Expectations } from "../apply/pending-write-expectations.ts";
import type { ActionResult } from "../apply/perform-action.ts";
import type { Keys } from "../apply/read-key-secrets.ts";
import type { Refusals } from "../apply/rejected-request-tracker.ts";
import type { ServedChains } from "../apply/served-chains.ts";
import type { Finding, StatusWrite, StatusWriter } from "../apply/status-writer.ts";
import type { WrappingKeys } from "../apply/wrapping-key-secret.ts";
import type { Certificates } from "../certificates/swarm-certificates.ts";
import type { ApiClient } from "../kube/api-client.ts";
import type { Clock } from "../kube/clock.ts";
import type { Run } from "../kube/controller-runtime.ts";
import type { ObjectId, StoredObject } from "../kube/object-types-and-accessors.ts";
import type { RunResult } from "../kube/work-queue.ts";
import type { NeedsWatch } from "../needs/watch.ts";
import type { Platform } from "../objects/platform-interface.ts";
import type { RouteReader } from "../observe/outgoing-route.ts";
import type { ReachLookup } from "../observe/reach.ts";
import type { Validators } from "../observe/validator-client-interface.ts";
import type { WarningLookup } from "../observe/warning-events.ts";
import type { Action } from "../plan/actions.ts";

export interface ReconcileOptions {
  readonly platform: Platform;
  readonly validators: Validators;
  readonly clock: Clock;
  readonly seesNodes: boolean;
  readonly keys: Keys;
  /** For the webhooks' Leases, which no cache watches. */
  readonly api: ApiClient;
  /** Present on platforms with certificates that the operator issues. */
  readonly certificates?: Certificates | undefined;
  /** Absent where validators are models, which have no keys to wrap. */
  readonly wrappingKeys?: WrappingKeys;
  /** Absent where pods are models, which answer nothing. */
  readonly reachOf?: ReachLookup;
  readonly routeOf?: RouteReader;
  /** Present in a cluster, where people provide what a spec names. */
  readonly needs?: NeedsWatch;
  /** Present in a cluster. The devnet has only trial keys. */
  readonly servedChains?: ServedChains;
  readonly warningOf?: WarningLookup;
  /** Receives every action with its result, for the log. */
  readonly onAction?: (swarm: ObjectId, action: Action, result: ActionResult) => void;
  /** Receives the reason why a reconcile ended without a plan or before its actions. */
  readonly onProblem?: (swarm: ObjectId, problem: Finding) => void;
}

export interface ReconcileContext {
  readonly options: ReconcileOptions;
  readonly run: Run;
  readonly object: StoredObject;
  /** Wall clock at the start of the reconcile, ms since the Unix epoch. */
  readonly now: number;
  readonly writes: Expectations;
  readonly refusals: Refusals;
  /** Generation of the spec whose objects this process has last applied; undefined before it has. */
  readonly appliedGeneration: number | undefined;
  /** The last records of each swarm's state, from which its ConfigMap is mended if someone edits or deletes it. */
  readonly stateCopies: Map<ObjectId, readonly string[]>;
  readonly statusWriter: StatusWriter;
  readonly onProblem: (swarm: ObjectId, problem: Finding) => void;
}

export function applyContextOf({ options, run, object, writes }: ReconcileContext, spec: ValidatorSwarmSpec) {
  return { swarm: object, spec, platform: options.platform, objects: run.objects, writer: run.writer, writes };
}

/** Maps a failure to a retry. */
export const retryAfter = (result: ActionResult | StatusWrite): RunResult =>
  result.kind === "failed" && result.retryAfterMs > 0
    ? { kind: "retry", atLeastMs: result.retryAfterMs }
    : { kind: "retry" };

/** Reports why nothing can be done; the next reconcile comes when something changes. */
export async function reportBlocked(
  { run, statusWriter, onProblem }: ReconcileContext,
  finding: Finding,
  patienceMs = 0,
): Promise<RunResult> {
  onProblem(run.id, finding);
  const result = await statusWriter.report(finding, patienceMs);
  return result.kind === "done" ? { kind: "done" } : retryAfter(result);
}
