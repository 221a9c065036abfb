/**
 * The devnet's cluster: an API server, a kubelet, links between members, and the production operator, all in this
 * process. Validators and gateways are separate processes.
 */

import { join, resolve } from "node:path";
import { lockFilePath } from "../cli/client/devnet-directory-layout.ts";
import { claimDirectory } from "../lib/fs/data-format-version.ts";
import type { ApiClient } from "../operator/kube/api-client.ts";
import { systemClock } from "../operator/kube/clock.ts";
import { createMetrics, type Metrics } from "../operator/kube/metrics.ts";
import { operatorName } from "../operator/objects/names.ts";
import { type Addresses, createAddresses } from "./addresses.ts";
import { type ApiServer, createApiServer } from "./api-server/api-server.ts";
import { kubeletLayout } from "./kubelet/directory-layout.ts";
import { type Kubelet, type KubeletOptions, startKubelet } from "./kubelet/kubelet.ts";
import { createLinks, type Links } from "./links/links.ts";
import { acquireLock } from "./lock-file.ts";
import { type DevnetOperatorOptions, startDevnetOperator } from "./operator.ts";
import { killOrphans } from "./pid-files.ts";
import { describePortConflicts, openPortAllocator, type PortAllocator } from "./port-allocator.ts";
import { deleteStalePortPods } from "./stale-port-pods.ts";

export interface EmbeddedClusterOptions extends Pick<KubeletOptions, "backoff" | "overrides"> {
  /** Directory of all files: `.swarm`. */
  readonly directory: string;
  /** First port; the others follow. */
  readonly portBase: number;
  /** Fixed ports, by use (`port-allocator.ts`). */
  readonly fixedPorts?: Readonly<Record<string, number>>;
  /** Members dial each other directly and bypass the links. */
  readonly direct?: boolean;
  /** Files of the pods' programs, by container name (`bundled-programs.ts`). */
  readonly programs: Readonly<Record<string, string>>;
  /** Variables that every pod's process gets. */
  readonly env?: Readonly<Record<string, string>>;
  /** Auditor of swarms that name none: a public HPKE key in base64. */
  readonly auditorKey?: string;
  /** Called with a message for each problem that no object's status shows. */
  readonly onProblem: (message: string) => void;
  readonly onAction?: DevnetOperatorOptions["onAction"];
  readonly reportClock?: DevnetOperatorOptions["reportClock"];
  /** False when the operator is a process of its own. */
  readonly operated?: boolean;
  readonly reporting?: DevnetOperatorOptions["reporting"];
  /** Everything uses mutual TLS. */
  readonly secured?: boolean;
  /** An API server with the CRDs, to use instead of the embedded one. No kubeconfig is written then. */
  readonly api?: ApiClient;
  /** With `api`: the namespace whose pods are run, if not `default`. */
  readonly namespace?: string;
}

export interface EmbeddedCluster {
  readonly directory: string;
  readonly namespace: string;
  /** Returns an in-process client; `userAgent` names the field manager of writes that name none. */
  readonly api: (userAgent: string) => ApiClient;
  /** Path of the kubeconfig with which other processes of this user reach the API server. */
  readonly kubeconfig: string;
  readonly ports: PortAllocator;
  readonly addresses: Addresses;
  readonly links: Links;
  /** Metrics of the operator. */
  readonly metrics: Metrics;
  /** Never resolves; rejects on a bug or an unrecoverable error. */
  readonly failed: Promise<never>;
  /** Stops every process and releases the directory. Objects persist for the next start. */
  readonly close: () => Promise<void>;
}

export type OpenClusterResult =
  | { readonly kind: "open"; readonly cluster: EmbeddedCluster }
  /** `reason` is an actionable message for the user. No process is left running. */
  | { readonly kind: "failed"; readonly reason: string };

/** The only namespace of the embedded API server. */
export const defaultNamespace = "default";
/** Name of the API server's port, which follows the fixed ones in the range from `portBase` on. */
const apiPortName = "api server";

/** Format of the directory. Raised when stored objects or volumes of the previous format would be misread. */
const directoryFormat = 1;

/** Returns why this release must not touch the directory, as a sentence; "" if it may. Creates a missing one. */
export const claimClusterDirectory = (directory: string) => claimDirectory(directory, directoryFormat, ["api"]);

/** Checks the directory's format and locks it. Returns an error message on failure. */
async function lockDirectory(directory: string) {
  const refusal = await claimClusterDirectory(directory);
  if (refusal !== "") return refusal;
  const lock = acquireLock(lockFilePath(directory));
  return lock.kind === "held"
    ? `Process ${lock.pid} runs the swarms of ${directory} already. Stop it, or set SWARM_DIR.`
    : lock;
}

export async function openEmbeddedCluster(options: EmbeddedClusterOptions): Promise<OpenClusterResult> {
  const { direct = false, onProblem, onAction, auditorKey, operated = true, env = {}, secured = false } = options;
  const { programs, namespace = defaultNamespace } = options;
  const directory = resolve(options.directory);
  const lock = await lockDirectory(directory);
  if (typeof lock === "string") return failed(lock);

  const fatal = Promise.withResolvers<never>();
  fatal.promise.catch(() => {});
  const clock = systemClock;
  const random = Math.random;
  const opened = await openApiServer(directory, options, (message) => fatal.reject(new Error(message)));
  if (opened.kind === "failed") {
    lock.release();
    return failed(opened.message);
  }
  const { server } = opened;
  const abandon = async (reason: string) => {
    await server.close();
    lock.release();
    return failed(reason);
  };
  const ports = await openPorts(directory, options, server.client("kubelet"));
  if (typeof ports === "string") return abandon(ports);
  const kubeconfig = join(directory, "kubeconfig");
  const listening = await server.listen({ port: ports.port(apiPortName), kubeconfig });
  if (listening.kind === "failed") return abandon(listening.message);

  const addresses = createAddresses(ports);
  const links = createLinks();
  let kubelet: Kubelet;
  try {
    const api = server.client("kubelet");
    const pods = { namespaces: [namespace], programs, env, backoff: options.backoff, overrides: options.overrides };
    kubelet = await startKubelet({ api, clock, random, directory, ...pods, addresses, links, onProblem });
  } catch (error) {
    return abandon(`Pods cannot be run in ${directory}: ${error instanceof Error ? error.message : error}.`);
  }
  server.setHooks(hooksOf(kubelet));
  kubelet.failed.catch(fatal.reject);

  const metrics = createMetrics();
  const operatorOptions = { namespace, addresses, direct, secured, metrics, auditorKey, onAction, kubeconfig };
  const operator = operated
    ? await startDevnetOperator({
        ...operatorOptions,
        reporting: options.reporting,
        reportClock: options.reportClock,
        api: server.client(operatorName),
      })
    : undefined;
  operator?.done.catch(fatal.reject);

  return {
    kind: "open",
    cluster: {
      directory,
      namespace,
      api: (userAgent) => server.client(userAgent),
      kubeconfig,
      ports,
      addresses,
      links,
      metrics,
      failed: fatal.promise,
      async close() {
        await operator?.close();
        await kubelet.close();
        await links.close();
        await server.close();
        lock.release();
      },
    },
  };
}

async function openApiServer(directory: string, { api }: EmbeddedClusterOptions, onFailure: (message: string) => void) {
  if (!api)
    return createApiServer({
      directory: join(directory, "api"),
      clock: systemClock,
      namespaces: [defaultNamespace],
      onFailure,
    });
  const server = {
    client: () => api,
    listen: async () => ({ kind: "external" }) as const,
    setHooks() {},
    async close() {},
  };
  return { kind: "external", server } as const;
}

const failed = (reason: string): OpenClusterResult => ({ kind: "failed", reason });

/** Kills orphans of an earlier start, then allocates ports. Returns an error message on failure. */
async function openPorts(
  directory: string,
  { portBase, fixedPorts = {}, namespace = defaultNamespace, onProblem }: EmbeddedClusterOptions,
  api: ApiClient,
): Promise<PortAllocator | string> {
  try {
    const ended = await killOrphans(kubeletLayout(directory).run);
    if (ended.length > 0) onProblem(`killed orphans of an earlier start: ${ended.join(", ")}`);
  } catch (error) {
    return `Orphans of an earlier start cannot be killed: ${error instanceof Error ? error.message : error}.`;
  }
  const ports = openPortAllocator({ file: join(directory, "ports.json"), base: portBase, fixed: fixedPorts });
  ports.port(apiPortName);
  const conflicts = describePortConflicts(await ports.findConflicts([...ports.uses().keys()]), portBase);
  if (conflicts !== "") return conflicts;
  await deleteStalePortPods(api, namespace, ports);
  return ports;
}

function hooksOf(kubelet: Kubelet): Parameters<ApiServer["setHooks"]>[0] {
  return {
    evict: kubelet.evict,
    async log(namespace, pod, { tailLines, follow, signal }) {
      const logOptions = { follow, signal, ...(tailLines === undefined ? {} : { tailLines }) };
      const pieces = kubelet.logs(namespace, pod, logOptions);
      return pieces
        ? { kind: "log", pieces }
        : { kind: "refused", message: `pod ${pod} has not run on this machine yet` };
    },
  };
}
