/**
 * Finds the API server for commands. The order is kubectl's, except that a running devnet takes precedence over the
 * user's own configuration.
 */
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { type ApiClient, createApiClient } from "../../operator/kube/api-client.ts";
import { systemClock } from "../../operator/kube/clock.ts";
import {
  type ApiServerConfig,
  configOf,
  selectFromFiles,
  selectServiceAccount,
} from "../../operator/kube/kube-config.ts";
import { KubeconfigError } from "../../operator/kube/kubeconfig/files.ts";
import type { Overrides, Selection } from "../../operator/kube/kubeconfig/selection.ts";
import { textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { swarmDirectory } from "../client/devnet-directory-layout.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";

/** The API server that the command line names. */
export interface AccessOptions extends Overrides {
  readonly kubeconfig?: string;
  /** Time limit of each request, ms; 0 for the default. */
  readonly requestTimeout?: number;
  readonly namespace?: string;
}

/** An API server, and the namespace that commands use. */
export interface ClusterAccess {
  readonly api: ApiClient;
  /** Address and credentials. */
  readonly config: ApiServerConfig;
  /** Name of the kubeconfig's context; "" without one. */
  readonly context: string;
  readonly namespace: string;
  /** Address and file, for messages. */
  readonly name: string;
  /** Whether this is a local devnet, whose ports can be reached directly. */
  readonly isDevnet: boolean;
}

/** What plain requests need. */
export type ApiAccess = Omit<ClusterAccess, "config" | "context">;

export type FoundAccess =
  | { readonly kind: "found"; readonly cluster: ClusterAccess }
  | { readonly kind: "none"; readonly code: ExitCode; readonly reason: string };

/** For messages that say where a command acts. */
export const describePlace = ({ namespace, context, config }: ClusterAccess): string =>
  `namespace ${namespace} of ${context === "" ? config.server : `context ${context} (${config.server})`}`;

/** `plugin` means that kubectl runs the program: a devnet is then used only if it is named. */
export function openAccess(options: AccessOptions, plugin: boolean): FoundAccess {
  try {
    return findAccess(options, plugin);
  } catch (error) {
    if (!(error instanceof KubeconfigError)) throw error;
    return { kind: "none", code: exitCodes.usage, reason: error.message };
  }
}

/** Whether the user means a cluster, so that a command must not fall back to this machine's devnet. */
export function isClusterSelected(plugin: boolean): boolean {
  if (!process.env["KUBECONFIG"]) return plugin;
  const found = openAccess({}, plugin);
  if (found.kind === "none") return true;
  found.cluster.api.close();
  return !found.cluster.isDevnet;
}

function findAccess(options: AccessOptions, plugin: boolean): FoundAccess {
  const { files, from, autoDiscovered } = locateKubeconfig(options, plugin);
  const named = selectFromFiles(files, options);
  const account = selectServiceAccount(process.env, options);
  const selection = named ?? account;
  if (!selection && files.length === 0)
    return { kind: "none", code: exitCodes.unreachable, reason: describeAbsence(from, plugin) };
  if (!selection) throw new KubeconfigError(`${from} names no current cluster. Choose one with --context NAME.`);
  if (autoDiscovered && !isLocalOnly(selection))
    throw new KubeconfigError(
      `${from} was not written by a swarm on this machine: it runs a program or names another server. To use it anyway, name it with --kubeconfig.`,
    );
  const config = configOf(selection);
  const api = createApiClient({ config, clock: systemClock, userAgent: "swarm", waitsForLogin: true });
  const source = named ? (named.clusterFile === "" ? "--server" : from) : "the pod's service account";
  return {
    kind: "found",
    cluster: {
      api: options.requestTimeout ? withDeadline(api, options.requestTimeout) : api,
      config,
      context: selection.names.context,
      namespace: options.namespace || selection.namespace || account?.namespace || "default",
      name: `${config.server} (${source})`,
      isDevnet: named !== undefined && isDevnetKubeconfig(named.clusterFile),
    },
  };
}

const withDeadline = (api: ApiClient, deadlineMs: number): ApiClient => ({
  request: (request) => api.request({ ...request, deadlineMs }),
  stream: (request) => api.stream({ ...request, deadlineMs }),
  close: api.close,
});

function describeAbsence(from: string, plugin: boolean): string {
  if (from !== "") return `${from} names no file that exists.`;
  return plugin
    ? "kubectl has no kubeconfig. Name one with --kubeconfig FILE."
    : "There is no swarm on this machine and no kubeconfig. Start one with npm start, or name a cluster with --kubeconfig FILE.";
}

/** An untrusted folder may contain such a file, so it must not run a program, send a file or name a remote host. */
function isLocalOnly({ cluster, user }: Selection): boolean {
  const host = URL.parse(textAt(cluster, "server"))?.hostname ?? "";
  const reachesOut = [user["exec"], user["auth-provider"], user["tokenFile"], cluster["proxy-url"]].some(Boolean);
  return ["127.0.0.1", "[::1]", "localhost"].includes(host) && !reachesOut;
}

interface Location {
  readonly files: readonly string[];
  /** For messages; "" if nothing names a file. */
  readonly from: string;
  /** The file was found in its default place, and not named by the user. */
  readonly autoDiscovered?: boolean;
}

function locateKubeconfig({ kubeconfig, context, cluster, server }: AccessOptions, plugin: boolean): Location {
  const file = (path: string): Location => ({ files: [path], from: path });
  if (kubeconfig) return file(kubeconfig);
  const listed = process.env["KUBECONFIG"] ?? "";
  if (listed !== "") return { files: listed.split(delimiter).filter(existsSync), from: `KUBECONFIG ${listed}` };
  // Whoever names a context, a cluster or a server does not mean the devnet.
  const mayBeDevnet = !plugin && !context && !cluster && !server;
  if (mayBeDevnet && existsSync(devnetKubeconfigPath()))
    return { ...file(devnetKubeconfigPath()), autoDiscovered: true };
  const users = join(homedir(), ".kube", "config");
  return existsSync(users) ? file(users) : { files: [], from: "" };
}

const devnetKubeconfigPath = () => resolve(swarmDirectory(), "kubeconfig");
/** A devnet stores its ports next to the kubeconfig, wherever it was started. */
const isDevnetKubeconfig = (path: string) =>
  path !== "" && (resolve(path) === devnetKubeconfigPath() || existsSync(resolve(path, "../ports.json")));
