/**
 * Finds the API server for commands. The order is kubectl's, except that a running devnet takes precedence over the
 * user's own configuration.
 */
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { type ApiClient, createApiClient } from "../../operator/kube/api-client.ts";
import { systemClock } from "../../operator/kube/clock.ts";
import { KubeConfig } from "../../operator/kube/kube-config.ts";
import { swarmDirectory } from "../client/devnet-directory-layout.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";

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
  /** Whether this is a local devnet, whose ports can be reached directly. */
  readonly isDevnet: boolean;
}

/** What plain requests need. */
export type ApiAccess = Omit<ClusterAccess, "config">;

export type FoundAccess =
  | { readonly kind: "found"; readonly cluster: ClusterAccess }
  | { readonly kind: "none"; readonly code: ExitCode; readonly reason: string };

/** `plugin` means that kubectl runs the program: a devnet is then used only if it is named. */
export function openAccess(options: AccessOptions, plugin: boolean): FoundAccess {
  const none = (reason: string): FoundAccess => ({ kind: "none", code: exitCodes.usage, reason });
  const found = locateKubeconfig(options.kubeconfig, plugin);
  if (found === undefined)
    return {
      kind: "none",
      code: exitCodes.unreachable,
      reason: `There is no swarm on this machine and no kubeconfig. Start one with npm start, or name a cluster with --kubeconfig FILE.`,
    };
  const config = new KubeConfig();
  let devnets: readonly object[];
  try {
    devnets = found.load(config);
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
  if (found.autoDiscovered && !isLocalOnly(config))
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
      isDevnet: devnets.includes(cluster),
    },
  };
}

/** An untrusted folder may contain such a file, so it must neither run a program nor name a remote host. */
function isLocalOnly(config: KubeConfig): boolean {
  const user = config.getCurrentUser();
  const cluster = config.getCurrentCluster();
  const host = URL.parse(cluster?.server ?? "")?.hostname ?? "";
  const runs = user?.exec !== undefined || user?.authProvider !== undefined;
  return ["127.0.0.1", "[::1]", "localhost"].includes(host) && !runs && cluster?.proxyUrl === undefined;
}

interface Location {
  readonly from: string;
  /** The file was found in its default place, and not named by the user. */
  readonly autoDiscovered?: boolean;
  /** Returns the clusters that are devnets. Throws if the configuration cannot be read. */
  readonly load: (config: KubeConfig) => readonly object[];
}

function locateKubeconfig(explicitPath: string | undefined, plugin: boolean): Location | undefined {
  const file = (path: string): Location => ({ from: path, load: (config) => loadFiles(config, [path]) });
  if (explicitPath !== undefined) return file(explicitPath);
  const listed = process.env["KUBECONFIG"] ?? "";
  if (listed !== "")
    return { from: `KUBECONFIG ${listed}`, load: (config) => loadFiles(config, listed.split(delimiter)) };
  if (!plugin && existsSync(devnetKubeconfigPath())) return { ...file(devnetKubeconfigPath()), autoDiscovered: true };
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

const devnetKubeconfigPath = () => resolve(swarmDirectory(), "kubeconfig");
/** A devnet stores its ports next to the kubeconfig, wherever it was started. */
const isDevnetKubeconfig = (path: string) =>
  resolve(path) === devnetKubeconfigPath() || existsSync(resolve(path, "../ports.json"));

/** Merges files as kubectl does: the first that names something counts, and missing ones are skipped. */
function loadFiles(config: KubeConfig, files: readonly string[]): readonly object[] {
  const existing = files.filter((file) => existsSync(file));
  return (existing.length > 0 ? existing : files).flatMap((file) => {
    const next = new KubeConfig();
    next.loadFromFile(file);
    config.currentContext ||= next.currentContext;
    config.contexts.push(...next.contexts);
    config.clusters.push(...next.clusters);
    config.users.push(...next.users);
    return isDevnetKubeconfig(file) ? next.clusters : [];
  });
}
