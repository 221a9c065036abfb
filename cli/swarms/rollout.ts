/** `swarm promote`, `pause`, `resume`, `rollback`: a person's order for the current blue-green rollout. */

import { isRecord, type StoredObject } from "../../operator/kube/objects.ts";
import { rolloutAnnotation, rolloutOrderOf, rolloutOrderText } from "../../operator/objects/names.ts";
import type { RolloutOrder } from "../../operator/plan/desired.ts";
import { dim, green, progressText, red } from "../client/terminal.ts";
import type { ClusterAccess } from "../cluster/cluster.ts";
import { failed } from "../cluster/failures.ts";
import { type ExitCode, exitCodes } from "../output/exit.ts";
import { type Output, writeJson } from "../output/output.ts";
import type { RolloutReport, SteerResult } from "../output/schemas.ts";
import { followSwarm } from "./follow.ts";
import { sendOrder, sentenceOf, swarmNamed } from "./order.ts";
import { reportOf } from "./report.ts";

type Word = RolloutOrder["word"];

export interface SteerOptions {
  readonly wait: boolean;
  /** Seconds. */
  readonly timeout: number;
}

const sentences: Readonly<Record<Word, string>> = {
  promote: "is promoted once it has proven itself",
  pause: "is paused",
  resume: "continues",
  rollback: "is rolled back: every seat returns to its former identity",
};
const hoped: Readonly<Record<Word, SteerResult["outcome"]>> = {
  promote: "promoted",
  pause: "paused",
  resume: "promoted",
  rollback: "rolled-back",
};

/**
 * The order applies only to the revision that is being rolled out now. With `wait`, ends when the order has taken
 * effect.
 */
export async function steerRollout(
  cluster: ClusterAccess,
  name: string,
  word: Word,
  options: SteerOptions,
  output: Output,
): Promise<ExitCode> {
  const sent = await sendOrder(cluster, swarmNamed(cluster, name), (swarm) => {
    const { rollout } = reportOf(swarm, [], new Map());
    const reason = whyNot(word, swarm, rollout);
    if (!rollout || reason !== undefined) return failed(exitCodes.refused, reason ?? "");
    const { revision } = rollout;
    const text = rolloutOrderText({ word, revision, at: new Date().toISOString() });
    return {
      kind: "order",
      value: { metadata: { annotations: { [rolloutAnnotation]: text } } },
      subject: revision,
      sentence: `revision ${revision} ${sentences[word]}`,
    };
  });
  if (sent.kind === "failed") {
    output.error(sent.reason);
    return sent.code;
  }
  if (!output.json) output.line(sentenceOf(sent));
  const asked = { ...sent.about, order: word };
  if (options.wait) return waitForOutcome(cluster, asked, options.timeout, output);
  if (output.json) writeJson(output, { ...asked, outcome: "asked", seconds: 0, message: "" } satisfies SteerResult);
  return exitCodes.ok;
}

const goesBack = ({ stage }: RolloutReport) => stage === "RollingBack" || stage === "Recovering";
const isUnderWay = ({ stage }: RolloutReport) => stage !== "Idle" && stage !== "Restarting";

/** Why the order would have no effect; undefined when it has one. */
export function whyNot(word: Word, swarm: StoredObject, rollout: RolloutReport | null): string | undefined {
  const { name } = swarm.metadata;
  if (!rollout || !isUnderWay(rollout)) {
    const last = rollout?.message ? ` The last rollout was rolled back: ${rollout.message}` : "";
    return `Swarm ${name} has no green fleet, so there is nothing to ${verbs[word]}.${last}`;
  }
  const { revision, stage, paused, message } = rollout;
  if (goesBack(rollout)) return `Revision ${revision} is already being rolled back: ${message}`;
  const order = rolloutOrderOf(swarm);
  // The annotation counts as well, because the operator may not have seen the last order yet.
  const isLast = (each: Word) => order?.revision === revision && order.word === each;
  const resumes = paused ? ` It is paused: swarm resume ${name} continues it.` : "";
  switch (word) {
    case "promote":
      if (stage === "Promoting" || stage === "Promoted")
        return `Revision ${revision} is already promoted, or being promoted.${resumes}`;
      return needsNoWord(swarm)
        ? `Revision ${revision} is promoted automatically once it has proven itself (spec.rollout.promotion.auto).${resumes}`
        : undefined;
    case "pause":
      if (stage === "Promoted") return `Revision ${revision} holds every seat: there is nothing to pause.`;
      return paused && isLast("pause") ? `The rollout of revision ${revision} is paused already.` : undefined;
    case "resume":
      return paused || isLast("pause") ? undefined : `The rollout of revision ${revision} is not paused.`;
    case "rollback":
      return undefined;
  }
}
const verbs: Readonly<Record<Word, string>> = {
  promote: "promote",
  pause: "pause",
  resume: "resume",
  rollback: "roll back",
};

function needsNoWord({ spec }: StoredObject & { readonly spec?: unknown }): boolean {
  const rollout = isRecord(spec) ? spec["rollout"] : undefined;
  const promotion = isRecord(rollout) ? rollout["promotion"] : undefined;
  return !isRecord(promotion) || promotion["auto"] !== false;
}

type Asked = Omit<SteerResult, "outcome" | "seconds" | "message">;

async function waitForOutcome(
  cluster: ClusterAccess,
  asked: Asked,
  seconds: number,
  output: Output,
): Promise<ExitCode> {
  const { name, order, subject } = asked;
  const started = performance.now();
  const elapsed = () => (performance.now() - started) / 1_000;
  let said = "";
  const followed = await followSwarm(cluster, name, seconds * 1_000, output, (object) => {
    if (!object || object.metadata.deletionTimestamp !== undefined) return { outcome: "gone", message: "" } as const;
    const { rollout } = reportOf(object, [], new Map());
    if (!rollout) return undefined;
    const outcome = outcomeOf(order, subject, rollout);
    if (outcome) return { outcome, message: rollout.message };
    const line = progressText(rollout);
    if (line !== said && !output.json) output.line(`${dim(`${elapsed().toFixed(1).padStart(6)} s`)}  ${line}`);
    said = line;
    return undefined;
  });
  const { outcome, message } =
    followed.kind === "timeout" ? { outcome: "timeout" as const, message: said } : followed.value;
  const asHoped = outcome === hoped[order];
  if (output.json)
    writeJson(output, { ...asked, outcome, seconds: Number(elapsed().toFixed(1)), message } satisfies SteerResult);
  else if (outcome !== "gone" && outcome !== "timeout")
    output.line(
      `${(asHoped ? green : red)(outcome)} after ${elapsed().toFixed(1)} s${message === "" ? "" : `: ${message}`}`,
    );
  if (outcome === "gone") output.error(`Swarm ${name} was deleted meanwhile.`);
  if (outcome === "timeout") output.error(`Not done within ${seconds} s; the rollout continues. Last seen: ${said}`);
  return asHoped ? exitCodes.ok : (codes[outcome] ?? exitCodes.failed);
}
const codes: Partial<Readonly<Record<SteerResult["outcome"], ExitCode>>> = {
  gone: exitCodes.notFound,
  timeout: exitCodes.timeout,
};

/** The outcome for the revision that the order was about; undefined while that is open. */
export function outcomeOf(
  word: Word,
  revision: string,
  rollout: RolloutReport,
): "promoted" | "paused" | "rolled-back" | undefined {
  const isShown = rollout.revision === revision;
  if (!isUnderWay(rollout)) return isShown ? "promoted" : "rolled-back";
  // Another revision is shown: the next rollout has begun.
  if (!isShown) return rollout.previous === revision ? "promoted" : "rolled-back";
  if (rollout.stage === "Promoted" && word !== "rollback") return "promoted";
  return rollout.paused && word === "pause" ? "paused" : undefined;
}
