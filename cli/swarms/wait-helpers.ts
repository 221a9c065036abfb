/** Waits until a swarm reaches the state that a command asked for. */
import { systemClock } from "../../operator/kube/clock.ts";
import { validatorSwarms } from "../../operator/kube/kinds.ts";
import { type Observation, startListWatch } from "../../operator/kube/list-watch.ts";
import type { StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import type { Output } from "../output/output.ts";

export type WaitResult<T> =
  | { readonly kind: "reached"; readonly value: T }
  /** The time limit has passed. `last` is the swarm as last seen. */
  | { readonly kind: "timeout"; readonly last: StoredObject | undefined };

/** Calls `check` with every state of the swarm, or undefined if there is none, until it returns a value. */
export async function waitForSwarm<T>(
  cluster: ClusterAccess,
  name: string,
  timeoutMs: number,
  output: Output,
  check: (swarm: StoredObject | undefined) => T | undefined,
): Promise<WaitResult<T>> {
  const stop = new AbortController();
  const { promise, resolve } = Promise.withResolvers<WaitResult<T>>();
  const id = `${cluster.namespace}/${name}`;
  const cancel = systemClock.after(timeoutMs, () => resolve({ kind: "timeout", last: watch.store.get(id) }));
  const evaluate = () => {
    const value = check(watch.store.get(id));
    if (value !== undefined) resolve({ kind: "reached", value });
  };
  const watch = startListWatch({
    api: cluster.api,
    selection: { kind: validatorSwarms, namespace: cluster.namespace, fieldSelector: `metadata.name=${name}` },
    clock: systemClock,
    random: Math.random,
    signal: stop.signal,
    onChange: (change) => {
      if (change.id === id) evaluate();
    },
    onObservation: createOutageReporter(cluster, output),
  });
  // A swarm that does not exist causes no change event, so check once after the first list.
  void watch.synced.then(evaluate);
  const followed = await promise;
  cancel();
  stop.abort();
  await watch.done;
  return followed;
}

/** Reports once that the server does not answer, and once that it is back. */
export function createOutageReporter({ name }: ClusterAccess, output: Output): (observation: Observation) => void {
  let isDown = false;
  return ({ kind, ...rest }) => {
    if (kind === "failed" && !isDown && "failure" in rest) {
      isDown = true;
      output.error(`The API server at ${name} does not answer: ${rest.failure.message}. Trying again.`);
    } else if (isDown && (kind === "listed" || kind === "watching")) {
      isDown = false;
      output.error("The API server answers again.");
    }
  };
}
