/** The labels that the kubelet reads. */
import type { StoredObject } from "../../operator/kube/object-types-and-accessors.ts";

export const label = {
  instance: "app.kubernetes.io/instance",
  component: "app.kubernetes.io/component",
  region: "topology.kubernetes.io/region",
  zone: "topology.kubernetes.io/zone",
  host: "kubernetes.io/hostname",
} as const;

export type Labels = Readonly<Record<string, string>>;

const namePattern = /^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/;

/** True for a DNS subdomain, which is safe in a path. API servers check names too, but we do not rely on that. */
export function isSafeName(name: string): boolean {
  return namePattern.test(name);
}

/** Returns the swarm that an object belongs to, or "". */
export function swarmOf({ metadata }: StoredObject): string {
  const swarm = metadata.labels?.[label.instance] ?? "";
  return isSafeName(swarm) ? swarm : "";
}

/** True when the labels include all wanted ones. */
export function hasLabels(labels: Labels, wanted: Labels): boolean {
  return Object.entries(wanted).every(([key, value]) => labels[key] === value);
}
