/**
 * Injects faults in a cluster with Chaos Mesh: creates an object for each, watches it until the fault is in force, and
 * deletes it afterwards.
 */

import type { ApiRequest } from "../../../operator/kube/api-client.ts";
import { systemClock } from "../../../operator/kube/clock.ts";
import { startListWatch } from "../../../operator/kube/list-watch.ts";
import {
  apiVersionOf,
  type Kind,
  pathOf,
  type StoredObject,
} from "../../../operator/kube/object-types-and-accessors.ts";
import type { Right } from "../../cluster/rights.ts";
import { type ClusterAccess, describePlace } from "../../cluster/select-api-server.ts";
import { listPodsAndNodes } from "../cluster-snapshot.ts";
import type { Experiment } from "../experiment/parser.ts";
import { type Fault, type FaultKind, faultsOf, parseSteps } from "../experiment/steps.ts";
import type { FaultInjector } from "../injector-interface.ts";
import { type ClusterSnapshot, selectorsOf, selectPods } from "../pod-selector.ts";
import {
  buildChaosResource,
  describeFailures,
  describeFault,
  injectionTimeoutMs,
  isInjected,
} from "./chaos-resource.ts";
import { checkKernelFeatures } from "./kernel-features.ts";

const plurals: Readonly<Record<FaultKind, string>> = {
  PodChaos: "podchaos",
  NetworkChaos: "networkchaos",
  IOChaos: "iochaos",
  TimeChaos: "timechaos",
  StressChaos: "stresschaos",
};
const kindOf = (kind: FaultKind): Kind => ({
  group: "chaos-mesh.org",
  version: "v1alpha1",
  namespaced: true,
  kind,
  plural: plurals[kind],
});
const deadlineMs = 10_000;
const { signal: neverAborted } = new AbortController();

/** Checked first: a user who may create a fault but not delete it must not begin. */
export function rightsToInject(experiments: readonly Experiment[]): readonly Right[] {
  const faults = experiments.map(parseSteps).flatMap((steps) => (typeof steps === "string" ? [] : faultsOf(steps)));
  const kinds = new Set(faults.map(({ kind }) => kind));
  return [...kinds].map((kind) => ({ verbs: ["create", "list", "watch", "delete"], kind: kindOf(kind) }));
}

export function createClusterInjector(mesh: ClusterAccess): FaultInjector {
  const { api, namespace } = mesh;
  const send = (request: Pick<ApiRequest, "method" | "path" | "body" | "query">) =>
    api.request({ ...request, signal: neverAborted, deadlineMs });

  const create = (fault: Fault, query: ApiRequest["query"] = {}) => {
    const kind = kindOf(fault.kind);
    const value = buildChaosResource(fault, apiVersionOf(kind), namespace);
    return send({ method: "POST", path: pathOf(kind, namespace), query, body: { type: "application/json", value } });
  };

  async function validateFault(fault: Fault, cluster: ClusterSnapshot): Promise<readonly string[]> {
    const chosen = selectorsOf(fault.spec).map((selector) => selectPods(selector, cluster));
    if (chosen.some((pods) => pods.length === 0)) return ["it selects no pod"];
    // A dry run includes Chaos Mesh's own webhooks, and stores nothing.
    const answer = await create(fault, { dryRun: "All" });
    if (answer.kind === "ok") return checkKernelFeatures(mesh, fault, chosen.flat());
    const { status, message } = answer.failure;
    return [status === 404 ? `the cluster has no ${fault.kind}: is Chaos Mesh installed?` : message];
  }

  return {
    name: describePlace(mesh),
    async validate(experiment) {
      const steps = parseSteps(experiment);
      if (typeof steps === "string") return [steps];
      const cluster = await listPodsAndNodes(mesh, experiment.spec);
      const why = faultsOf(steps).map(async (fault) =>
        (await validateFault(fault, cluster)).map((reason) => `${fault.kind} ${fault.name}: ${reason}`),
      );
      return (await Promise.all(why)).flat();
    },
    async inject(fault, signal) {
      const created = await create(fault);
      if (created.kind === "failed") throw new Error(created.failure.message);
      const until = (what: string, holds: (object: StoredObject | undefined) => boolean, stop: AbortSignal) =>
        waitForCondition(mesh, fault, what, holds, stop);
      const end = async () => {
        const deleted = await send({ method: "DELETE", path: pathOf(kindOf(fault.kind), namespace, fault.name) });
        if (deleted.kind === "failed" && deleted.failure.status !== 404) throw new Error(deleted.failure.message);
        await until("removed it", (object) => object === undefined, neverAborted);
      };
      try {
        const object = await until("injected it", isInjected, signal);
        return { description: describeFault(fault, object), end };
      } catch (error) {
        await end();
        throw error;
      }
    },
  };
}

/** Waits until the condition holds for a fault's object, which is undefined once it is deleted. */
async function waitForCondition(
  { api, namespace }: ClusterAccess,
  { kind, name }: Fault,
  what: string,
  holds: (object: StoredObject | undefined) => boolean,
  signal: AbortSignal,
): Promise<StoredObject | undefined> {
  const stopWatch = new AbortController();
  const { promise, resolve, reject } = Promise.withResolvers<StoredObject | undefined>();
  const now = () => watch.store.get(`${namespace}/${name}`);
  const checkCondition = () => {
    if (holds(now())) resolve(now());
  };
  const watch = startListWatch({
    api,
    clock: systemClock,
    random: Math.random,
    signal: stopWatch.signal,
    onChange: checkCondition,
    selection: { kind: kindOf(kind), namespace, fieldSelector: `metadata.name=${name}` },
  });
  void watch.synced.then(checkCondition);
  const fail = (why: string) => () =>
    reject(new Error(`Chaos Mesh has not ${what} ${why}: ${describeFailures(now())}`));
  const interrupted = fail("when it was interrupted");
  const deadlineTimer = setTimeout(fail(`in ${injectionTimeoutMs / 1_000} s`), injectionTimeoutMs);
  signal.addEventListener("abort", interrupted, { once: true });
  if (signal.aborted) interrupted();
  try {
    return await promise;
  } finally {
    signal.removeEventListener("abort", interrupted);
    clearTimeout(deadlineTimer);
    stopWatch.abort();
    await watch.done;
  }
}
