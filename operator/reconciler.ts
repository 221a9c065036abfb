/**
 * Reconciles one swarm: observe, plan, update the status, perform the actions. The operator is level-triggered: every
 * reconcile starts from the current state.
 */

import { progressIn } from "./api/progress.ts";
import type { ValidatorSwarmStatus } from "./api/status.ts";
import { closeTurn, createTurnWatchdog } from "./apply/close-turn.ts";
import { createExpectations } from "./apply/pending-write-expectations.ts";
import { createRefusals } from "./apply/rejected-request-tracker.ts";
import { probeNamespace, type ReleaseOptions, releaseEndedPods } from "./apply/release-ended-pods.ts";
import { createStatusWriter } from "./apply/status-writer.ts";
import type { Run } from "./kube/controller-runtime.ts";
import { validatorSwarms } from "./kube/kinds.ts";
import type { ObjectId } from "./kube/object-types-and-accessors.ts";
import type { RunResult } from "./kube/work-queue.ts";
import { recheckMs } from "./objects/workload-progress.ts";
import { pollMs } from "./observe/pod-monitor.ts";
import { reachReasons } from "./observe/reach.ts";
import { type ReconcileOptions, reportBlocked } from "./reconcile/context.ts";
import { executePlan } from "./reconcile/execute.ts";
import { observeAndPlan } from "./reconcile/observe-and-plan.ts";
import { createOperatorKeys, ensurePrerequisites } from "./reconcile/prerequisites.ts";
import { updateStatus } from "./reconcile/update-status.ts";

/**
 * Requeue delay while the caches do not yet show the operator's own writes. Watch events normally requeue the swarm
 * earlier; this covers lost ones.
 */
const staleCacheRequeueMs = 1_000;
const internalErrorRequeueMs = 10_000;
const strandedPodRequeueMs = 10_000;

export function createReconciler(options: ReconcileOptions): (run: Run) => Promise<RunResult> {
  const { validators, clock, certificates, seesNodes, onProblem = () => {} } = options;
  let writes = createExpectations();
  /** Writer of the current leadership term. */
  let writer: Run["writer"] | undefined;
  const refusals = createRefusals(() => clock.wall());
  const appliedGenerations = new Map<ObjectId, number | undefined>();
  const stateCopies = new Map<ObjectId, readonly string[]>();
  const keys = createOperatorKeys(options.keys);
  const watchTurn = createTurnWatchdog(clock);

  async function reconcile(run: Run, known: ReleaseOptions): Promise<RunResult> {
    const { id, objects } = run;
    // Each term starts with fresh lists. A write missing from them was lost in a restore from backup and will never
    // appear.
    if (run.writer !== writer) [writer, writes] = [run.writer, createExpectations()];
    const object = objects.get(validatorSwarms, id);
    if (!object) return endWithoutActions(run, known, forget(id));
    if (!writes.areSatisfied(id, objects)) return { kind: "again", afterMs: staleCacheRequeueMs };
    const now = clock.wall();
    const statusWriter = createStatusWriter({ run, object, writes, now, onProblem });
    const remembered = { writes, refusals, stateCopies, appliedGeneration: appliedGenerations.get(id) };
    const context = { options, run, object, now, statusWriter, onProblem, ...remembered };

    const giveUp = (result: RunResult) => closeTurn(run, object).then(() => endWithoutActions(run, known, result));
    const observed = await observeAndPlan(context, known.isNamespaceTerminating);
    if (observed.kind === "unclear") return giveUp(await reportBlocked(context, observed.finding));
    const prepared = await ensurePrerequisites(context, observed, keys);
    if (prepared.kind !== "prepared") return giveUp(prepared);
    const updated = await updateStatus(context, observed);
    if (updated.kind !== "updated") return giveUp(updated);
    const { turn } = observed.planned.status;
    void watchTurn(run, turn);
    const result = await executePlan(context, observed, prepared, updated);
    if (result.kind === "again") appliedGenerations.set(id, object.metadata.generation);
    return limitDelay(result, updated.status, turn?.recheckMs);
  }

  function forget(id: ObjectId): RunResult {
    validators.forget(id);
    writes.forget(id);
    keys.forget(id);
    certificates?.forget(id);
    options.wrappingKeys?.forget(id);
    options.needs?.forget(id);
    options.servedChains?.forget(id);
    refusals.record(id, []);
    appliedGenerations.delete(id);
    stateCopies.delete(id);
    return { kind: "done" };
  }

  /** Reports an operator fault that one swarm causes in that swarm's condition; other swarms are not affected. */
  async function fail(run: Run, known: ReleaseOptions, error: unknown): Promise<RunResult> {
    const { id, objects } = run;
    const { message, stack } = error instanceof Error ? error : new Error(String(error));
    onProblem(id, { reason: "InternalError", message: stack ?? message });
    const object = objects.get(validatorSwarms, id);
    const sentence = `A bug in the operator prevents its work on this swarm: ${message}. It changes nothing, and tries again. Report this with the operator's log.`;
    if (object) await closeTurn(run, object);
    if (object)
      await createStatusWriter({ run, object, writes, now: clock.wall(), onProblem }).report({
        reason: "InternalError",
        message: sentence,
      });
    return endWithoutActions(run, known, { kind: "retry", atLeastMs: internalErrorRequeueMs });
  }

  return withNamespaceProbe(seesNodes, (run, known) => reconcile(run, known).catch((error) => fail(run, known, error)));
}

/** Asks first, so that a reconcile reads its objects without a pause between them. */
const withNamespaceProbe =
  (seesNodes: boolean, work: (run: Run, known: ReleaseOptions) => Promise<RunResult>) => async (run: Run) =>
    work(run, { seesNodes, isNamespaceTerminating: await probeNamespace(run, seesNodes) });

/** Ends a reconcile that performs no plan. Releasing pods needs none. */
async function endWithoutActions(run: Run, known: ReleaseOptions, result: RunResult): Promise<RunResult> {
  const outcome = await releaseEndedPods(run, known);
  if (outcome === "released" || result.kind !== "done") return result;
  return outcome === "stranded" ? { kind: "again", afterMs: strandedPodRequeueMs } : { kind: "retry" };
}

/** Brings the next reconcile forward where time alone changes something. */
function limitDelay(result: RunResult, { conditions, link }: ValidatorSwarmStatus, turnMs = Infinity): RunResult {
  // No event says that an obstacle has lasted long enough to be a failure.
  const { state, reason = "" } = progressIn(conditions) ?? {};
  const progressMs = state === "InProgress" || reachReasons.includes(reason) ? recheckMs : Infinity;
  const linkMs = link ? pollMs : Infinity;
  if (result.kind === "again") return { ...result, afterMs: Math.min(result.afterMs, progressMs, linkMs) };
  if (result.kind !== "retry") return result;
  // A backoff must not skip the site's turns, or an action that keeps failing would block its drains.
  const atMostMs = Math.min(turnMs, progressMs, linkMs, result.atMostMs ?? Infinity);
  return Number.isFinite(atMostMs) ? { ...result, atMostMs } : result;
}
