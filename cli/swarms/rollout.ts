/** `swarm rollout promote`, `pause`, `resume`, `rollback`, `retry`: manual control of the current blue-green rollout. */

import { formerReleaseStarting } from "../../operator/api/progress.ts";
import { isRecord, type StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import { formatRolloutCommand, readRolloutCommand, rolloutAnnotation } from "../../operator/objects/names.ts";
import type { RolloutCommand } from "../../operator/plan/desired-state.ts";
import { failed } from "../cluster/api-error-messages.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { dim, green, red } from "../output/terminal-formatting.ts";
import type { RolloutControlResult } from "./json-output-schemas.ts";
import { formatSentOrder, sendOrder, swarmReader } from "./lifecycle.ts";
import { progressText } from "./rollout-progress.ts";
import { buildSwarmReport } from "./status-report.ts";
import type { RolloutReport } from "./status-schema.ts";
import { waitForSwarm } from "./wait-helpers.ts";

type RolloutVerb = RolloutControlResult["order"];

export interface RolloutControlOptions {
  readonly wait: boolean;
  /** Of `promote`: waives the rest of `spec.rollout.shadow`. */
  readonly now?: boolean;
  /** Seconds. */
  readonly timeout: number;
}

const confirmations: Readonly<Record<RolloutCommand["word"], string>> = {
  promote: "is promoted once it has proven itself",
  "promote-now":
    "is promoted without waiting for spec.rollout.shadow, once it has got recent history and the reference payments right",
  pause: "is paused",
  resume: "continues",
  rollback: "is being rolled back: every seat returns to its former validator",
  retry: "is rolled out again",
};
const expectedOutcomes: Readonly<Record<RolloutVerb, RolloutControlResult["outcome"]>> = {
  promote: "promoted",
  pause: "paused",
  resume: "promoted",
  rollback: "rolled-back",
  retry: "promoted",
};

/**
 * The order applies only to the revision that is being rolled out now. With `wait`, ends when the order has taken
 * effect.
 */
export async function controlRollout(
  cluster: ClusterAccess,
  name: string,
  verb: RolloutVerb,
  options: RolloutControlOptions,
  output: Output,
): Promise<ExitCode> {
  let before: RolloutReport | undefined;
  const sent = await sendOrder(cluster, swarmReader(cluster, name), (swarm) => {
    const { rollout } = buildSwarmReport(swarm, [], new Map());
    const reason = refusalReason(verb, swarm, rollout);
    if (!rollout || reason !== undefined) return failed(exitCodes.refused, reason ?? "");
    before = rollout;
    const revision = verb === "retry" ? rollout.rejected : rollout.revision;
    // An automatic rollout needs no approval, so the order can only mean that it should not wait.
    const word = verb === "promote" && (options.now || isAutoPromoted(swarm)) ? "promote-now" : verb;
    const text = formatRolloutCommand({ word, revision, at: new Date().toISOString() });
    return {
      kind: "order",
      value: { metadata: { annotations: { [rolloutAnnotation]: text } } },
      subject: revision,
      sentence: `revision ${revision} ${confirmations[word]}`,
    };
  });
  if (sent.kind === "failed") return output.fail(sent.code, sent.reason);
  if (!output.json) output.line(formatSentOrder(sent));
  const request = { ...sent.about, order: verb };
  if (options.wait && before) return waitForOutcome(cluster, request, before, options.timeout, output);
  if (output.json)
    writeJson(output, { ...request, outcome: "requested", seconds: 0, message: "" } satisfies RolloutControlResult);
  return exitCodes.ok;
}

const isRollingBack = ({ stage }: RolloutReport) => stage === "RollingBack" || stage === "Recovering";
const isInProgress = ({ stage }: RolloutReport) => stage !== "Idle" && stage !== "Restarting";

/** Why the order would have no effect; undefined when it has one. */
export function refusalReason(
  verb: RolloutVerb,
  swarm: StoredObject,
  rollout: RolloutReport | null,
): string | undefined {
  const { name } = swarm.metadata;
  if (verb === "retry")
    return rollout?.rejected ? undefined : `The spec of swarm ${name} asks for no release that was rolled back.`;
  if (!rollout || !isInProgress(rollout)) {
    const last = rollout?.message ? ` The last rollout was rolled back: ${rollout.message}` : "";
    return `Swarm ${name} has no green fleet, so there is nothing to ${verb === "rollback" ? "roll back" : verb}.${last}`;
  }
  const { revision, stage, paused, message } = rollout;
  if (isRollingBack(rollout)) return `Revision ${revision} is already being rolled back: ${message}`;
  const order = readRolloutCommand(swarm);
  // The annotation counts as well, because the operator may not have seen the last order yet.
  const isLast = (each: RolloutCommand["word"]) => order?.revision === revision && order.word === each;
  const resumes = paused ? ` It is paused: swarm rollout resume ${name} continues it.` : "";
  switch (verb) {
    case "promote":
      if (stage === "Promoting" || stage === "Promoted")
        return `Revision ${revision} is already promoted, or being promoted.${resumes}`;
      return undefined;
    case "pause":
      if (stage === "Promoted") return `Revision ${revision} holds every seat: there is nothing to pause.`;
      return paused && isLast("pause") ? `The rollout of revision ${revision} is paused already.` : undefined;
    case "resume":
      return paused || isLast("pause") ? undefined : `The rollout of revision ${revision} is not paused.`;
    case "rollback":
      return undefined;
  }
}

function isAutoPromoted({ spec }: StoredObject & { readonly spec?: unknown }): boolean {
  const rollout = isRecord(spec) ? spec["rollout"] : undefined;
  const promotion = isRecord(rollout) ? rollout["promotion"] : undefined;
  return !isRecord(promotion) || promotion["auto"] !== false;
}

type RolloutRequest = Omit<RolloutControlResult, "outcome" | "seconds" | "message">;

async function waitForOutcome(
  cluster: ClusterAccess,
  request: RolloutRequest,
  before: RolloutReport,
  seconds: number,
  output: Output,
): Promise<ExitCode> {
  const { name, order } = request;
  const started = performance.now();
  const elapsed = () => (performance.now() - started) / 1_000;
  let lastLine = "";
  const followed = await waitForSwarm(cluster, name, seconds * 1_000, output, (object) => {
    if (!object || object.metadata.deletionTimestamp !== undefined) return { outcome: "gone", message: "" } as const;
    const { rollout } = buildSwarmReport(object, [], new Map());
    if (!rollout) return undefined;
    const outcome = outcomeOf(order, before, rollout);
    if (outcome) return { outcome, message: rollout.message };
    const line = progressText(rollout);
    if (line !== lastLine && !output.json) output.line(`${dim(`${elapsed().toFixed(1).padStart(6)} s`)}  ${line}`);
    lastLine = line;
    return undefined;
  });
  const { outcome, message } =
    followed.kind === "timeout" ? { outcome: "timeout" as const, message: lastLine } : followed.value;
  const isExpected = outcome === expectedOutcomes[order];
  const result: RolloutControlResult = { ...request, outcome, seconds: Number(elapsed().toFixed(1)), message };
  if (output.json) writeJson(output, result);
  else if (outcome !== "gone" && outcome !== "timeout")
    output.line(
      `${(isExpected ? green : red)(outcome)} after ${elapsed().toFixed(1)} s${message === "" ? "" : `: ${message}`}`,
    );
  if (order === "rollback" && (outcome === "promoted" || outcome === "superseded"))
    output.error(
      "The former release does not run: the rollback window had ended, or the spec named another image. To go back, set spec.image to the former one.",
    );
  if (outcome === "gone") output.error(`Swarm ${name} was deleted meanwhile.`);
  if (outcome === "timeout")
    output.error(`Not done within ${seconds} s; the rollout continues. Last seen: ${lastLine}`);
  return isExpected ? exitCodes.ok : (codes[outcome] ?? exitCodes.failed);
}
const codes: Partial<Readonly<Record<RolloutControlResult["outcome"], ExitCode>>> = {
  gone: exitCodes.notFound,
  timeout: exitCodes.timeout,
};

/** The outcome of an order that was given in the state `before`; undefined while that is open. */
export function outcomeOf(
  verb: RolloutVerb,
  before: RolloutReport,
  rollout: RolloutReport,
): "promoted" | "paused" | "rolled-back" | "superseded" | undefined {
  const [subject, former] = verb === "retry" ? [before.rejected, before.revision] : [before.revision, before.previous];
  // Until the operator has seen a retry, the status still shows the failure before it.
  if (verb === "retry" && rollout.rejected === subject && rollout.since === before.since) return undefined;
  if (isInProgress(rollout) && rollout.revision === subject) {
    if (rollout.stage === "Promoted" && verb !== "rollback") return "promoted";
    return rollout.paused && verb === "pause" ? "paused" : undefined;
  }
  const running = isInProgress(rollout) ? rollout.previous : rollout.revision;
  if (running === subject) return rollout.stage === "Restarting" && verb === "retry" ? undefined : "promoted";
  if (running !== former) return "superseded";
  // A retry clears the failure one step before the new rollout begins.
  if (verb === "retry" && !isInProgress(rollout) && rollout.rejected === "") return undefined;
  return rollout.waitingReason === formerReleaseStarting ? undefined : "rolled-back";
}
