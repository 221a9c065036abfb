/** Regions of the seats, and the failures that the layout must survive. */
import { z } from "zod";
import {
  embedded,
  integer,
  labelKey,
  labels,
  labelValue,
  listMap,
  residencyZone,
  setOf,
  shortName,
} from "./schema-field-builders.ts";

const toleration = z.strictObject({
  key: labelKey().optional().meta({ description: "Taint key. Default: every key." }),
  operator: z.enum(["Exists", "Equal"]).default("Equal").meta({ description: "How `value` is compared." }),
  value: labelValue().optional().meta({ description: "Taint value, for Equal." }),
  effect: z
    .enum(["NoSchedule", "PreferNoSchedule", "NoExecute"])
    .optional()
    .meta({ description: "Taint effect. Default: every effect." }),
  tolerationSeconds: integer(0, 86_400)
    .optional()
    .meta({ description: "How long a pod may stay on a node tainted NoExecute, seconds. Default: forever." }),
});

/** Tolerations of pods. */
export const tolerations = () => z.array(toleration).max(16).default([]);

/** Labels that a node must have. */
export const nodeSelector = () => labels(16);

/** An entry of `spec.regions`. */
export const region = z.strictObject({
  name: shortName().meta({ description: "Name of the region, such as eu-west. It is part of its seats' names." }),
  weight: integer(1, 1_000_000)
    .default(1)
    .meta({ description: "Voting power of the region. Its seats share this power, so scaling does not change it." }),
  role: z.enum(["Primary", "Secondary", "Audit"]).optional().meta({
    description:
      "Most leaders come from the Primary while it is healthy, and then from the Secondary. The first destination's archiver and checkpoint jobs run in the Audit region. Votes and quorums do not change.",
  }),
  zones: setOf(residencyZone(), 8).default([]).meta({
    description:
      "Residency zones whose private data the region's seats may hold, such as EU. A zone's own payments wait while a third of its power does not sign, so it needs four equal regions to tolerate the loss of one. A running chain gets no further zones.",
  }),
  nodeSelector: nodeSelector().meta({
    description:
      "Labels of the nodes on which the region's pods run. If empty, the label `topology.kubernetes.io/region` must equal the region's name.",
  }),
  affinity: embedded("Affinity").optional().meta({ description: "Kubernetes Affinity of the region's pods." }),
  tolerations: tolerations().meta({ description: "Taints that the region's pods tolerate." }),
});

export type RegionRole = NonNullable<z.output<typeof region>["role"]>;

/** Returns the names of regions by role, for each role that exactly one region has. */
export function regionsByRole(
  all: readonly Pick<z.output<typeof region>, "name" | "role">[],
): ReadonlyMap<RegionRole, string> {
  const isUnique = (role: RegionRole) => all.filter((each) => each.role === role).length === 1;
  return new Map(all.flatMap(({ name, role }) => (role !== undefined && isUnique(role) ? [[role, name]] : [])));
}

/** Maximum number of entries in `spec.regions`. */
export const maxRegions = 32;

/** `spec.regions`. */
export const regions = listMap(region, ["name"], maxRegions).min(1);

/** `spec.placement`. */
export const placement = z
  .strictObject({
    surviveRegionLoss: z
      .boolean()
      .default(false)
      .meta({ description: "Refuse a layout in which the loss of any one region could stop the swarm." }),
    topologyKey: labelKey()
      .default("topology.kubernetes.io/zone")
      .meta({ description: "Node label by which the seats of a region are spread." }),
  })
  .prefault({});
