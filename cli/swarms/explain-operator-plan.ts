/** `swarm explain NAME`: what the operator will do next, why, and what blocks it. */

import { explanationName, formatExplanation, readExplanation } from "../../operator/api/plan-explanation-config-map.ts";
import { configMaps, validatorSwarms } from "../../operator/kube/kinds.ts";
import { arrayAt, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { getObject } from "../cluster/api-reads.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { bold, dim, yellow } from "../output/terminal-formatting.ts";
import type { ExplainResult } from "./json-output-schemas.ts";

/**
 * Shows the explanation that the operator published with its last plan, and any condition that keeps it from planning.
 */
export async function explainSwarm(cluster: ClusterAccess, name: string, output: Output): Promise<ExitCode> {
  const [swarm, published] = await Promise.all([
    getObject(cluster, validatorSwarms, name, `swarm ${name}`),
    getObject(cluster, configMaps, explanationName(name), `explanation of swarm ${name}`),
  ]);
  if (swarm.kind === "failed") return output.fail(swarm.code, swarm.reason);
  const conditions = arrayAt(swarm.object["status"], "conditions");
  const falseConditionText = (type: string) => {
    const found = conditions.find((each) => textAt(each, "type") === type && textAt(each, "status") === "False");
    return found === undefined ? "" : `${textAt(found, "reason")}: ${textAt(found, "message")}`;
  };
  const notReady = falseConditionText("Ready");
  if (published.kind === "failed") {
    const why = notReady === "" ? `Is the operator running at ${cluster.name}?` : notReady;
    output.error(
      published.code === exitCodes.notFound ? `The operator has not planned for ${name} yet. ${why}` : published.reason,
    );
    return published.code;
  }
  const explanation = readExplanation(published.object["data"]);
  if (explanation === undefined) {
    output.error(
      `The ConfigMap ${explanationName(name)} holds no explanation. The operator writes it at its next plan.`,
    );
    return exitCodes.failed;
  }
  const observed = explanation.generation === swarm.object.metadata.generation;
  if (output.json) {
    const result = { name, namespace: cluster.namespace, observed, notReady, ...explanation };
    writeJson(output, result satisfies ExplainResult);
    return exitCodes.ok;
  }
  output.line(`${bold(name)}  ${dim(`namespace ${cluster.namespace}`)}`);
  if (!observed) output.line(yellow("This is about an older spec: the operator has not seen the newest one yet."));
  if (notReady !== "") output.line(`${yellow("Not ready.")} ${notReady}`);
  output.line(formatExplanation(explanation, falseConditionText("Reconciling")));
  const { checks = [] } = explanation;
  if (checks.length > 0) output.line("In order:");
  for (const { condition, message } of checks) output.line(`  ${condition}: ${message}`);
  return exitCodes.ok;
}
