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
import { identityLabel, seatLabel, swarmLabels } from "./names.ts";

export function budgetObject(swarm: StoredObject, wanted: Budget): KubeObject {
  const { budget, version, held, learners = [], minAvailable } = wanted;
  const { name } = swarm.metadata;
  const labels = swarmLabels(name, "validator");
  const operator = budget === name ? "NotIn" : "In";
  const matchExpressions = [
    { key: seatLabel, operator, values: held },
    { key: identityLabel, operator: "NotIn", values: learners },
  ].filter(({ values }) => values.length > 0);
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
        ...(matchExpressions.length > 0 && { matchExpressions }),
      },
    },
  });
}

export function readBudget({ metadata, spec }: StoredObject): Budget {
  const selector = isRecord(spec) ? spec["selector"] : undefined;
  const valuesOf = (label: string) =>
    arrayAt(selector, "matchExpressions")
      .filter((each) => textAt(each, "key") === label)
      .flatMap((each) => arrayAt(each, "values").map(String));
  return {
    budget: metadata.name,
    version: metadata.resourceVersion,
    held: valuesOf(seatLabel),
    learners: valuesOf(identityLabel),
    minAvailable: numberAt(spec, "minAvailable") ?? 0,
  };
}
