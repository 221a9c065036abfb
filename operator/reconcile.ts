/**
 * One visit to one swarm: observe, plan, write the status, perform. The operator is level-triggered: every visit starts
 * from the present state.
 */
import { createOwnWrites } from "./apply/own-writes.ts";
import { createRefusals } from "./apply/refusals.ts";
import { createStatusWrites } from "./apply/status-writes.ts";
import { validatorSwarms } from "./kube/kinds.ts";
import type { ObjectKey } from "./kube/objects.ts";
import type { Run } from "./kube/runtime.ts";
import type { RunResult } from "./kube/work-queue.ts";
import { act } from "./reconcile/acting.ts";
import { createOperatorKeys, prepare } from "./reconcile/preparing.ts";
import { look } from "./reconcile/scene.ts";
import { tellStatus } from "./reconcile/telling.ts";
import { type ReconcileOptions, report } from "./reconcile/visit.ts";

/**
 * Retry while the stores do not show the operator's own writes, ms. Their events normally wake the swarm earlier; this
 * covers lost ones.
 */
const unseenMs = 1_000;
const afterFaultMs = 10_000;

export function createReconcile(options: ReconcileOptions): (run: Run) => Promise<RunResult> {
  const { validators, clock, certificates, onProblem = () => {} } = options;
  let writes = createOwnWrites();
  /** Belongs to the present term as leader. */
  let writer: Run["writer"] | undefined;
  const refusals = createRefusals();
  const keys = createOperatorKeys(options.keys);

  async function reconcile(run: Run): Promise<RunResult> {
    const { key, objects } = run;
    // A term begins with new lists. A write that they lack was lost, with a backup that was restored, and never comes.
    if (run.writer !== writer) [writer, writes] = [run.writer, createOwnWrites()];
    const object = objects.get(validatorSwarms, key);
    if (!object) return forget(key);
    if (!writes.areSeen(key, objects)) return { kind: "again", afterMs: unseenMs };
    const now = clock.wall();
    const statusWrites = createStatusWrites({ run, object, writes, now, onProblem });
    const visit = { options, run, object, now, writes, refusals, statusWrites, onProblem };

    const scene = look(visit);
    if (scene.kind === "unclear") return report(visit, scene.finding);
    const prepared = await prepare(visit, scene, keys);
    if (prepared.kind !== "prepared") return prepared;
    const told = await tellStatus(visit, scene);
    if (told.kind !== "told") return told;
    return act(visit, scene, prepared, told);
  }

  function forget(key: ObjectKey): RunResult {
    validators.forget(key);
    writes.forget(key);
    keys.forget(key);
    certificates?.forget(key);
    refusals.keep(key, []);
    return { kind: "done" };
  }

  /** Reports an operator fault that one swarm causes in that swarm's condition; other swarms are not affected. */
  async function fail(run: Run, error: unknown): Promise<RunResult> {
    const { key, objects } = run;
    const { message, stack } = error instanceof Error ? error : new Error(String(error));
    onProblem(key, { reason: "InternalError", message: stack ?? message });
    const object = objects.get(validatorSwarms, key);
    const sentence = `A bug in the operator prevents its work on this swarm: ${message}. It changes nothing, and tries again.`;
    if (object)
      await createStatusWrites({ run, object, writes, now: clock.wall(), onProblem }).report({
        reason: "InternalError",
        message: sentence,
      });
    return { kind: "retry", atLeastMs: afterFaultMs };
  }

  return (run) => reconcile(run).catch((error: unknown) => fail(run, error));
}
