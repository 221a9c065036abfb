/**
 * Finds the API server for commands. The order is kubectl's, except that a running swarm of this machine comes before
 * the user's own configuration.
 */
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { type ApiClient, createApiClient } from "../../operator/kube/api-client.ts";
import { systemClock } from "../../operator/kube/clock.ts";
import { KubeConfig } from "../../operator/kube/kube-config.ts";
import { swarmDirectory } from "../client/volumes.ts";
import { type ExitCode, exitCodes } from "../output/exit.ts";

/** The API server that the command line names. */
export interface AccessOptions {
  readonly kubeconfig?: string;
  readonly context?: string;
  readonly namespace?: string;
}

/** An API server, and the namespace that commands use. */
export interface ClusterAccess {
  readonly api: ApiClient;
  /** Address and credentials. */
  readonly config: KubeConfig;
  readonly namespace: string;
  /** Address and file, for messages. */
  readonly name: string;
  /** Whether this is a swarm of this machine, whose ports can be reached directly. */
  readonly embedded: boolean;
}

export type FoundAccess =
  | { readonly kind: "found"; readonly cluster: ClusterAccess }
  | { readonly kind: "none"; readonly code: ExitCode; readonly reason: string };

/** `plugin` says that kubectl runs the program: then a swarm of this machine is used only if it is named. */
export function openAccess(options: AccessOptions, plugin: boolean): FoundAccess {
  const none = (reason: string): FoundAccess => ({ kind: "none", code: exitCodes.usage, reason });
  const found = locate(options.kubeconfig, plugin);
  if (found === undefined)
    return {
      kind: "none",
      code: exitCodes.unreachable,
      reason: `There is no swarm on this machine and no kubeconfig. Start one with npm start, or name a cluster with --kubeconfig FILE.`,
    };
  const config = new KubeConfig();
  let machines: readonly object[];
  try {
    machines = found.load(config);
  } catch (error) {
    return none(`${found.from} cannot be read: ${error instanceof Error ? error.message.split("\n")[0] : error}`);
  }
  if (options.context !== undefined) {
    if (!config.getContextObject(options.context)) {
      const names = config.getContexts().map(({ name }) => name);
      return none(`${found.from} has no context ${options.context}. It has: ${names.join(", ") || "none"}.`);
    }
    config.setCurrentContext(options.context);
  }
  const cluster = config.getCurrentCluster();
  if (!cluster) return none(`${found.from} names no current cluster. Choose one with --context NAME.`);
  if (found.lyingAround && !isOfThisMachine(config))
    return none(
      `${found.from} was not written by a swarm on this machine: it runs a program or names another server. To use it anyway, name it with --kubeconfig.`,
    );
  const namespace =
    options.namespace ?? (config.getContextObject(config.getCurrentContext())?.namespace || undefined) ?? "default";
  return {
    kind: "found",
    cluster: {
      api: createApiClient({ config, clock: systemClock, userAgent: "swarm" }),
      config,
      namespace,
      name: `${cluster.server} (${found.from})`,
      embedded: machines.includes(cluster),
    },
  };
}

/** A folder from somebody else may hold such a file too: so it may neither run a program nor name another machine. */
function isOfThisMachine(config: KubeConfig): boolean {
  const user = config.getCurrentUser();
  const cluster = config.getCurrentCluster();
  const host = URL.parse(cluster?.server ?? "")?.hostname ?? "";
  const runs = user?.exec !== undefined || user?.authProvider !== undefined;
  return ["127.0.0.1", "[::1]", "localhost"].includes(host) && !runs && cluster?.proxyUrl === undefined;
}

interface Location {
  readonly from: string;
  /** The file was found in its default place, and not named by the user. */
  readonly lyingAround?: boolean;
  /** Returns the clusters that are swarms of this machine. Throws when the configuration cannot be read. */
  readonly load: (config: KubeConfig) => readonly object[];
}

function locate(asked: string | undefined, plugin: boolean): Location | undefined {
  const file = (path: string): Location => ({ from: path, load: (config) => loadFiles(config, [path]) });
  if (asked !== undefined) return file(asked);
  const listed = process.env["KUBECONFIG"] ?? "";
  if (listed !== "")
    return { from: `KUBECONFIG ${listed}`, load: (config) => loadFiles(config, listed.split(delimiter)) };
  if (!plugin && existsSync(ours())) return { ...file(ours()), lyingAround: true };
  const users = join(homedir(), ".kube", "config");
  if (existsSync(users)) return file(users);
  // Inside a pod.
  if ((process.env["KUBERNETES_SERVICE_HOST"] ?? "") !== "")
    return {
      from: "the pod's service account",
      load(config) {
        config.loadFromCluster();
        return [];
      },
    };
  return undefined;
}

const ours = () => resolve(swarmDirectory(), "kubeconfig");
/** A swarm of this machine keeps its ports beside the file, in whichever folder it was started. */
const isEmbedded = (path: string) => resolve(path) === ours() || existsSync(resolve(path, "../ports.json"));

/** Merges files as kubectl does: the first that names something counts, and missing ones are skipped. */
function loadFiles(config: KubeConfig, files: readonly string[]): readonly object[] {
  const there = files.filter((file) => existsSync(file));
  return (there.length > 0 ? there : files).flatMap((file) => {
    const next = new KubeConfig();
    next.loadFromFile(file);
    config.currentContext ||= next.currentContext;
    config.contexts.push(...next.contexts);
    config.clusters.push(...next.clusters);
    config.users.push(...next.users);
    return isEmbedded(file) ? next.clusters : [];
  });
}
