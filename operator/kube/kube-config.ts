/**
 * Where an API server is, and how to reach it as whom: from kubeconfig files, kubectl's flags and a pod's service
 * account, by kubectl's rules. The operator, the command line and the chaos runner all get it here.
 */
import { existsSync } from "node:fs";
import { type Connection, openConnection, openPlainConnection } from "./kubeconfig/connection.ts";
import {
  type CredentialSource,
  createCredentialSource,
  impersonationHeaders,
  noCredentialSource,
} from "./kubeconfig/credentials.ts";
import { isTrue, KubeconfigError, readKubeconfigs, readPem, readText } from "./kubeconfig/files.ts";
import { findProxy } from "./kubeconfig/proxy.ts";
import { type Overrides, overrideCluster, overrideUser, type Selection, select } from "./kubeconfig/selection.ts";
import { textAt } from "./object-types-and-accessors.ts";

export interface ApiServerConfig {
  /** URL without a final slash. It may have a path, which then precedes that of every request. */
  readonly server: string;
  /** Opens a pool of connections, with the credentials that `@kubernetes/client-node` reads. */
  readonly connect: () => Connection;
  /** The credentials that the library cannot get as kubectl does. They outrank its own. */
  readonly credentials: CredentialSource;
  /** Headers of every request. */
  readonly impersonation: Readonly<Record<string, string | string[]>>;
}

/** A selection, and the file that defines its cluster; "" if flags alone do. */
export type FileSelection = Selection & { readonly clusterFile: string };

/** Merges the files. Undefined if neither they nor the flags name a server. Throws `KubeconfigError`. */
export function selectFromFiles(files: readonly string[], flags: Overrides = {}): FileSelection | undefined {
  const config = readKubeconfigs(files);
  const selected = select(config, flags, files.join(", ") || "The kubeconfig");
  if (textAt(selected.cluster, "server") === "") return undefined;
  const clusterFile = flags.server ? "" : (config.clusters.get(selected.names.cluster)?.file ?? "");
  return { ...selected, files, clusterFile };
}

const accountFolder = "/var/run/secrets/kubernetes.io/serviceaccount";

/** The service account of the pod that this process runs in; undefined outside a pod, or without its token. */
export function selectServiceAccount(env: NodeJS.ProcessEnv, flags: Overrides = {}): Selection | undefined {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = env;
  if (!host || !port || !existsSync(`${accountFolder}/token`)) return undefined;
  const server = `https://${host.includes(":") ? `[${host}]` : host}:${port}`;
  const namespaceFile = `${accountFolder}/namespace`;
  return {
    names: { context: "", cluster: "", user: "" },
    files: [],
    namespace: env["POD_NAMESPACE"] || (existsSync(namespaceFile) ? readText(namespaceFile).trim() : ""),
    cluster: overrideCluster({ server, "certificate-authority": `${accountFolder}/ca.crt` }, flags),
    user: overrideUser({}, flags),
    isServiceAccount: true,
  };
}

/** Reads the files that the selection names, and runs no program yet. Throws `KubeconfigError`. */
export function configOf(selection: Selection, env: NodeJS.ProcessEnv = process.env): ApiServerConfig {
  const { cluster, user } = selection;
  const address = textAt(cluster, "server");
  const url = URL.parse(address.includes("://") ? address : `http://${address}`);
  if (url?.protocol !== "https:" && url?.protocol !== "http:")
    throw new KubeconfigError("The cluster's server is no URL with https:// or http://.");
  const server = url.origin + url.pathname.replace(/\/+$/, "");
  const proxy = findProxy(url, textAt(cluster, "proxy-url"), env);
  const connect = () => openConnection(url, selection, proxy);
  const impersonation = impersonationHeaders(user);
  // Credentials never travel unencrypted.
  if (url.protocol === "http:") return { ...plainConfig(server), ...(proxy && { connect }), impersonation };
  if (readPem(cluster, "certificate-authority") !== undefined && isTrue(cluster["insecure-skip-tls-verify"]))
    throw new KubeconfigError("The cluster has both a certificate authority and insecure-skip-tls-verify.");
  return { server, connect, credentials: createCredentialSource(selection), impersonation };
}

/** The current context of one file. Throws `KubeconfigError`. */
export function configOfFile(file: string): ApiServerConfig {
  const selection = selectFromFiles([file]);
  if (!selection) throw new KubeconfigError(`${file} names no current cluster.`);
  return configOf(selection);
}

/** A server that is reached directly and asks for no credentials. */
export const plainConfig = (server: string): ApiServerConfig => ({
  server,
  connect: openPlainConnection,
  credentials: noCredentialSource,
  impersonation: {},
});
