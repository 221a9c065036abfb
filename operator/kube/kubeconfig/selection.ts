/** Chooses the cluster and the user of a kubeconfig, and applies kubectl's flags to them. */
import { resolve } from "node:path";
import { type JsonRecord, textAt } from "../object-types-and-accessors.ts";
import { type Entry, type Kubeconfig, KubeconfigError } from "./files.ts";

/** kubectl's flags. */
export interface Overrides {
  readonly context?: string;
  readonly cluster?: string;
  readonly user?: string;
  readonly server?: string;
  readonly tlsServerName?: string;
  readonly certificateAuthority?: string;
  readonly insecureSkipTlsVerify?: boolean;
  readonly token?: string;
  readonly clientCertificate?: string;
  readonly clientKey?: string;
  /** `--as`, `--as-uid` and `--as-group`. */
  readonly asUser?: string;
  readonly asUid?: string;
  readonly asGroup?: readonly string[];
}

export interface Selection {
  /** Names in the kubeconfig; "" where there is none. */
  readonly names: Readonly<Record<"context" | "cluster" | "user", string>>;
  /** The files that were merged. */
  readonly files: readonly string[];
  /** The context's namespace, or "". */
  readonly namespace: string;
  /** Fields as a kubeconfig has them. */
  readonly cluster: JsonRecord;
  readonly user: JsonRecord;
  /** The token of the pod's service account applies, unless `user` has one. */
  readonly isServiceAccount?: true;
}

/** Throws `KubeconfigError` if a flag names what the configuration lacks. `from` names it in messages. */
export function select(config: Kubeconfig, flags: Overrides, from: string): Omit<Selection, "files"> {
  function find(kind: "context" | "cluster" | "user", fallback: string): { name: string; fields: JsonRecord } {
    const entries: ReadonlyMap<string, Entry> = config[`${kind}s`];
    const name = flags[kind] || fallback;
    const entry = entries.get(name);
    // kubectl overlooks a context's missing user or cluster.
    if (!entry && (flags[kind] || (kind === "context" && name !== "")))
      throw new KubeconfigError(`${from} has no ${kind} ${name}. It has: ${[...entries.keys()].join(", ") || "none"}.`);
    return { name, fields: entry?.fields ?? {} };
  }
  const context = find("context", config.currentContext);
  const cluster = find("cluster", textAt(context.fields, "cluster"));
  const user = find("user", textAt(context.fields, "user"));
  return {
    names: { context: context.name, cluster: cluster.name, user: user.name },
    namespace: textAt(context.fields, "namespace"),
    cluster: overrideCluster(cluster.fields, flags),
    user: overrideUser(user.fields, flags),
  };
}

export function overrideCluster(fields: JsonRecord, flags: Overrides): JsonRecord {
  const { server, tlsServerName, certificateAuthority, insecureSkipTlsVerify } = flags;
  return {
    ...fields,
    ...(server && { server }),
    // The file's name belongs to the file's server.
    ...((server || tlsServerName) && { "tls-server-name": tlsServerName }),
    ...((certificateAuthority || insecureSkipTlsVerify) && {
      ...fileField("certificate-authority", certificateAuthority),
      "insecure-skip-tls-verify": insecureSkipTlsVerify,
    }),
  };
}

export function overrideUser(fields: JsonRecord, flags: Overrides): JsonRecord {
  const { token, clientCertificate, clientKey, asUser, asUid, asGroup } = flags;
  return {
    ...fields,
    ...(token && { token, tokenFile: undefined }),
    ...(clientCertificate && fileField("client-certificate", clientCertificate)),
    ...(clientKey && fileField("client-key", clientKey)),
    ...(asUser && { as: asUser }),
    ...(asUid && { "as-uid": asUid }),
    ...(asGroup && { "as-groups": asGroup }),
  };
}

const fileField = (name: string, file: string | undefined) => ({
  [name]: file && resolve(file),
  [`${name}-data`]: undefined,
});
