/** Placement of pods other than the validators': fields of a Kubernetes pod, under their Kubernetes names. */
import { z } from "zod";
import { nodeSelector, tolerations } from "./regions.ts";
import { embedded, integer, labelKey, listMap } from "./schema-field-builders.ts";

/** Fields that select the nodes on which pods may run. */
export const scheduling = () => ({
  nodeSelector: nodeSelector().meta({
    description: "Labels of the nodes on which these pods may run. If empty, any node.",
  }),
  affinity: embedded("Affinity").optional().meta({ description: "Kubernetes Affinity of these pods." }),
  tolerations: tolerations().meta({ description: "Taints that these pods tolerate." }),
});

const spread = z.strictObject({
  topologyKey: labelKey().meta({ description: "Node label by which the pods are spread." }),
  maxSkew: integer(1, 100)
    .default(1)
    .meta({ description: "By how many pods one value of the label may exceed another." }),
  whenUnsatisfiable: z
    .enum(["ScheduleAnyway", "DoNotSchedule"])
    .default("ScheduleAnyway")
    .meta({ description: "What happens to a pod that would exceed `maxSkew`." }),
  labelSelector: embedded("LabelSelector")
    .optional()
    .meta({ description: "Which pods are counted. Default: those of the same kind." }),
});

/** How pods of one kind are spread. */
export const topologySpreadConstraints = () => listMap(spread, ["topologyKey"], 8);
