/** Follows a running swarm through an API server. */

import { readSeeds } from "../../devnet/fleet.ts";
import { openSwarmView, type ViewOptions } from "../../devnet/swarm-view.ts";
import { checkValidatorSwarm } from "../../operator/api/validator-swarm.ts";
import type { ApiClient } from "../../operator/kube/api-client.ts";
import { validatorSwarms } from "../../operator/kube/kinds.ts";
import { listPages } from "../../operator/kube/list-pages.ts";
import type { FaultInjector } from "./injector.ts";
import type { OpenedSubject } from "./subject.ts";

/** The fault injector, and the way to the swarm's validators. */
export type FoundPlace =
  | ({ readonly kind: "found"; readonly injector: FaultInjector } & Pick<ViewOptions, "dial">)
  | { readonly kind: "none"; readonly reason: string };

export interface FollowOptions extends Pick<ViewOptions, "directory"> {
  readonly api: ApiClient;
  readonly namespace: string;
  /** Name of the swarm; undefined for the only one of the namespace. */
  readonly swarm: string | undefined;
  /** Called with the swarm's name once it is known. */
  readonly placeOf: (swarm: string) => FoundPlace | Promise<FoundPlace>;
}

const firstLookMs = 15_000;

export async function followSubject(options: FollowOptions): Promise<OpenedSubject> {
  const { api, namespace, swarm: wanted, directory, placeOf } = options;
  const failed = (reason: string): OpenedSubject => ({ kind: "failed", reason });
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
  const place = await placeOf(name);
  if (place.kind === "none") return failed(place.reason);
  const { injector, dial } = place;
  const console = "http://127.0.0.1:0";
  const seen = openSwarmView({
    ...{ api, namespace, swarm: checked.swarm, directory, console },
    ...(dial ? { dial } : {}),
  });
  const answers = seen.view.state.until(() => seen.view.state.seats().some(({ reachable }) => reachable));
  const late = AbortSignal.timeout(firstLookMs);
  const gaveUp = new Promise<"late">((resolve) => late.addEventListener("abort", () => resolve("late")));
  if ((await Promise.race([answers, gaveUp])) === "late") {
    await seen.close();
    return failed(`No validator of ${name} answers.`);
  }
  return {
    kind: "open",
    subject: {
      ...{ api, namespace, swarm: name, view: seen.view, pods: seen.pods, injector },
      seeds: () => readSeeds(api, namespace, name),
      async close() {
        await seen.close();
        api.close();
        return "";
      },
    },
  };
}
