/** Writes the status of the swarm being reconciled. */
import { withoutDefaults } from "../api/common.ts";
import { type ConditionValue, failed, inProgress } from "../api/progress.ts";
import { type Condition, readStatus, status as statusSchema, type ValidatorSwarmStatus } from "../api/status.ts";
import type { Run } from "../kube/controller-runtime.ts";
import { validatorSwarms } from "../kube/kinds.ts";
import type { ObjectId, StoredObject } from "../kube/object-types-and-accessors.ts";
import { conditionOf } from "../plan/checkpoints/status.ts";
import { withoutRoutine } from "../plan/status-for-people.ts";
import { parseTime } from "../plan/time.ts";
import { sameJson } from "./compare.ts";
import type { Expectations } from "./pending-write-expectations.ts";
import { replaceProgress } from "./replace-progress.ts";

/** Why a reconcile ended without a plan or before its actions: a CamelCase reason and a message. */
export interface Finding {
  readonly reason: string;
  readonly message: string;
}

/** Result of a write, with the object as it stands after it. */
export type StatusWrite =
  { readonly kind: "done"; readonly object: StoredObject } | { readonly kind: "failed"; readonly retryAfterMs: number };

export interface StatusWriter {
  /** Writes the whole status if it differs, before anything is done that depends on it. */
  write(next: ValidatorSwarmStatus, before: ValidatorSwarmStatus | undefined): Promise<StatusWrite>;
  /**
   * Reports in `Ready` why the swarm cannot be worked on, and in `Stalled` once that has lasted for `patienceMs`. The
   * rest of the status stays.
   */
  report(finding: Finding, patienceMs?: number): Promise<StatusWrite>;
}

export interface StatusWriterOptions {
  readonly run: Run;
  readonly object: StoredObject;
  readonly writes: Expectations;
  /** Wall clock, ms since the Unix epoch. */
  readonly now: number;
  readonly onProblem: (swarm: ObjectId, problem: Finding) => void;
}

export function createStatusWriter({ run, object: seen, writes, now, onProblem }: StatusWriterOptions): StatusWriter {
  const { id, writer, events } = run;
  /** Each write succeeds only on this version of the swarm. */
  let object = seen;

  async function write(whole: ValidatorSwarmStatus, before: ValidatorSwarmStatus | undefined): Promise<StatusWrite> {
    const next = withoutRoutine(whole);
    if (before && sameJson(next, withoutRoutine(before))) return { kind: "done", object };
    const { apiVersion, kind, metadata } = object;
    const { name, namespace, uid, resourceVersion } = metadata;
    const target = { name, ...(namespace === undefined ? {} : { namespace }), uid, resourceVersion };
    // Columns and autoscalers read the top level, so that stays complete.
    const status = { ...next, ...Object(withoutDefaults(statusSchema, next)) };
    const update = { apiVersion, kind, metadata: target, status };
    const result = await writer.applyStatus(validatorSwarms, update, { force: true });
    if (result.kind === "applied" || result.kind === "unchanged") {
      writes.expectWrite(id, validatorSwarms, result.object);
      object = result.object;
      return { kind: "done", object };
    }
    onProblem(id, { reason: "NotWritten", message: `the status: ${result.kind}: ${result.message}` });
    return { kind: "failed", retryAfterMs: result.kind === "unavailable" ? result.retryAfterMs : 0 };
  }

  async function report(finding: Finding, patienceMs = 0): Promise<StatusWrite> {
    const read = readStatus(object["status"]);
    if (read.kind === "damaged") {
      events.report(object, { type: "Warning", action: "Observe", reason: finding.reason, note: finding.message });
      return { kind: "failed", retryAfterMs: 30_000 };
    }
    const before = read.status;
    const { generation = 0 } = object.metadata;
    const known = before?.conditions ?? [];
    const stamp = (value: ConditionValue): Condition => conditionOf(known, value, generation, now);
    const ready = stamp({ type: "Ready", status: "False", ...finding });
    const others = known.filter(({ type }) => type !== "Ready");
    const unseen = others.some(({ type }) => type === quorumNotObserved.type) ? [] : [stamp(quorumNotObserved)];
    const empty = { replicas: 0, selector: "", chainId: "", epoch: 0, seats: [] };
    const next = { ...empty, ...before, observedGeneration: generation, conditions: [ready, ...others, ...unseen] };
    const hasLasted = now - parseTime(ready.lastTransitionTime) >= patienceMs;
    const progress = (hasLasted ? failed : inProgress)(finding.reason, finding.message);
    return write(replaceProgress(next, progress, before, now), before);
  }

  return { write, report };
}

/** Alerts read this condition, also for a swarm that was never planned. */
const quorumNotObserved: ConditionValue = {
  type: "QuorumAvailable",
  status: "Unknown",
  reason: "NotObserved",
  message: "The condition Ready says why this is unknown.",
};
