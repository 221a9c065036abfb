/**
 * Lets `@kubernetes/client-node` turn a cluster and a user into Node's request options. It reads certificates, tokens
 * and passwords, and connects directly or through a proxy. docs/decisions/operator.md lists what it leaves to us.
 */
import { Agent, type ClientRequest } from "node:http";
import type { RequestOptions } from "node:https";
import { isIP } from "node:net";
import type { Duplex } from "node:stream";
import { checkServerIdentity, createSecureContext, getCACertificates, type PeerCertificate } from "node:tls";
import type { KubeConfig, User } from "@kubernetes/client-node";
import { hostOf } from "../../../lib/net/no-proxy.ts";
import { asConnecting } from "../../../lib/net/tunneled-socket.ts";
import { loadFromLibrary } from "../client-library.ts";
import { type JsonRecord, textAt } from "../object-types-and-accessors.ts";
import { isTrue } from "./files.ts";
import type { Selection } from "./selection.ts";

/** A pool of connections to one API server. */
export interface Connection {
  /**
   * Returns the options of the next request. Files are read again, and keep their last content while they are gone. The
   * library reads a pod's own token only once a minute.
   */
  readonly options: () => Promise<RequestOptions>;
  readonly close: () => void;
}

/** For a server without TLS and proxy, which leaves the library nothing to do. */
export function openPlainConnection(): Connection {
  const agent = new Agent({ keepAlive: true });
  return { options: async () => ({ agent }), close: () => agent.destroy() };
}

/** The library's agent, with Node's undeclared members and the fields of its classes for HTTP and SOCKS proxies. */
interface LibraryAgent extends Agent {
  options: object;
  createSocket(
    request: ClientRequest,
    options: Pick<RequestOptions, "cert" | "key">,
    done: (error: NodeJS.ErrnoException | null, socket?: Duplex) => void,
  ): void;
  proxy: object;
  proxyRequestOptions?: RequestOptions;
}

const tunnelTimeoutMs = 30_000;

export function openConnection(server: URL, selection: Selection, proxy: URL | undefined): Connection {
  const isSecure = server.protocol === "https:";
  const rejectUnauthorized = !isTrue(selection.cluster["insecure-skip-tls-verify"]);
  const serverName = textAt(selection.cluster, "tls-server-name");
  let loading: Promise<KubeConfig> | undefined;
  let last: (RequestOptions & { agent: LibraryAgent }) | undefined;

  async function read() {
    loading ??= createKubeConfig(server, selection, proxy);
    const options: RequestOptions = {};
    await (await loading).applyToHTTPSOptions(options);
    if (isSecure && rejectUnauthorized) options.ca ??= machineAuthorities();
    const agent = options.agent as LibraryAgent;
    // The library's one agent keeps the first certificates that it saw, and they would outrank those of each request.
    // Without them Node keeps connections apart by certificate, so a renewed one gets a new connection.
    agent.options = {
      // Node would take the path of a request for that of a Unix socket.
      path: null,
      noDelay: true,
      rejectUnauthorized,
      checkServerIdentity: (_: string, certificate: PeerCertificate) =>
        checkServerIdentity(serverName || hostOf(server), certificate),
      // TLS allows no address as the name that a client asks for.
      ...(serverName !== "" && { servername: isIP(serverName) ? "" : serverName }),
    };
    Object.assign(agent, { keepAlive: true });
    if (proxy) adjustTunnels(agent, server, proxy, { ca: options.ca, rejectUnauthorized });
    return { ...options, agent };
  }

  return {
    async options() {
      try {
        last = await read();
      } catch (error) {
        if (!last) throw error;
      }
      return last;
    },
    close: () => last?.agent.destroy(),
  };
}

/** kubectl verifies a proxy that speaks TLS as it does the server, so `trust` is the server's. */
function adjustTunnels(agent: LibraryAgent, server: URL, proxy: URL, trust: RequestOptions): void {
  const host = hostOf(proxy);
  if (proxy.protocol.startsWith("socks")) {
    Object.assign(agent.proxy, { host });
    // For a WebSocket, the agent would otherwise guess from the call stack whether to encrypt.
    Object.assign(agent.options, { secureEndpoint: server.protocol === "https:" });
  } else {
    // The agent asks for `proxy.hostname` in TLS, which allows no address there.
    const { protocol, port, username, password } = proxy;
    agent.proxy = { protocol, port, username, password, hostname: isIP(host) ? "" : host };
    agent.proxyRequestOptions = { hostname: host, ...trust };
    // The tunnel's target needs the brackets of an IPv6 address.
    Object.assign(agent.options, { host: server.hostname, timeout: tunnelTimeoutMs });
  }

  const { createSocket }: LibraryAgent = Object.getPrototypeOf(agent);
  agent.createSocket = (request, options, done) => {
    // A key that does not fit its certificate must throw now, to the caller. The agent would notice it only once the
    // tunnel is open, in an event handler, and so end the process.
    createSecureContext({ cert: options.cert, key: options.key });
    createSocket.call(agent, request, options, (error, socket) => {
      // The agent's error would read like the API server's own, and that of SOCKS carries the password.
      if (error) done(new Error(`the proxy ${proxy.host} opens no tunnel: ${error.message || error.code}`));
      else done(null, socket && asConnecting(socket));
    });
  };
}

async function createKubeConfig(server: URL, selection: Selection, proxy: URL | undefined): Promise<KubeConfig> {
  const { KubeConfig } = await loadFromLibrary(() => import("@kubernetes/client-node/dist/config.js"));
  const config = new KubeConfig();
  // The library lets a SOCKS proxy resolve the server's name, as kubectl does, only with the scheme `socks5h`.
  const route = {
    name: "",
    server: server.href,
    ...(proxy && { proxyUrl: proxy.href.replace(/^socks5:/, "socks5h:") }),
  };
  if (server.protocol === "http:") {
    // Credentials never travel unencrypted.
    config.loadFromClusterAndUser({ ...route, skipTLSVerify: true }, { name: "" });
    return config;
  }
  if (selection.isServiceAccount) config.loadFromCluster();
  const [caFile, caData] = pemFields(selection.cluster, "certificate-authority");
  const user = { ...config.getCurrentUser(), ...userOf(selection.user) };
  config.loadFromClusterAndUser({ ...route, skipTLSVerify: false, caFile, caData }, user);
  return config;
}

/** Leaves out what `credentials.ts` handles: token files, plugins, OIDC and impersonation. */
function userOf(fields: JsonRecord): User {
  const [certFile, certData] = pemFields(fields, "client-certificate");
  const [keyFile, keyData] = certFile || certData ? pemFields(fields, "client-key") : ["", ""];
  const login = { username: textAt(fields, "username"), password: textAt(fields, "password") };
  return { name: "", token: textAt(fields, "token"), ...login, certFile, certData, keyFile, keyData };
}

/** Returns "" for what is absent. The data outranks the file. */
function pemFields(fields: JsonRecord, name: string): readonly [file: string, data: string] {
  const data = textAt(fields, `${name}-data`);
  return [data === "" ? textAt(fields, name) : "", data];
}

/** kubectl trusts the system's store, in which a company keeps its own authority. Node alone would not. */
const machineAuthorities = () => [...new Set([...getCACertificates("system"), ...getCACertificates("default")])];
