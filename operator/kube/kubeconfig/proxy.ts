/** Finds the proxy for an API server as kubectl does, and opens tunnels through it. */
import { once } from "node:events";
import { request as httpRequest } from "node:http";
import { request as httpsRequest } from "node:https";
import { BlockList, isIP, type Socket } from "node:net";
import type { ConnectionOptions } from "node:tls";
import { KubeconfigError } from "./files.ts";

const tunnelTimeoutMs = 30_000;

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

/** kubectl verifies a proxy that speaks TLS as it does the server. */
type Trust = Pick<ConnectionOptions, "ca" | "rejectUnauthorized">;

/** Connects to the server through the proxy, which resolves its name. Rejects with the reason. */
export async function openTunnel(proxy: URL, server: URL, trust: Trust): Promise<Socket> {
  try {
    return await (proxy.protocol.startsWith("socks")
      ? openSocksTunnel(proxy, server)
      : openHttpTunnel(proxy, server, trust));
  } catch (error) {
    const { message, code } = error as NodeJS.ErrnoException;
    throw new Error(`the proxy ${proxy.host} opens no tunnel: ${message || code}`);
  }
}

async function openSocksTunnel(proxy: URL, server: URL): Promise<Socket> {
  const { SocksClient } = await import("socks");
  const userId = decodeURIComponent(proxy.username);
  const password = decodeURIComponent(proxy.password);
  const { socket } = await SocksClient.createConnection({
    command: "connect",
    proxy: { type: 5, host: hostOf(proxy), port: portOf(proxy), ...(userId !== "" && { userId, password }) },
    destination: { host: hostOf(server), port: portOf(server) },
    timeout: tunnelTimeoutMs,
  });
  return socket;
}

async function openHttpTunnel(proxy: URL, server: URL, trust: Trust): Promise<Socket> {
  const target = `${server.hostname}:${portOf(server)}`;
  const login = Buffer.from(`${decodeURIComponent(proxy.username)}:${decodeURIComponent(proxy.password)}`);
  const call = (proxy.protocol === "https:" ? httpsRequest : httpRequest)({
    ...trust,
    method: "CONNECT",
    host: hostOf(proxy),
    port: portOf(proxy),
    // Node would take the name for TLS from the Host header.
    servername: isIP(hostOf(proxy)) ? "" : hostOf(proxy),
    path: target,
    headers: { host: target, ...(proxy.username && { "proxy-authorization": `Basic ${login.toString("base64")}` }) },
    agent: false,
  });
  const timer = setTimeout(() => call.destroy(new Error("it does not answer")), tunnelTimeoutMs);
  const [{ statusCode }, socket] = await once(call.end(), "connect").finally(() => clearTimeout(timer));
  if (statusCode === 200) return socket;
  socket.destroy();
  throw new Error(`status ${statusCode}`);
}
