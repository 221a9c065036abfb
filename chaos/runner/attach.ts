/** Attaches to a running swarm through an API server. */

import { readSeeds } from "../../devnet/development-keys.ts";
import { openSwarmView, type ViewOptions } from "../../devnet/live-swarm-state.ts";
import { checkValidatorSwarm } from "../../operator/api/validator-swarm.ts";
import type { ApiClient } from "../../operator/kube/api-client.ts";
import { validatorSwarms } from "../../operator/kube/kinds.ts";
import { listPages } from "../../operator/kube/list-pages.ts";
import type { FaultInjector } from "./injector-interface.ts";
import type { OpenTargetResult } from "./target-swarm.ts";

/** The fault injector, and how to dial the swarm's validators. */
export type EnvironmentResult =
  | ({ readonly kind: "found"; readonly injector: FaultInjector } & Pick<ViewOptions, "dial">)
  | { readonly kind: "none"; readonly reason: string };

export interface AttachOptions extends Pick<ViewOptions, "directory"> {
  readonly api: ApiClient;
  readonly namespace: string;
  /** Name of the swarm; undefined for the only one of the namespace. */
  readonly swarm: string | undefined;
  /** Called with the swarm's name once it is known. */
  readonly resolveEnvironment: (swarm: string) => EnvironmentResult | Promise<EnvironmentResult>;
}

const firstStatusTimeoutMs = 15_000;

export async function attachToSwarm(options: AttachOptions): Promise<OpenTargetResult> {
  const { api, namespace, swarm: wanted, directory, resolveEnvironment } = options;
  const failed = (reason: string): OpenTargetResult => ({ kind: "failed", reason });
  const selection = { kind: validatorSwarms, namespace };
  const { signal } = new AbortController();
  const listed = await listPages({ api, selection, pageSize: 500, deadlineMs: 10_000, signal });
  if (listed.kind === "failed") return failed(`The API server lists no swarms: ${listed.failure.message}`);
  const found = listed.objects.filter(({ metadata }) => wanted === undefined || metadata.name === wanted);
  const [object, ...others] = found;
  if (!object) return failed(`There is no swarm ${wanted ?? ""} in namespace ${namespace}.`);
  if (others.length > 0)
    return failed(`Choose one with --swarm: ${found.map(({ metadata }) => metadata.name).join(", ")}.`);
  const { status: _, ...document } = object;
  const checked = checkValidatorSwarm(document);
  if (checked.kind === "invalid") return failed(`This release does not read the swarm ${object.metadata.name}.`);

  const { name } = object.metadata;
  const environment = await resolveEnvironment(name);
  if (environment.kind === "none") return failed(environment.reason);
  const { injector, dial } = environment;
  const console = "http://127.0.0.1:0";
  const opened = openSwarmView({
    ...{ api, namespace, swarm: checked.swarm, directory, console },
    ...(dial ? { dial } : {}),
  });
  const anyReachable = opened.view.state.waitUntil(() => opened.view.state.seats().some(({ reachable }) => reachable));
  const timeout = AbortSignal.timeout(firstStatusTimeoutMs);
  const timedOut = new Promise<"late">((resolve) => timeout.addEventListener("abort", () => resolve("late")));
  if ((await Promise.race([anyReachable, timedOut])) === "late") {
    await opened.close();
    return failed(`No validator of ${name} answers.`);
  }
  return {
    kind: "open",
    subject: {
      ...{ api, namespace, swarm: name, view: opened.view, pods: opened.pods, injector },
      seeds: () => readSeeds(api, namespace, name),
      async close() {
        await opened.close();
        api.close();
        return "";
      },
    },
  };
}
