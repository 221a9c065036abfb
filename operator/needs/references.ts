/** Finds the other objects that a pod, a workload or a claim refers to. */
import { configMaps, priorityClasses, secrets, serviceAccounts, storageClasses } from "../kube/kinds.ts";
import { arrayAt, type Kind, type KubeObject, textAt } from "../kube/object-types-and-accessors.ts";
import { podTemplateOf } from "./planned-objects.ts";

export interface Reference {
  readonly kind: Kind;
  /** "" for the cluster's default StorageClass. */
  readonly name: string;
  /** Keys of a Secret or ConfigMap without which the pod does not start. */
  readonly keys: readonly string[];
}

const at = (value: unknown, field: string): unknown => Object(value)[field];

export function referencesOf(object: KubeObject): readonly Reference[] {
  const pod = podTemplateOf(object)?.["spec"];
  const claims = object.kind === "PersistentVolumeClaim" ? [object] : arrayAt(object["spec"], "volumeClaimTemplates");
  const containers = [...arrayAt(pod, "initContainers"), ...arrayAt(pod, "containers")];
  const variables = containers.flatMap((container) => arrayAt(container, "env")).map((each) => at(each, "valueFrom"));
  return [
    ...arrayAt(pod, "volumes").flatMap(referencesOfVolume),
    ...variables.flatMap((from) => source(secrets, at(from, "secretKeyRef"))),
    ...variables.flatMap((from) => source(configMaps, at(from, "configMapKeyRef"))),
    ...arrayAt(pod, "imagePullSecrets").flatMap((each) => source(secrets, each)),
    ...named(serviceAccounts, textAt(pod, "serviceAccountName")),
    ...named(priorityClasses, textAt(pod, "priorityClassName")),
    ...claims.map((claim) => ({ kind: storageClasses, name: textAt(at(claim, "spec"), "storageClassName"), keys: [] })),
  ];
}

export function referencesOfVolume(volume: unknown): readonly Reference[] {
  return [volume, ...arrayAt(at(volume, "projected"), "sources")].flatMap((each) => [
    ...source(secrets, at(each, "secret")),
    ...source(configMaps, at(each, "configMap")),
  ]);
}

const named = (kind: Kind, name: string, keys: readonly string[] = []) => (name === "" ? [] : [{ kind, name, keys }]);

/** A pod starts without an optional source, but the spec names it for a reason. So it must exist, with any keys. */
function source(kind: Kind, given: unknown): readonly Reference[] {
  const keys = [given, ...arrayAt(given, "items")].flatMap((each) => textAt(each, "key") || []);
  return named(kind, textAt(given, "secretName") || textAt(given, "name"), at(given, "optional") ? [] : keys);
}
