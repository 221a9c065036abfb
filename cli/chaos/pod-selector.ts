/** Finds the pods that an experiment selects, by the rules of Chaos Mesh's selectors and modes. */

import {
  arrayAt,
  isRecord,
  type JsonRecord,
  type StoredObject,
  textAt,
} from "../../operator/kube/object-types-and-accessors.ts";
import { matchesSelector } from "../cluster/label-selector.ts";

/** Selector fields that the devnet supports. */
const supportedFields = [
  "namespaces",
  "labelSelectors",
  "expressionSelectors",
  "annotationSelectors",
  "nodes",
  "nodeSelectors",
  "pods",
];

export interface ClusterSnapshot {
  /** The experiment's namespace, which selectors without a namespace refer to. */
  readonly namespace: string;
  readonly pods: readonly StoredObject[];
  readonly nodes: readonly StoredObject[];
}

/** The selectors of a fault: its pods and, for a link, those at the other end. */
export const selectorsOf = (spec: JsonRecord): readonly unknown[] => [
  spec["selector"],
  ...(isRecord(spec["target"]) ? [spec["target"]["selector"]] : []),
];

/** Fields of `selector` that the devnet does not support. */
export const unknownFields = (selector: unknown): readonly string[] =>
  Object.keys(isRecord(selector) ? selector : {}).filter((field) => !supportedFields.includes(field));

/** All pods that match `selector`, by name. */
export function selectPods(selector: unknown, { namespace, pods, nodes }: ClusterSnapshot): readonly StoredObject[] {
  const terms = isRecord(selector) ? selector : {};
  const namespaces = arrayAt(terms, "namespaces");
  const named = isRecord(terms["pods"]) ? terms["pods"] : undefined;
  const onNodes = nodesOf(terms, nodes);
  return pods
    .filter(({ metadata, spec }) => {
      const { labels = {}, annotations = {}, name } = metadata;
      const where = metadata.namespace ?? "";
      if (metadata.deletionTimestamp !== undefined) return false;
      if (named) return arrayAt(named, where).includes(name);
      return (
        (namespaces.length === 0 ? [namespace] : namespaces).includes(where) &&
        matchesSelector(
          { matchLabels: terms["labelSelectors"], matchExpressions: terms["expressionSelectors"] },
          labels,
        ) &&
        matchesSelector({ matchLabels: terms["annotationSelectors"] }, annotations) &&
        (onNodes?.has(textAt(spec, "nodeName")) ?? true)
      );
    })
    .toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
}

/** Names of the selected nodes; undefined when any node matches. */
function nodesOf(terms: JsonRecord, nodes: readonly StoredObject[]): ReadonlySet<string> | undefined {
  const names = arrayAt(terms, "nodes");
  const labels = terms["nodeSelectors"];
  if (names.length === 0 && !isRecord(labels)) return undefined;
  const fitting = nodes.filter(
    ({ metadata }) => isRecord(labels) && matchesSelector({ matchLabels: labels }, metadata.labels ?? {}),
  );
  return new Set([...names.map(String), ...fitting.map(({ metadata }) => metadata.name)]);
}

/** Chooses as many as `mode` and `value` say. `random` returns numbers from 0 to 1, 1 excluded. */
export function chooseByMode<T>(all: readonly T[], mode: string, value: unknown, random: () => number): readonly T[] {
  const number = Number(value ?? 0);
  const part = (percent: number) => Math.floor((all.length * percent) / 100);
  switch (mode) {
    case "one":
      return sample(all, 1, random);
    case "fixed":
      return sample(all, number, random);
    case "fixed-percent":
      return sample(all, part(number), random);
    case "random-max-percent":
      return sample(all, part(Math.floor(random() * (number + 1))), random);
    default:
      return all;
  }
}

function sample<T>(all: readonly T[], count: number, random: () => number): readonly T[] {
  const rest = [...all];
  const sampled: T[] = [];
  while (sampled.length < count && rest.length > 0) sampled.push(...rest.splice(Math.floor(random() * rest.length), 1));
  return sampled;
}
