/** The swarm of an experiment: its API, its validators, and keys to pay with. */
import type { ApiClient } from "../../operator/kube/api-client.ts";
import { pods, secrets } from "../../operator/kube/kinds.ts";
import type { StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import { institutionKeys } from "../../operator/objects/names.ts";
import { type Failed, failed } from "../cluster/api-error-messages.ts";
import { findSwarm } from "../cluster/find-swarm-endpoints.ts";
import type { Right } from "../cluster/rights.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { attachToSwarm } from "../live/attach.ts";
import type { LoadTarget } from "../live/load/payer.ts";
import { readInstitutionSeeds } from "../live/load/read-seeds.ts";
import type { LiveSwarm } from "../live/observer.ts";
import { exitCodes } from "../output/exit-codes.ts";
import type { FaultInjector } from "./injector-interface.ts";

export interface TargetSwarm extends LoadTarget {
  readonly api: ApiClient;
  readonly namespace: string;
  readonly swarm: string;
  readonly injector: FaultInjector;
  /** The pods that the swarm has now. */
  readonly pods: () => readonly StoredObject[];
  /** Closes the swarm. When `failed`, keeps logs for the analysis and resolves with their location. */
  readonly close: (failed: boolean) => Promise<string>;
}

/** After a failure no process is left running. */
export type OpenTargetResult = { readonly kind: "open"; readonly subject: TargetSwarm } | Failed;

const firstStatusTimeoutMs = 30_000;

/** Opens the swarm of that name, or the namespace's only one. `injectorRights` are those that the faults need. */
export async function openRunningSwarm(
  cluster: ClusterAccess,
  named: string | undefined,
  injectorFor: (swarm: string) => FaultInjector,
  injectorRights: readonly Right[] = [],
): Promise<OpenTargetResult> {
  const found = await findSwarm(cluster, named);
  if (found.kind === "failed") return found;
  const swarm = found.object.metadata.name;
  // An experiment pays for every bank, as gateways do.
  const attached = await attachToSwarm(cluster, found.object, "gateway", [
    { verbs: ["get"], kind: pods, subresource: "log" },
    { verbs: ["get"], kind: secrets, name: institutionKeys(swarm) },
    ...injectorRights,
  ]);
  if (attached.kind === "failed") return attached;
  const { observer } = attached;
  const { view } = observer;
  if (!(await awaitFirstStatus(view))) {
    const problems = view.state.seats().map(({ seat, problem }) => `\n  ${seat.name}: ${problem}`);
    await observer.close();
    return failed(exitCodes.unreachable, `No validator of ${swarm} answers.${problems.join("")}`);
  }
  const { api, namespace } = cluster;
  const subject: TargetSwarm = {
    api,
    namespace,
    swarm,
    view,
    injector: injectorFor(swarm),
    pods: () => observer.pods().flatMap((pod) => observer.pod(pod) ?? []),
    seeds: () => readInstitutionSeeds(api, namespace, swarm),
    close: () => observer.close().then(() => ""),
  };
  return { kind: "open", subject };
}

/** Resolves with whether any validator has answered in time. */
async function awaitFirstStatus({ state }: LiveSwarm): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const timer = setTimeout(resolve, firstStatusTimeoutMs, false);
  void state.waitUntil(() => state.seats().some(({ reachable }) => reachable)).then(() => resolve(true));
  return promise.finally(() => clearTimeout(timer));
}
