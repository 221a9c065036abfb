/** Common fixture of the tests: a faulty server, clients and helpers for config maps. */

import type { JsonObject } from "../../../devnet/api-server/json.ts";
import type { ObjectPath } from "../../../testkit/api-server/backend.ts";
import { FaultyServer } from "../../../testkit/api-server/faulty-server.ts";
import { type ApiClient, createApiClient } from "../api-client.ts";
import { type Clock, systemClock } from "../clock.ts";
import type { KubeObject } from "../object-types-and-accessors.ts";

export { configMaps } from "../kinds.ts";

export interface Fixture {
  readonly server: FaultyServer;
  readonly api: ApiClient;
  readonly stop: AbortController;
  /** Creates another client of the same server. */
  readonly client: (agent: string, clock?: Clock) => ApiClient;
  readonly [Symbol.asyncDispose]: () => Promise<void>;
}

export async function createFixture(options: { readonly maxLineBytes?: number } = {}): Promise<Fixture> {
  const server = await FaultyServer.start();
  const stop = new AbortController();
  const clients: ApiClient[] = [];
  const client = (userAgent: string, clock: Clock = systemClock) => {
    const made = createApiClient({ config: server.config, clock, userAgent, ...options });
    clients.push(made);
    return made;
  };
  return {
    server,
    api: client("test"),
    stop,
    client,
    async [Symbol.asyncDispose]() {
      stop.abort();
      await server.close();
      for (const one of clients) one.close();
    },
  };
}

export const pathOfMap = (name: string, namespace = "swarm"): ObjectPath => ({
  resource: "/v1/configmaps",
  namespace,
  name,
});

/** Builds a config map as a client would write it. */
export function configMap(
  name: string,
  data: Readonly<Record<string, string>> = {},
  namespace = "swarm",
): KubeObject & JsonObject {
  return { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace }, data };
}

/** Creates or updates a config map as another client of the server. */
export function putConfigMap(
  { server }: Fixture,
  name: string,
  data: Readonly<Record<string, string>>,
  namespace = "swarm",
): void {
  const path = pathOfMap(name, namespace);
  const { status } = server.objects.create(path, configMap(name, data, namespace), "other-manager");
  if (status === 409) server.objects.merge(path, { data }, "other-manager");
}
