/**
 * Where an API server is, and how to reach it as whom: from kubeconfig files, kubectl's flags and a pod's service
 * account, by kubectl's rules. The operator, the command line and the chaos runner all get it here.
 */
import { existsSync } from "node:fs";
import {
  type CredentialSource,
  createCredentialSource,
  impersonationHeaders,
  keepLastGood,
  sourceOf,
} from "./kubeconfig/credentials.ts";
import { isTrue, KubeconfigError, readKubeconfigs, readPem, readText } from "./kubeconfig/files.ts";
import { findProxy } from "./kubeconfig/proxy.ts";
import { type Overrides, overrideCluster, overrideUser, type Selection, select } from "./kubeconfig/selection.ts";
import { textAt } from "./object-types-and-accessors.ts";

export interface ApiServerConfig {
  /** URL without a final slash. It may have a path, which then precedes that of every request. */
  readonly server: string;
  /** Returns the authorities for the server's certificate, PEM; undefined for those of this machine. */
  readonly authority: () => string | undefined;
  /** The name that the certificate must have; "" for the URL's host. */
  readonly serverName: string;
  readonly skipsVerification: boolean;
  readonly proxy: URL | undefined;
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
  const tokenFile = `${accountFolder}/token`;
  if (!host || !port || !existsSync(tokenFile)) return undefined;
  const server = `https://${host.includes(":") ? `[${host}]` : host}:${port}`;
  const namespaceFile = `${accountFolder}/namespace`;
  return {
    names: { context: "", cluster: "", user: "" },
    files: [],
    namespace: env["POD_NAMESPACE"] || (existsSync(namespaceFile) ? readText(namespaceFile).trim() : ""),
    cluster: overrideCluster({ server, "certificate-authority": `${accountFolder}/ca.crt` }, flags),
    user: overrideUser({ tokenFile }, flags),
  };
}

/** Reads the files that the selection names, and runs no program yet. Throws `KubeconfigError`. */
export function configOf(selection: Selection, env: NodeJS.ProcessEnv = process.env): ApiServerConfig {
  const { cluster, user } = selection;
  const address = textAt(cluster, "server");
  const url = URL.parse(address.includes("://") ? address : `http://${address}`);
  if (url?.protocol !== "https:" && url?.protocol !== "http:")
    throw new KubeconfigError("The cluster's server is no URL with https:// or http://.");
  const plain = {
    ...plainConfig(url.origin + url.pathname.replace(/\/+$/, "")),
    proxy: findProxy(url, textAt(cluster, "proxy-url"), env),
    impersonation: impersonationHeaders(user),
  };
  // Credentials never travel unencrypted.
  if (url.protocol === "http:") return plain;
  const authority = keepLastGood(() => readPem(cluster, "certificate-authority"));
  const skipsVerification = isTrue(cluster["insecure-skip-tls-verify"]);
  if (skipsVerification && authority() !== undefined)
    throw new KubeconfigError("The cluster has both a certificate authority and insecure-skip-tls-verify.");
  const serverName = textAt(cluster, "tls-server-name");
  return { ...plain, authority, serverName, skipsVerification, credentials: createCredentialSource(selection) };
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
  authority: () => undefined,
  serverName: "",
  skipsVerification: false,
  proxy: undefined,
  credentials: sourceOf(() => ({})),
  impersonation: {},
});
