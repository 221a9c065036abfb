/** Finds the proxy for an API server as kubectl does. `@kubernetes/client-node` would overlook HTTPS_PROXY. */
import { hostOf, isExemptFromProxy } from "../../../lib/net/no-proxy.ts";
import { KubeconfigError } from "./files.ts";

const defaultPorts: Readonly<Record<string, number>> = {
  "http:": 80,
  "https:": 443,
  "socks5:": 1080,
  "socks5h:": 1080,
};
const portOf = (url: URL) => Number(url.port || defaultPorts[url.protocol]);

/** `named` is the cluster's `proxy-url`, or "". Throws `KubeconfigError`, without the URL: it may hold a password. */
export function findProxy(server: URL, named: string, env: NodeJS.ProcessEnv): URL | undefined {
  const read = (name: string) => env[name.toUpperCase()] || env[name] || "";
  const isExempt = isExemptFromProxy({ host: hostOf(server), port: portOf(server) }, read("no_proxy").split(","));
  const text = named || (isExempt ? "" : read(server.protocol === "https:" ? "https_proxy" : "http_proxy"));
  if (text === "") return undefined;
  const proxy = URL.parse(text.includes("://") ? text : `http://${text}`);
  if (proxy && proxy.protocol in defaultPorts) return proxy;
  throw new KubeconfigError("The proxy's URL is not valid: it must begin with http://, https:// or socks5://.");
}
