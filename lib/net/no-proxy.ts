/** Which servers are reached without a proxy, by the rules of kubectl and other Go programs. */
import { BlockList, isIP } from "node:net";

/** A server. An IPv6 address has no brackets. */
export interface Target {
  readonly host: string;
  readonly port: number;
}

/** Returns a URL's host without the brackets of an IPv6 address. */
export const hostOf = (url: URL): string => url.hostname.replace(/^\[|\]$/g, "");

/** `noProxy`: the entries of NO_PROXY. This machine is always exempt. */
export const isExemptFromProxy = (target: Target, noProxy: readonly string[]): boolean =>
  isLoopback(target.host) || noProxy.some((entry) => exempts(entry.trim().toLowerCase(), target));

const isLoopback = (host: string) => host === "localhost" || isInRange(host, "127.0.0.0/8") || host === "::1";

/** An entry is `*`, a range, or an address or domain with an optional port. `.name` means subdomains. */
function exempts(entry: string, { host, port }: Target): boolean {
  if (entry === "*" || entry === host) return true;
  if (entry.includes("/")) return isInRange(host, entry);
  const [, name = "", onlyPort] = /^\*?\[?(.+?)\]?(?::(\d+))?$/.exec(entry) ?? [];
  if (name === "" || (onlyPort !== undefined && Number(onlyPort) !== port)) return false;
  return host === name || (isIP(host) === 0 && host.endsWith(name.startsWith(".") ? name : `.${name}`));
}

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
