/** `NettingAgent`: the agent of one netting group (docs/operations/netting.md). */
import { z } from "zod";
import { type ExtensionApi, extensionFields, extensionStatusFields, swarmIsImmutable } from "./extension.ts";
import { podTemplateRules } from "./rules/pod-template-rules.ts";
import { podTemplate } from "./spec/pod-template.ts";
import { annotations, anyText, integer, objectName, text, volumeSize } from "./spec/schema-field-builders.ts";

const storage = z.strictObject({
  size: volumeSize().default("50Gi").meta({ description: "Size of the volume. It cannot shrink." }),
  storageClassName: objectName()
    .optional()
    .meta({ description: "StorageClass of a new volume. Default: the cluster's default class." }),
  retainPolicy: z.enum(["Retain", "Delete"]).default("Retain").meta({
    description:
      "What happens to the volume when this object is deleted. The group's next agent in this swarm continues with a retained one.",
  }),
});

const spec = z.strictObject({
  ...extensionFields,
  group: text(/^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/, 32, "must be the name of a netting group").meta({
    description: "Name of the group on the chain.",
  }),
  keySecret: objectName().meta({ description: "Secret with the agent's key under `agent.key`." }),
  provingKeysClaim: objectName().optional().meta({
    description:
      "PersistentVolumeClaim with the keys of the group's ceremony. The image must contain the prover. Default: every member must co-sign each cycle.",
  }),
  cycleSeconds: integer(1, 86_400)
    .default(10)
    .meta({ description: "Time from one cycle's settlement to the next cut-off, seconds." }),
  coSignSeconds: integer(1, 3_600)
    .default(10)
    .meta({ description: "Wait for a member's signature before the agent proves the cycle instead, seconds." }),
  retentionDays: integer(1, 3_660).default(35).meta({
    description:
      "How long settled cycles are kept for the auditor and for writers that lost their volume. It should exceed the duplicate window.",
  }),
  port: integer(1_024, 65_535)
    .default(7_103)
    .meta({ description: "Port of the agent and its Service. Metrics use 7102." }),
  serviceType: z
    .enum(["ClusterIP", "NodePort", "LoadBalancer"])
    .default("ClusterIP")
    .meta({ description: "Type of the Service. A proxy must pass TLS through." }),
  serviceAnnotations: annotations(32).meta({ description: "Annotations of the Service." }),
  storage: storage.prefault({}).meta({ description: "The agent's volume." }),
  podTemplate: podTemplate("netting").meta({ description: "Pod of the agent and its prover." }),
});

const status = z.strictObject({
  ...extensionStatusFields("The agent runs and answers. Its group need not be open yet."),
  service: anyText(63).optional().meta({ description: "Name of the agent's Service and of its volume." }),
});

export type NettingAgentSpec = z.infer<typeof spec>;
export type NettingAgentStatus = z.infer<typeof status>;

export const nettingAgentApi: ExtensionApi<NettingAgentSpec, NettingAgentStatus> = {
  kind: "NettingAgent",
  plural: "nettingagents",
  shortName: "swna",
  description: "Collects the payments of a netting group, and submits their sums to a swarm.",
  guide: "[Run a netting group](../operations/netting.md)",
  columns: [{ name: "Group", type: "string", jsonPath: ".spec.group", description: "Netting group that it serves." }],
  maxPerSwarm: 8,
  spec,
  status,
  specRules: podTemplateRules("podTemplate"),
  changes: [
    swarmIsImmutable,
    {
      field: "group",
      cel: "self.group == oldSelf.group",
      sentence: "This cannot change: the volume holds one group's cycles. Create another NettingAgent.",
    },
  ],
};
