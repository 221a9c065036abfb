/** Writes the status of the swarm being reconciled. */
import { swarmConditions } from "../api/conditions.ts";
import { type Condition, readStatus, type ValidatorSwarmStatus } from "../api/status.ts";
import type { Run } from "../kube/controller-runtime.ts";
import { validatorSwarms } from "../kube/kinds.ts";
import type { ObjectKey, StoredObject } from "../kube/object-types-and-accessors.ts";
import { formatTime } from "../plan/time.ts";
import { sameJson } from "./compare.ts";
import type { Expectations } from "./pending-write-expectations.ts";

/** Why a reconcile ended without a plan or before its actions: a CamelCase reason and a message. */
export interface Finding {
  readonly reason: string;
  readonly message: string;
}

/** Result of a write, with the object as it stands after it. */
export type StatusWrite =
  | { readonly kind: "done"; readonly object: StoredObject }
  | { readonly kind: "failed"; readonly retryAfterMs: number };

export interface StatusWriter {
  /** Writes the whole status if it differs, before anything is done that depends on it. */
  write(next: ValidatorSwarmStatus, before: ValidatorSwarmStatus | undefined): Promise<StatusWrite>;
  /** Reports in the condition `Ready` why the swarm cannot be worked on; the rest of the status stays. */
  report(finding: Finding): Promise<StatusWrite>;
}

export interface StatusWriterOptions {
  readonly run: Run;
  readonly object: StoredObject;
  readonly writes: Expectations;
  /** Wall clock, ms since the Unix epoch. */
  readonly now: number;
  readonly onProblem: (swarm: ObjectKey, problem: Finding) => void;
}

export function createStatusWriter({ run, object, writes, now, onProblem }: StatusWriterOptions): StatusWriter {
  const { key, writer, events } = run;

  async function write(next: ValidatorSwarmStatus, before: ValidatorSwarmStatus | undefined): Promise<StatusWrite> {
    if (before && sameJson(next, before)) return { kind: "done", object };
    const { apiVersion, kind, metadata } = object;
    const { name, namespace, uid, resourceVersion } = metadata;
    const target = { name, ...(namespace === undefined ? {} : { namespace }), uid, resourceVersion };
    const update = { apiVersion, kind, metadata: target, status: next };
    const result = await writer.applyStatus(validatorSwarms, update, { force: true });
    if (result.kind === "applied" || result.kind === "unchanged") {
      writes.expectWrite(key, validatorSwarms, result.object);
      return { kind: "done", object: result.object };
    }
    onProblem(key, { reason: "NotWritten", message: `the status: ${result.kind}: ${result.message}` });
    return { kind: "failed", retryAfterMs: result.kind === "unavailable" ? result.retryAfterMs : 0 };
  }

  async function report(finding: Finding): Promise<StatusWrite> {
    const read = readStatus(object["status"]);
    if (read.kind === "damaged") {
      events.report(object, { type: "Warning", action: "Observe", reason: finding.reason, note: finding.message });
      return { kind: "failed", retryAfterMs: 30_000 };
    }
    const before = read.status;
    const old = before?.conditions.find(({ type }) => type === "Ready");
    const ready: Condition = {
      type: "Ready",
      status: "False",
      ...finding,
      observedGeneration: object.metadata.generation ?? 0,
      lastTransitionTime: old?.status === "False" ? old.lastTransitionTime : formatTime(now),
    };
    const others = before?.conditions ?? unknownConditions(ready);
    const conditions = [...others.filter(({ type }) => type !== "Ready"), ready];
    const empty = { replicas: 0, selector: "", chainId: "", epoch: 0, seats: [] };
    return write({ ...empty, ...before, observedGeneration: ready.observedGeneration, conditions }, before);
  }

  return { write, report };
}

/** In the first reconcile the other conditions are Unknown and refer to `Ready`. */
const unknownConditions = (ready: Condition): readonly Condition[] =>
  conditionTypes.map((type) => ({
    ...ready,
    type,
    status: "Unknown",
    reason: "NotObserved",
    message: "The condition Ready says why this is unknown.",
  }));
const conditionTypes = Object.keys(swarmConditions) as readonly (keyof typeof swarmConditions)[];
