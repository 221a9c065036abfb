/** What the operator runs for a NettingAgent. */
import { type NettingAgentSpec, type NettingAgentStatus, nettingAgentApi } from "../api/netting-agent.ts";
import { current } from "../api/progress.ts";
import { nettingAgents } from "../kube/kinds.ts";
import { idOf, isRecord, textAt } from "../kube/object-types-and-accessors.ts";
import { nettingAgentName, nettingAgentObjects } from "../objects/netting/agent.ts";
import { type ExtensionType, hibernating } from "./extension-type.ts";

export const nettingAgentType: ExtensionType<NettingAgentSpec, NettingAgentStatus> = {
  kind: nettingAgents,
  api: nettingAgentApi,
  exclusiveField: "group",
  objects: nettingAgentObjects,
  metricName: "operator_netting_agent",
  setMetric(metrics, swarm, { spec }) {
    const hibernates = isRecord(swarm["spec"]) && swarm["spec"]["hibernate"] === true;
    if (hibernates || textAt(swarm["status"], "chainId") === "") return;
    metrics.set("operator_netting_agent", { swarm: idOf(swarm), group: textAt(spec, "group") }, 1);
  },
  report(swarm, { spec }, workload) {
    const details = { service: nettingAgentName(spec) };
    if (workload.state !== "Current") return { progress: workload, details };
    if (swarm.spec.hibernate) return { progress: hibernating(spec.swarm), details };
    const message = `The agent of group ${spec.group} listens at Service ${details.service}, port ${spec.port}.`;
    return { progress: current("Running", message), details };
  },
};
