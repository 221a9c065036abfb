/** Types shared by the faults that the devnet supports. */

import type { Fault } from "../../cli/chaos/experiment/steps.ts";
import type { InjectedFault } from "../../cli/chaos/injector-interface.ts";
import type { ApiClient } from "../../operator/kube/api-client.ts";
import type { StoredObject } from "../../operator/kube/object-types-and-accessors.ts";

/** The devnet that runs the swarm. */
export interface Devnet {
  readonly api: ApiClient;
  readonly namespace: string;
  readonly swarm: string;
  /** `.swarm` */
  readonly directory: string;
}

/** The pods that a fault selects. */
export interface SelectedPods {
  readonly pods: readonly StoredObject[];
  /** Pods at the other end of a link. */
  readonly targets: readonly StoredObject[];
}

export type Inject = (fault: Fault, chosen: SelectedPods) => Promise<InjectedFault>;

/** Returns the parts of a fault that the devnet cannot inject, as messages to be prefixed with the fault's name. */
export type ValidateFault = (fault: Fault) => readonly string[];

export const namesOf = (pods: readonly StoredObject[]) => pods.map(({ metadata }) => metadata.name).join(", ");

/** Fields that every kind of fault supports. */
export const commonFields = ["mode", "value", "selector", "duration"];

/** Fields of `spec` that would have no effect. */
export const findUnsupportedFields = (spec: Fault["spec"], known: readonly string[], where = ""): readonly string[] =>
  Object.keys(spec)
    .filter((field) => !known.includes(field))
    .map((field) => `${where}${field} is not supported on the devnet`);
