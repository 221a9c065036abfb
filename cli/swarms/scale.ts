/** `swarm scale NAME --replicas N` */

import { checkValidatorSwarm } from "../../operator/api/validator-swarm.ts";
import { validatorSwarms } from "../../operator/kube/kinds.ts";
import { isRecord, numberAt, pathOf, type StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import { fieldManager } from "../client/apply-manifest.ts";
import { failureOf } from "../cluster/api-error-messages.ts";
import { getObject, sendRequest } from "../cluster/api-reads.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { bold, dim, green } from "../output/terminal-formatting.ts";
import type { ScaleResult } from "./json-output-schemas.ts";
import { buildSwarmReport } from "./status-report.ts";
import type { SwarmReport } from "./status-schema.ts";
import { waitForSwarm } from "./wait-helpers.ts";

export interface ScaleOptions {
  readonly replicas: number;
  readonly wait: boolean;
  /** Seconds. */
  readonly timeout: number;
}

/**
 * Requests another number of seats; with `wait`, ends when all of them vote. The request changes the swarm itself: an
 * admission policy does not see who uses the scale subresource.
 */
export async function scaleSwarm(
  cluster: ClusterAccess,
  name: string,
  options: ScaleOptions,
  output: Output,
): Promise<ExitCode> {
  const { replicas } = options;
  const got = await getObject(cluster, validatorSwarms, name, `swarm ${name}`);
  if (got.kind === "failed") return output.fail(got.code, got.reason);
  if (got.object.metadata.deletionTimestamp !== undefined)
    return output.fail(exitCodes.refused, `Swarm ${name} is being deleted.`);
  const problems = validateReplicas(got.object, replicas);
  if (problems.length > 0) {
    output.error(`Swarm ${name} cannot have ${replicas} seats:`);
    for (const problem of problems) output.error(`  ${problem}`);
    return exitCodes.usage;
  }
  const answer = await sendRequest(cluster, {
    method: "PATCH",
    path: pathOf(validatorSwarms, cluster.namespace, name),
    query: { fieldManager },
    body: { type: "application/merge-patch+json", value: { spec: { replicas } } },
  });
  if (answer.kind === "failed") {
    const { code, reason } = failureOf(cluster, answer.failure, `swarm ${name}`);
    return output.fail(code, reason);
  }
  const from = numberAt(got.object["spec"], "replicas") ?? 0;
  const result = { name, namespace: cluster.namespace, from, to: replicas };
  if (!output.json)
    output.line(
      from === replicas
        ? `validatorswarm/${bold(name)} has ${replicas} seats already`
        : `validatorswarm/${bold(name)} ${green("scaled")} from ${from} to ${replicas} seats`,
    );
  return options.wait
    ? waitUntilReady(cluster, result, options.timeout, output)
    : printResult(result, "requested", 0, output);
}

type ScaleRequest = Pick<ScaleResult, "name" | "namespace" | "from" | "to">;

/**
 * Problems that the API's rules and the planner have with that many seats; none if they already have problems with the
 * current number.
 */
function validateReplicas(swarm: StoredObject, replicas: number): readonly string[] {
  const spec = isRecord(swarm["spec"]) ? swarm["spec"] : {};
  const checked = checkValidatorSwarm({ ...swarm, spec: { ...spec, replicas } });
  if (checked.kind === "ok" || checkValidatorSwarm(swarm).kind === "invalid") return [];
  return checked.problems.map(({ field, message }) => `${field}: ${message}`);
}

async function waitUntilReady(
  cluster: ClusterAccess,
  request: ScaleRequest,
  seconds: number,
  output: Output,
): Promise<ExitCode> {
  const { name, to } = request;
  const started = performance.now();
  const elapsed = () => (performance.now() - started) / 1_000;
  let lastLine = "";
  const printProgress = (swarm: SwarmReport) => {
    const line = progressOf(swarm);
    if (line === lastLine || output.json) return;
    lastLine = line;
    output.line(`${dim(`${elapsed().toFixed(1).padStart(6)} s`)}  ${line}`);
  };
  const followed = await waitForSwarm(cluster, name, seconds * 1_000, output, (object) => {
    if (!object || object.metadata.deletionTimestamp !== undefined) return "gone" as const;
    const swarm = buildSwarmReport(object, [], new Map());
    if (swarm.replicas.wanted !== to) return "changed" as const;
    if (!swarm.observed) return undefined;
    printProgress(swarm);
    return swarm.ready && swarm.replicas.inForce === to ? ("ready" as const) : undefined;
  });
  if (followed.kind === "timeout") {
    printResult(request, "timeout", elapsed(), output);
    output.error(
      `Not ready within ${seconds} s: ${followed.last ? progressOf(buildSwarmReport(followed.last, [], new Map())) : "it was not seen"}. swarm explain ${name} says what blocks it.`,
    );
    return exitCodes.timeout;
  }
  switch (followed.value) {
    case "ready":
      return printResult(request, "ready", elapsed(), output);
    case "gone":
      printResult(request, "gone", elapsed(), output);
      return output.fail(exitCodes.notFound, `Swarm ${name} was deleted meanwhile.`);
    case "changed":
      printResult(request, "changed", elapsed(), output);
      return output.fail(exitCodes.refused, `Another client changed the number of seats of ${name} in the meantime.`);
  }
}

/** Epoch, seats and power; the current step; and why the swarm is not ready. */
function progressOf({ epoch, replicas, power, conditions }: SwarmReport): string {
  const votes = power ? `, ${power.available} of ${power.total} voting power online` : "";
  const sentence = (type: string, unless: string) => {
    const found = conditions.find((each) => each.type === type && each.status !== unless);
    return found ? `; ${found.message.replace(/[.]$/, "")}` : "";
  };
  return `epoch ${epoch}: ${replicas.inForce} of ${replicas.wanted} seats${votes}${sentence("PlacementSatisfied", "True")}${sentence("Stalled", "False")}${sentence("Reconciling", "False")}`;
}

function printResult(
  request: ScaleRequest,
  outcome: ScaleResult["outcome"],
  seconds: number,
  output: Output,
): ExitCode {
  if (output.json)
    writeJson(output, { ...request, outcome, seconds: Number(seconds.toFixed(1)) } satisfies ScaleResult);
  else if (outcome === "ready") output.line(`${green("ready")} after ${seconds.toFixed(1)} s`);
  return exitCodes.ok;
}
