/** Common types of the kinds of faults that one machine supports. */
import type { ApiClient } from "../../../operator/kube/api-client.ts";
import type { StoredObject } from "../../../operator/kube/objects.ts";
import type { Injected } from "../injector.ts";
import type { Fault } from "../steps.ts";

/** The machine that runs the swarm. */
export interface Machine {
  readonly api: ApiClient;
  readonly namespace: string;
  readonly swarm: string;
  /** `.swarm` */
  readonly directory: string;
}

/** The pods that a fault selects. */
export interface Chosen {
  readonly pods: readonly StoredObject[];
  /** Pods at the other end of a link. */
  readonly targets: readonly StoredObject[];
}

export type Inject = (fault: Fault, chosen: Chosen) => Promise<Injected>;

/** Parts of a fault that one machine cannot inject, as ends of a sentence that begins with the fault's name. */
export type Refuse = (fault: Fault) => readonly string[];

export const namesOf = (pods: readonly StoredObject[]) => pods.map(({ metadata }) => metadata.name).join(", ");

/** Fields of `spec` that would have no effect. */
export const besides = (spec: Fault["spec"], known: readonly string[], where = ""): readonly string[] =>
  Object.keys(spec)
    .filter((field) => !known.includes(field))
    .map((field) => `${where}${field} has no meaning on one machine`);
