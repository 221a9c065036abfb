/**
 * The one way in which HTTP clients leave the swarm: buckets, the token service, KMS, webhooks, screening services and
 * receivers of traces. Traffic between the swarm's own programs uses none of this, and so never meets the proxy.
 *
 * Node's `proxyEnv` would not do: it reads the password only once, knows no address ranges, and cannot trust a
 * private authority for the proxy itself (docs/decisions/outgoing.md).
 */
import http from "node:http";
import https from "node:https";
import { connect as connectTcp, isIP } from "node:net";
import type { Duplex } from "node:stream";
import { type ConnectionOptions, connect as connectTls, createSecureContext, type SecureContext } from "node:tls";
import { hostOf, isExemptFromProxy, type Target } from "../no-proxy.ts";
import { asConnecting } from "../tunneled-socket.ts";
import { type Route, readRoute } from "./settings.ts";
import { explainUnknownAuthority, trustedAuthorities } from "./trust.ts";

/** A client certificate in PEM. `ca` replaces all other authorities of the server. */
export interface ClientIdentity {
  readonly cert?: string;
  readonly key?: string;
  readonly ca?: string | string[] | undefined;
}

export interface OutgoingAgentOptions extends http.AgentOptions {
  /** Called for each new connection, as `route` is. If either throws, the request fails with that error. */
  readonly identity?: (() => ClientIdentity) | undefined;
  /** What to do about a server's unknown authority, if `identity` replaces those of the route. */
  readonly authorityAdvice?: string;
  /** Default: that of this process. */
  readonly route?: () => Route;
}

/** Longest wait for a proxy to open a tunnel, ms. */
const tunnelTimeoutMs = 10_000;
/** Names of the cluster's Services, which no proxy outside it can resolve. */
const clusterDomains = [".svc", ".cluster.local"];

const explained = new WeakSet<object>();

/** Returns the message of an error that an agent has put into words, which hold no secret; otherwise undefined. */
export const explanationOf = (error: unknown): string | undefined =>
  error instanceof Error && explained.has(error) ? error.message : undefined;

function explain(error: Error, message: string | undefined): Error {
  if (message !== undefined) explained.add(Object.assign(error, { message }));
  return error;
}

/** `protocol`: `http:` or `https:`. The agent keeps connections alive. */
export function createOutgoingAgent(protocol: string, options: OutgoingAgentOptions = {}): http.Agent {
  const { identity, authorityAdvice, route: currentRoute = () => readRoute(protocol), ...pooling } = options;
  const isSecure = protocol === "https:";
  const agent = new (isSecure ? https.Agent : http.Agent)({ keepAlive: true, ...pooling });
  const contextOf = createContextCache();

  /** Only a tunnel has to be waited for. A socket that is returned at once counts towards `maxSockets` at once. */
  function connect(request: ConnectionOptions): Duplex | Promise<Duplex> {
    const route = currentRoute();
    const target = { host: request.host ?? "localhost", port: Number(request.port) };
    const secureContext = isSecure ? contextOf(route, identity?.()) : undefined;
    const secure = (over: Pick<ConnectionOptions, "socket">) =>
      connectTls({ ...request, ...over, secureContext }).once("error", (error) =>
        explain(error, explainUnknownAuthority(error, target.host, route, authorityAdvice)),
      );
    const { proxy } = route;
    if (!proxy || goesDirect(target, proxy.noProxy))
      return isSecure ? secure({}) : connectTcp({ ...request, ...target });
    return openTunnel(target, proxy, route).then((socket) => (isSecure ? asConnecting(secure({ socket })) : socket));
  }

  agent.createConnection = (request, done) => {
    const fail = (error: unknown) => void done?.(error as Error, undefined as never);
    try {
      const socket = connect(request as ConnectionOptions);
      if (!(socket instanceof Promise)) return socket;
      return void socket.then((opened) => done?.(null, opened), fail);
    } catch (error) {
      return fail(error);
    }
  };
  return agent;
}

/** Parsing the system's authorities takes tens of milliseconds, so the context is kept while its inputs are. */
function createContextCache() {
  let last: { readonly inputs: string; readonly context: SecureContext } | undefined;
  return (route: Route, identity: ClientIdentity | undefined): SecureContext | undefined => {
    if (!identity && route.authorities.length === 0) return undefined;
    const inputs = JSON.stringify([route.authorities, identity]);
    if (last?.inputs !== inputs)
      last = { inputs, context: createSecureContext({ ...identity, ca: identity?.ca ?? trustedAuthorities(route) }) };
    return last.context;
  };
}

function goesDirect(target: Target, noProxy: readonly string[]): boolean {
  const host = target.host.replace(/\.$/, "");
  const isServiceOfNamespace = isIP(host) === 0 && !host.includes(".");
  return isServiceOfNamespace || isExemptFromProxy({ ...target, host }, [...clusterDomains, ...noProxy]);
}

const proxyContextOf = createContextCache();

/** Rejects with an explained error, whose `code` is PROXY_REFUSED or PROXY_UNREACHABLE. */
function openTunnel({ host, port }: Target, proxy: NonNullable<Route["proxy"]>, route: Route): Promise<Duplex> {
  const { promise, resolve, reject } = Promise.withResolvers<Duplex>();
  const url = new URL(proxy.url);
  const target = `${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
  const { credentials } = proxy;
  const basic = credentials && Buffer.from(`${credentials.username}:${credentials.password}`).toString("base64");
  const options = {
    method: "CONNECT",
    path: target,
    headers: { host: target, ...(basic && { "proxy-authorization": `Basic ${basic}` }) },
    agent: false,
  };
  // Node would take the name to verify from the header `host`, which is the target's.
  const servername = isIP(hostOf(url)) === 0 ? hostOf(url) : "";
  const request =
    url.protocol === "https:"
      ? https.request(url, { ...options, servername, ...{ secureContext: proxyContextOf(route, undefined) } })
      : http.request(url, options);
  function fail(code: string, message: string): void {
    reject(explain(Object.assign(new Error(), { code }), message));
    request.destroy();
  }
  const unreachable = (why: string) => fail("PROXY_UNREACHABLE", `the proxy ${url.host} cannot be reached: ${why}`);
  const timer = setTimeout(unreachable, tunnelTimeoutMs, `it has opened no tunnel to ${target} in time`);
  request.on("error", (error: NodeJS.ErrnoException) =>
    unreachable(explainUnknownAuthority(error, url.host, route) ?? error.code ?? error.message),
  );
  request.on("connect", ({ statusCode = 0 }, socket) => {
    // A failure before the tunnel's user listens must not end the process.
    socket.on("error", () => {});
    if (statusCode >= 200 && statusCode < 300) return resolve(socket);
    socket.destroy();
    fail("PROXY_REFUSED", `the proxy ${url.host} refuses ${target} (${statusCode}): ${adviceFor(statusCode)}`);
  });
  request.end();
  return promise.finally(() => clearTimeout(timer));
}

function adviceFor(status: number): string {
  if (status === 407) return "give it a valid username and password in spec.outgoing.proxy.credentialsSecret";
  if (status >= 500) return "it cannot reach that server; if pods can, list it in spec.outgoing.proxy.noProxy";
  return "allow CONNECT to it there, or list it in spec.outgoing.proxy.noProxy";
}
