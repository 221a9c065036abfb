/**
 * How a process reaches servers outside its swarm (docs/operations/outgoing.md). The operator derives it from
 * `spec.outgoing`. It is a variable of the environment, so that the process that uses KMS inherits it.
 */
import { readFileSync } from "node:fs";
import { unescape as unescaped } from "node:querystring";

/** Holds `OutgoingSettings` as JSON. */
export const outgoingVariable = "SWARM_OUTGOING";

/** Secrets stay in their files, so that no listing of the environment shows them. */
export interface OutgoingSettings {
  /** PEM files of authorities that are trusted in addition to the system's. */
  readonly authorityFiles?: readonly string[] | undefined;
  readonly proxy?:
    | {
        readonly url: string;
        readonly noProxy: readonly string[];
        readonly credentialFiles?: ProxyCredentials | undefined;
      }
    | undefined;
  /** File with the service account's token, which is exchanged for a role's credentials. */
  readonly tokenFile?: string | undefined;
  /** URL of the service that exchanges it. Default: AWS STS. */
  readonly tokenService?: string | undefined;
  readonly kms?: { readonly endpoint?: string | undefined; readonly roleArn?: string | undefined } | undefined;
}

export interface ProxyCredentials {
  readonly username: string;
  readonly password: string;
}

/** What one new connection needs. */
export interface Route {
  /** PEM texts, one for each entry of `trustedAuthorities`. */
  readonly authorities: readonly string[];
  readonly proxy?:
    | { readonly url: string; readonly noProxy: readonly string[]; readonly credentials?: ProxyCredentials | undefined }
    | undefined;
}

/** Throws if the variable is not JSON. Only the operator sets it: a pod template cannot. */
export const readOutgoingSettings = (env = process.env): OutgoingSettings => JSON.parse(env[outgoingVariable] ?? "{}");

/**
 * Reads the files as they are now, so that a rotation needs no restart. Throws if one cannot be read. `protocol`: that
 * of the server, `http:` or `https:`.
 */
export function readRoute(protocol = "https:", env = process.env): Route {
  // A proxy from the usual variables is on no allowlist, so it must see only ciphertext.
  if (env[outgoingVariable] === undefined)
    return { authorities: [], proxy: protocol === "https:" ? standardProxy(env) : undefined };
  const { authorityFiles = [], proxy } = readOutgoingSettings(env);
  const read = (file: string) => readFileSync(file, "utf8").replace(/\r?\n$/, "");
  const files = proxy?.credentialFiles;
  const credentials = files && { username: read(files.username), password: read(files.password) };
  return {
    authorities: authorityFiles.map(read),
    proxy: proxy && { url: proxy.url, noProxy: proxy.noProxy, credentials },
  };
}

/** Outside a pod, as in the command line, the usual variables name the proxy. */
function standardProxy(env: NodeJS.ProcessEnv): Route["proxy"] {
  const read = (name: string) => env[name.toUpperCase()] || env[name] || "";
  const text = read("https_proxy");
  if (text === "") return undefined;
  const url = URL.parse(text.includes("://") ? text : `http://${text}`);
  // The message leaves the text out, because it may hold a password.
  if (!url || !/^https?:$/.test(url.protocol)) throw new Error("HTTPS_PROXY must be an http or https URL");
  const credentials = { username: unescaped(url.username), password: unescaped(url.password) };
  return { url: url.origin, noProxy: read("no_proxy").split(","), ...(url.username !== "" && { credentials }) };
}
