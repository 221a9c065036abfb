/**
 * `spec.nettingAgents` and `spec.gateway.netting` (docs/operations/netting.md). Patterns replace CEL rules, whose cost
 * budget is nearly spent.
 */
import { z } from "zod";
import { podTemplate } from "../pod-template.ts";
import { annotations, integer, listMap } from "../schema-field-builders.ts";

const nameOf = (kind: string) =>
  z
    .string()
    .max(253)
    .regex(/^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/, `must be the name of a ${kind}`);

const entry = z.strictObject({
  group: z
    .string()
    .max(32)
    .regex(/^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/, "must be the name of a netting group")
    .meta({ description: "Name of the group on the chain." }),
  keySecret: nameOf("Secret").meta({ description: "Secret with the agent's key under `agent.key`." }),
  provingKeysClaim: nameOf("PersistentVolumeClaim").optional().meta({
    description:
      "PersistentVolumeClaim with the keys of the group's ceremony. The operator's image must contain the prover. Default: every member must co-sign each cycle.",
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
  size: z
    .string()
    .max(8)
    .regex(/^[1-9][0-9]*[GT]i$/, "must be a size such as 50Gi")
    .default("50Gi")
    .meta({ description: "Size of the agent's volume. It can only grow." }),
  storageClassName: nameOf("StorageClass")
    .optional()
    .meta({ description: "StorageClass of that volume. Default: the cluster's default class." }),
  podTemplate: podTemplate("netting").meta({ description: "Pod of the agent and its prover." }),
});

export const nettingAgents = listMap(entry, ["group"], 8).default([]).meta({
  description:
    "Agents of netting groups that run here (docs/operations/netting.md). Removing an entry leaves its volume.",
});

export const nettingWriter = z
  .strictObject({
    reconciledUntil: z
      .string()
      .max(20)
      .regex(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/)
      .optional()
      .meta({
        description:
          "For recovery: the writer skips cycles up to this UTC time that it cannot rebuild, and then detects no duplicates of their payments.",
      }),
  })
  .optional()
  .meta({
    description:
      "Makes the first gateway the netting writer of the institutions that are in a netting group. Their payments then depend on that pod.",
  });
