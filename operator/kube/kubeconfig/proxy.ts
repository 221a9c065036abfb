/** Finds the proxy for an API server as kubectl does. `@kubernetes/client-node` would overlook HTTPS_PROXY. */
import { BlockList, isIP } from "node:net";
import { KubeconfigError } from "./files.ts";

/** Without the brackets of an IPv6 address. */
export const hostOf = (url: URL): string => url.hostname.replace(/^\[|\]$/g, "");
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
  const isExempt = isLoopback(hostOf(server)) || read("no_proxy").split(",").some(isExemptionOf(server));
  const text = named || (isExempt ? "" : read(server.protocol === "https:" ? "https_proxy" : "http_proxy"));
  if (text === "") return undefined;
  const proxy = URL.parse(text.includes("://") ? text : `http://${text}`);
  if (proxy && proxy.protocol in defaultPorts) return proxy;
  throw new KubeconfigError("The proxy's URL is not valid: it must begin with http://, https:// or socks5://.");
}

const isLoopback = (host: string) => host === "localhost" || isInRange(host, "127.0.0.0/8") || host === "::1";

/** An entry of NO_PROXY is `*`, a range, or an address or domain with an optional port. `.name` means subdomains. */
const isExemptionOf = (server: URL) => (text: string) => {
  const entry = text.trim().toLowerCase();
  const host = hostOf(server);
  if (entry === "*" || entry === host) return true;
  if (entry.includes("/")) return isInRange(host, entry);
  const [, name = "", port] = /^\*?\[?(.+?)\]?(?::(\d+))?$/.exec(entry) ?? [];
  if (name === "" || (port !== undefined && Number(port) !== portOf(server))) return false;
  return host === name || (isIP(host) === 0 && host.endsWith(name.startsWith(".") ? name : `.${name}`));
};

function isInRange(host: string, range: string): boolean {
  const [network = "", bits = ""] = range.split("/");
  const version = isIP(network);
  if (version === 0 || isIP(host) !== version || !/^\d+$/.test(bits)) return false;
  if (Number(bits) > (version === 4 ? 32 : 128)) return false;
  const family = version === 4 ? "ipv4" : "ipv6";
  const list = new BlockList();
  list.addSubnet(network, Number(bits), family);
  return list.check(host, family);
}
