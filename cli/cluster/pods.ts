/** Selects a swarm's pods by their labels, and reads their readiness. */
import { arrayAt, type StoredObject, textAt } from "../../operator/kube/object-types-and-accessors.ts";

/** Label of every object of a swarm, with the swarm's name. */
export const instanceLabel = "app.kubernetes.io/instance";
export const componentLabel = "app.kubernetes.io/component";
export const seatLabel = "validatorswarm.io/seat";

/** The pods of the swarm, of one component or of all. */
export function podsOf(
  swarm: string,
  pods: readonly StoredObject[],
  component?: "validator" | "gateway" | "group-gateway" | "netting-writer" | "archiver",
): readonly StoredObject[] {
  return pods.filter(
    ({ metadata: { labels = {} } }) =>
      labels[instanceLabel] === swarm && (component === undefined || labels[componentLabel] === component),
  );
}

export const readinessOf = (pod: StoredObject) =>
  arrayAt(pod["status"], "conditions").find((each) => textAt(each, "type") === "Ready");

export const isReady = (pod: StoredObject): boolean => textAt(readinessOf(pod), "status") === "True";
