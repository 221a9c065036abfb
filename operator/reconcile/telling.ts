/** Reports a visit to people: the status, the explanation, and Events. */
import type { GovernanceStatus, ValidatorSwarmStatus } from "../api/status.ts";
import { contains, sameJson } from "../apply/compare.ts";
import type { Kept } from "../apply/gateways.ts";
import { refusedExplanation, refusedStatus } from "../apply/refusals.ts";
import { createStatusWrites, type Finding } from "../apply/status-writes.ts";
import { withCheckpoints } from "../checkpoints/keep.ts";
import { restoreFinding } from "../checkpoints/restore.ts";
import { configMaps } from "../kube/kinds.ts";
import type { StoredObject } from "../kube/objects.ts";
import type { RunResult } from "../kube/work-queue.ts";
import { swarmLabels } from "../objects/names.ts";
import { explanationObject } from "../objects/records.ts";
import { governanceOf } from "../observe/handed-in.ts";
import type { Action } from "../plan/actions.ts";
import { toStatus } from "../plan/api.ts";
import { explanationOf } from "../plan/explain.ts";
import type { Scene } from "./scene.ts";
import { failure, type Visit } from "./visit.ts";

export interface Told {
  readonly kind: "told";
  /** The swarm with its new status. */
  readonly object: StoredObject;
  readonly status: ValidatorSwarmStatus;
  /** The same status without the refusals of the last visit. */
  readonly unrefused: ValidatorSwarmStatus;
}

/** Writes the status before anything is done that depends on it, then the explanation. */
export async function tellStatus(visit: Visit, scene: Scene): Promise<Told | RunResult> {
  const { run, object, now, refusals, statusWrites, options } = visit;
  const { snapshot, status: before, planned } = scene;
  const { deleting } = snapshot.swarm;
  const next = { ...toStatus(planned.status, snapshot, selectorOf(object.metadata.name)), chainId: scene.chainId };
  const last = before?.governance;
  const governance = deleting ? last : await governanceOf(object, last, options.validators);
  const lastRefused = refusals.of(run.key);
  const unrefused = withCheckpoints(next, scene.checkpoints, restoreFinding(scene.restoreOrder));
  const status = { ...refusedStatus(unrefused, lastRefused, before, now), ...(governance ? { governance } : {}) };
  const written = await statusWrites.write(status, before);
  if (written.kind === "failed") return failure(written);
  tellJudged(visit, last, governance);
  if (!deleting) await explain(visit, scene, lastRefused);
  return { kind: "told", object: written.object, status, unrefused };
}

/** Writes the explanation. It is only for people, so after a failure the next visit writes it. */
async function explain({ run, object }: Visit, { planned }: Scene, refused: readonly Finding[]): Promise<void> {
  const explanation = explanationObject(object, refusedExplanation(explanationOf(planned), refused));
  const { name, namespace } = explanation.metadata;
  const known = run.objects.get(configMaps, namespace === undefined ? name : `${namespace}/${name}`);
  if (!known || !contains(known, explanation)) await run.writer.apply(configMaps, explanation, { force: true });
}

/** Reports the outcome of a governance transaction as an Event, where people also look for it. */
function tellJudged(
  { run, object }: Visit,
  was: GovernanceStatus | undefined,
  { transaction }: Partial<GovernanceStatus> = {},
): void {
  if (!transaction || transaction.outcome === "Pending" || sameJson(transaction, was?.transaction)) return;
  const { id, outcome, message } = transaction;
  const type = outcome === "Granted" ? "Normal" : "Warning";
  const note = `Governance transaction ${id.slice(0, 16)}…: ${outcome}. ${message}`.trimEnd();
  run.events.report(object, { type, reason: `Governance${outcome}`, action: "HandOn", note });
}

export function tellAction({ run, object }: Visit, type: "Normal" | "Warning", action: Action, note: string): void {
  run.events.report(object, { type, reason: action.reason, action: camelCase(action.kind), note });
}

/** Collects the refusals of this visit. */
export interface Refused {
  readonly add: (finding: Finding) => void;
  /** Adds a refusal of something that needs no plan, and reports it as an Event. */
  readonly addKept: (result: Kept, reason: string, action: string) => void;
  /** Writes new refusals into the status and the explanation at once; if that fails, the next visit begins with it. */
  readonly tell: () => Promise<void>;
}

export function createRefused(visit: Visit, scene: Scene, told: Told): Refused {
  const { run, object, now, writes, refusals, onProblem } = visit;
  const refused: Finding[] = [];
  return {
    add: (finding) => void refused.push(finding),
    addKept(result, reason, action) {
      if (result.kind !== "refused") return;
      const { message } = result;
      onProblem(run.key, { reason, message });
      refused.push({ reason, message });
      run.events.report(object, { type: "Warning", reason, action, note: message });
    },
    async tell() {
      if (!refusals.keep(run.key, refused)) return;
      const { conditions } = refusedStatus(told.unrefused, refused, scene.status, now);
      const latest = createStatusWrites({ run, object: told.object, writes, now, onProblem });
      await latest.write({ ...told.status, conditions }, told.status);
      await explain(visit, scene, refused);
    },
  };
}

function selectorOf(swarm: string): string {
  return Object.entries(swarmLabels(swarm, "validator"))
    .map(([label, value]) => `${label}=${value}`)
    .join(",");
}

const camelCase = (words: string) => words.replaceAll(/(^|-)([a-z])/g, (_, __, letter: string) => letter.toUpperCase());
