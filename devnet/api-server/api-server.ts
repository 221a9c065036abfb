/**
 * The devnet's API server. It implements the part of the Kubernetes API that the operator, the CLI and kubectl need,
 * stores its objects in a directory, and acknowledges a write only once it is durable.
 */
import type { ApiClient } from "../../operator/kube/api-client.ts";
import type { Clock } from "../../operator/kube/clock.ts";
import { type Credentials, createCredentials, kubeconfigText, writeKubeconfig } from "./credentials.ts";
import { createCollector } from "./garbage-collector.ts";
import { type HttpServer, startHttpServer } from "./http-server.ts";
import { createInProcessClient } from "./in-process-client.ts";
import { decideDelete, decidePatch } from "./mutations.ts";
import type { KubeletHooks } from "./pod-subresources.ts";
import { createHandler } from "./request-handler.ts";
import { type Resource, resourceOf } from "./resources.ts";
import { servedKinds } from "./served-kinds.ts";
import { type Entry, openStore } from "./store.ts";

export interface ApiServerOptions {
  /** Directory of the objects, created if needed; absent: they are kept in memory only. One process at a time. */
  readonly directory?: string;
  readonly clock: Clock;
  /** The existing namespaces; no others can be created. */
  readonly namespaces?: readonly string[];
  /** Called once when storage fails; from then on every request is rejected. */
  readonly onFailure?: (message: string) => void;
  /** Size above which the journal is compacted. */
  readonly compactBytes?: number | undefined;
  readonly maxWatches?: number;
}

export type OpenedApiServer =
  | { readonly kind: "open"; readonly server: ApiServer }
  /** `message` names the file and, if it is corrupt, the position. */
  | { readonly kind: "failed"; readonly message: string };

export type ListenResult =
  | { readonly kind: "listening"; readonly port: number; readonly kubeconfig: string }
  | { readonly kind: "failed"; readonly message: string };

export interface ApiServer {
  /** Returns an in-process client. `userAgent` names the field manager of writes that name none. */
  readonly client: (userAgent: string) => ApiClient;
  /** Serves HTTPS on 127.0.0.1; port 0 takes any. Writes a kubeconfig too if a file is named. Call it once only. */
  readonly listen: (options: { readonly port: number; readonly kubeconfig?: string }) => Promise<ListenResult>;
  /** Sets the kubelet's part of the API; the kubelet replaces it when it starts and empties it when it ends. */
  readonly setHooks: (hooks: KubeletHooks) => void;
  readonly stats: () => ApiServerStats;
  /** Drops the change history, so that watches from older versions must relist. */
  readonly compact: () => void;
  /** Resolves when the garbage collector has no work left. */
  readonly waitForGarbageCollection: () => Promise<void>;
  /** Ends streams, stores what was written and closes the sockets. */
  readonly close: () => Promise<void>;
}

export interface ApiServerStats {
  readonly objects: number;
  /** Size of the objects' JSON. */
  readonly bytes: number;
  readonly historyBytes: number;
  /** Bytes of unacknowledged writes truncated from the journal when it was opened. */
  readonly tornBytes: number;
}

const sweepIntervalMs = 60_000;
/** A change is dropped after so many sweeps: five minutes, as by kube-apiserver's `--etcd-compaction-interval`. */
const historySweeps = 5;
/** Maximum number of changes, and bytes of their JSON, kept for watches and pagination. */
const historyLimits = { historyChanges: 10_000, historyBytes: 32 << 20 };
const requestLimits = { bookmarkMs: 30_000, maxObjectBytes: 1_536 << 10, maxBytes: 512 << 20 };

export async function createApiServer(options: ApiServerOptions): Promise<OpenedApiServer> {
  const {
    clock,
    directory,
    compactBytes,
    maxWatches = 1_024,
    namespaces = ["default"],
    onFailure = () => {},
  } = options;
  const all = servedKinds.map(resourceOf);
  const resources = new Map<string, Resource>(all.map((resource) => [resource.id, resource]));
  const opened = await openStore({ ...historyLimits, directory, resources: all, compactBytes, onFailure });
  if (opened.kind === "failed") return opened;
  const { store, tornBytes } = opened;
  let hooks: KubeletHooks = {};
  const closing = new AbortController();
  const handler = createHandler({
    store,
    resources,
    namespaces,
    clock,
    hooks: {
      log: (...args) => hooks.log?.(...args) ?? Promise.resolve({ kind: "refused", message: "there is no kubelet" }),
      evict: (...args) =>
        hooks.evict?.(...args) ?? Promise.resolve({ kind: "unavailable", message: "there is no kubelet" }),
    },
    maxWatches,
    ...requestLimits,
  });

  const collectorContext = () => ({
    manager: "garbage-collector",
    subresource: "",
    strict: false,
    nowMs: clock.wall(),
  });
  const drop = (entry: Entry) => {
    const deletion = { preconditions: { uid: entry.uid }, propagation: "Background", grace: undefined } as const;
    handler.commit(decideDelete(entry, entry, { ...deletion, nowMs: clock.wall() }));
  };
  const everything = all.flatMap((resource) => store.list(resource, undefined));
  const collector = createCollector(store, everything, {
    remove: drop,
    patch: (entry, body) => handler.commit(decidePatch(entry, entry, body, "merge", collectorContext())),
  });

  let cancelSweep = clock.after(sweepIntervalMs, sweep);
  const sweptVersions: number[] = [];
  /** Drops old changes, and deletes objects that are older than their kind's lifetime. */
  function sweep(): void {
    if (sweptVersions.push(store.published()) > historySweeps) store.compact(sweptVersions.shift());
    for (const resource of resources.values()) {
      const { lifetimeMs } = resource;
      if (lifetimeMs === undefined) continue;
      const limit = clock.wall() - lifetimeMs;
      for (const entry of store.list(resource, undefined)) if (lastWrite(entry) < limit) drop(entry);
    }
    cancelSweep = clock.after(sweepIntervalMs, sweep);
  }

  let credentials: Credentials | undefined;
  let httpServer: HttpServer | undefined;

  return {
    kind: "open",
    server: {
      client: (userAgent) => createInProcessClient({ handler, clock, userAgent, closing: closing.signal }),
      async listen({ port, kubeconfig: file }) {
        if (credentials) return { kind: "failed", message: "the API server listens already" };
        credentials = await createCredentials(clock.wall());
        const listening = await startHttpServer({ handler, port, ...credentials });
        if (listening.kind === "failed") {
          credentials = undefined;
          return listening;
        }
        httpServer = listening.httpServer;
        const kubeconfig = kubeconfigText(httpServer.port, namespaces[0] ?? "default", credentials);
        if (file !== undefined) await writeKubeconfig(file, kubeconfig);
        return { kind: "listening", port: httpServer.port, kubeconfig };
      },
      setHooks(next) {
        hooks = next;
      },
      stats: () => ({ ...store.stats(), tornBytes }),
      compact: () => store.compact(),
      waitForGarbageCollection: () => collector.idle(),
      async close() {
        cancelSweep();
        collector.close();
        closing.abort();
        await httpServer?.close();
        await store.close();
      },
    },
  };
}

function lastWrite({ owners }: Entry): number {
  return Math.max(0, ...owners.map(({ time }) => Date.parse(time)));
}
