/** The operator's own use of a swarm's `spec.outgoing`. It mounts nothing of a swarm, so it reads the objects by name. */
import type { Route } from "../../lib/net/outgoing/settings.ts";
import { type Outgoing, type OutgoingReference, outgoingReferences } from "../api/spec/outgoing.ts";
import type { ApiClient } from "../kube/api-client.ts";
import { configMaps, secrets } from "../kube/kinds.ts";
import { pathOf, textAt } from "../kube/object-types-and-accessors.ts";

/** Rejects with words that name the object which cannot be read. */
export type RouteReader = (namespace: string, outgoing: Outgoing, signal: AbortSignal) => Promise<Route>;

const deadlineMs = 10_000;

export function createRouteReader(api: ApiClient): RouteReader {
  return async (namespace, outgoing, signal) => {
    async function read({ kind, name, keys, field }: OutgoingReference): Promise<readonly string[]> {
      const path = pathOf(kind === "Secret" ? secrets : configMaps, namespace, name);
      const answer = await api.request({ method: "GET", path, signal, deadlineMs });
      if (answer.kind === "failed") throw new Error(`${kind} ${name} of ${field}: ${answer.failure.message}`);
      const encoding = kind === "Secret" ? "base64" : "utf8";
      return keys.map((key) =>
        Buffer.from(textAt(answer.body["data"], key), encoding)
          .toString()
          .replace(/\r?\n$/, ""),
      );
    }
    const contents = await Promise.all(outgoingReferences(outgoing).map(read));
    const { trustedAuthorities = [], proxy } = outgoing;
    const [username, password = ""] = contents[trustedAuthorities.length] ?? [];
    const credentials = username === undefined ? undefined : { username, password };
    return {
      authorities: contents.slice(0, trustedAuthorities.length).flat(),
      proxy: proxy && { url: proxy.url, noProxy: proxy.noProxy ?? [], credentials },
    };
  };
}
