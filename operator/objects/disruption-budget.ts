/**
 * PodDisruptionBudgets of a swarm's validators. Each covers either the seats that the swarm cannot do without, or all
 * others.
 */

import {
  arrayAt,
  isRecord,
  type KubeObject,
  numberAt,
  type StoredObject,
  textAt,
} from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import type { Budget } from "../plan/observed-state-types.ts";
import { ownedMetadata } from "./metadata.ts";
import { seatLabel, swarmLabels } from "./names.ts";

export function budgetObject(swarm: StoredObject, { budget, version, held, minAvailable }: Budget): KubeObject {
  const { name } = swarm.metadata;
  const labels = swarmLabels(name, "validator");
  const operator = budget === name ? "NotIn" : "In";
  return buildManifest("PodDisruptionBudget", {
    metadata: {
      ...ownedMetadata(swarm, budget, labels),
      ...(version === "" ? {} : { resourceVersion: version }),
    },
    spec: {
      minAvailable,
      // Otherwise Kubernetes 1.34 refuses to evict an unready pod while none is ready, although none has to be.
      ...(minAvailable === 0 && { unhealthyPodEvictionPolicy: "AlwaysAllow" }),
      selector: {
        matchLabels: labels,
        ...(held.length > 0 ? { matchExpressions: [{ key: seatLabel, operator, values: held }] } : {}),
      },
    },
  });
}

export function readBudget({ metadata, spec }: StoredObject): Budget {
  const selector = isRecord(spec) ? spec["selector"] : undefined;
  const seats = arrayAt(selector, "matchExpressions").find((each) => textAt(each, "key") === seatLabel);
  return {
    budget: metadata.name,
    version: metadata.resourceVersion,
    held: arrayAt(seats, "values").map(String),
    minAvailable: numberAt(spec, "minAvailable") ?? 0,
  };
}
