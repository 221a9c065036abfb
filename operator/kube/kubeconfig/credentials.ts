/**
 * What `@kubernetes/client-node` cannot get from a kubeconfig's user as kubectl does: token files, plugins, OIDC and
 * impersonation. `findings/kubernetes-client-node-kubeconfig.sh` shows the differences.
 */
import { arrayAt, isRecord, type JsonRecord, textAt } from "../object-types-and-accessors.ts";
import type { Credentials, Issued } from "./credential-types.ts";
import { runExecPlugin } from "./exec-plugin.ts";
import { KubeconfigError, readPem, readText } from "./files.ts";
import { readIdToken } from "./oidc.ts";
import type { Selection } from "./selection.ts";

export interface CredentialSource {
  /** Rejects with the reason. It may run a program, which may wait for a person. */
  readonly get: () => Promise<Credentials>;
  /** Reports that the server answered 401 to what `get` returned, so that it is not used again. */
  readonly refused: (credentials: Credentials) => void;
  /** Ends a program that is still running. A later `get` starts it again. */
  readonly close: () => void;
}

/** For credentials that need no program. */
const sourceOf = (read: () => Credentials): CredentialSource => ({
  get: async () => read(),
  refused() {},
  close() {},
});

export const noCredentialSource = sourceOf(() => ({}));

/** Throws `KubeconfigError` if a file is missing or the user's entry is not valid. */
export function createCredentialSource(selection: Selection): CredentialSource {
  const { user } = selection;
  const hasCertificate = readPem(user, "client-certificate") !== undefined;
  if (hasCertificate && readPem(user, "client-key") === undefined)
    throw new KubeconfigError("The user has a client certificate without a key.");
  if (textAt(user, "tokenFile") !== "")
    return sourceOf(keepLastGood(() => ({ authorization: `Bearer ${readTokenFile(user)}` })));
  // As in kubectl, credentials that are already there replace the plugin.
  if (textAt(user, "token") !== "" || textAt(user, "username") !== "") return noCredentialSource;
  const { exec, "auth-provider": provider } = user;
  if (isRecord(exec) && !hasCertificate)
    return cacheUntilExpiry((signal) => runExecPlugin(exec, selection.cluster, signal));
  if (!isRecord(provider)) return noCredentialSource;
  const name = textAt(provider, "name");
  if (name !== "oidc") throw new KubeconfigError(`kubectl has no auth-provider ${name} any more. Use an exec plugin.`);
  return cacheUntilExpiry((signal) => readIdToken(selection, signal));
}

/** The file comes first, and `token` stands in while it cannot be read. */
function readTokenFile(user: JsonRecord): string {
  const inline = textAt(user, "token");
  const file = textAt(user, "tokenFile");
  try {
    const token = readText(file).trim();
    if (token === "") throw new KubeconfigError(`${file} holds no token.`);
    return token;
  } catch (error) {
    if (inline === "") throw error;
    return inline;
  }
}

/** Reads at once, which may throw, and again at each call. A file that is being replaced keeps its last content. */
function keepLastGood<T>(read: () => T): () => T {
  let last = read();
  return () => {
    try {
      last = read();
    } catch (error) {
      if (!(error instanceof KubeconfigError)) throw error;
    }
    return last;
  };
}

/** Concurrent requests share one run of `issue`, so that a person logs in once. */
function cacheUntilExpiry(issue: (signal: AbortSignal) => Promise<Issued>): CredentialSource {
  let cached: Issued | undefined;
  let running: { readonly result: Promise<Issued>; readonly stop: AbortController } | undefined;
  async function renew(signal: AbortSignal): Promise<Issued> {
    try {
      cached = await issue(signal);
      return cached;
    } finally {
      running = undefined;
    }
  }
  return {
    async get() {
      if (cached && Date.now() < cached.expiresAt) return cached;
      const stop = new AbortController();
      running ??= { stop, result: renew(stop.signal) };
      return running.result;
    },
    refused(credentials) {
      if (credentials === cached) cached = undefined;
    },
    close: () => running?.stop.abort(),
  };
}

/** The headers with which the user acts as another. Throws `KubeconfigError` for groups without a user. */
export function impersonationHeaders(user: JsonRecord): Readonly<Record<string, string | string[]>> {
  const extra = isRecord(user["as-user-extra"]) ? user["as-user-extra"] : {};
  const headers = Object.entries({
    "impersonate-user": [textAt(user, "as")],
    "impersonate-uid": [textAt(user, "as-uid")],
    "impersonate-group": arrayAt(user, "as-groups"),
    ...Object.fromEntries(
      Object.keys(extra).map((key) => [`impersonate-extra-${escapeKey(key)}`, arrayAt(extra, key)]),
    ),
  })
    .map(([name, values]) => [name, values.map(String).filter(Boolean).map(asHeaderBytes)] as const)
    .filter(([, values]) => values.length > 0);
  // Ignoring them would act with more rights than the user asked for.
  if (headers.length > 0 && textAt(user, "as") === "")
    throw new KubeconfigError("To act as a group or a UID, also name the user to act as.");
  return Object.fromEntries(headers);
}

const escapeKey = (key: string) => encodeURIComponent(key).replaceAll("(", "%28").replaceAll(")", "%29");
/** Node writes headers as Latin-1, and the API server reads UTF-8. */
const asHeaderBytes = (text: string) => Buffer.from(text).toString("latin1");
