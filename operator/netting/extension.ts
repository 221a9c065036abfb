/** Netting's row of `objects/extensions.ts`. */
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import type { Metrics } from "../kube/metrics.ts";
import { arrayAt, keyOf, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import { nettingAgentObjects } from "./agent.ts";

export const nettingExtension = {
  component: "netting-agent",
  isUsed: (spec: ValidatorSwarmSpec) => spec.nettingAgents.length > 0,
  objects: nettingAgentObjects,
  refusal: { reason: "NettingAgentsRefused", action: "EnsureNettingAgents" },
  metricNames: ["operator_netting_agent"],
  setMetrics(metrics: Metrics, swarm: StoredObject): void {
    for (const agent of arrayAt(swarm["spec"], "nettingAgents"))
      metrics.set("operator_netting_agent", { swarm: keyOf(swarm), group: textAt(agent, "group") }, 1);
  },
} as const;
