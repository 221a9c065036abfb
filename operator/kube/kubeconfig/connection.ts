/**
 * Lets `@kubernetes/client-node` turn a cluster and a user into Node's request options. It reads certificates, tokens
 * and passwords, and connects directly or through a proxy. docs/decisions/operator.md lists what it leaves to us.
 */
import { Agent } from "node:http";
import type { RequestOptions } from "node:https";
import { isIP } from "node:net";
import { checkServerIdentity, getCACertificates, type PeerCertificate } from "node:tls";
import type { KubeConfig, User } from "@kubernetes/client-node";
import { loadFromLibrary } from "../client-library.ts";
import { type JsonRecord, textAt } from "../object-types-and-accessors.ts";
import { isTrue } from "./files.ts";
import { hostOf } from "./proxy.ts";
import type { Selection } from "./selection.ts";

/** A pool of connections to one API server. */
export interface Connection {
  /** Returns the options of the next request. Files are read again, and keep their last content while they are gone. */
  readonly options: () => Promise<RequestOptions>;
  readonly close: () => void;
}

/** For a server without TLS and proxy, which leaves the library nothing to do. */
export function openPlainConnection(): Connection {
  const agent = new Agent({ keepAlive: true });
  return { options: async () => ({ agent }), close: () => agent.destroy() };
}

/** The library's agent, with the fields that its classes for HTTP and SOCKS proxies add. */
type LibraryAgent = Agent & { options: object; proxyRequestOptions?: RequestOptions; proxy?: { host: string } };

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
    if (proxy?.protocol.startsWith("socks")) agent.proxy!.host = hostOf(proxy);
    else if (proxy) {
      // kubectl verifies a proxy that speaks TLS as it does the server.
      agent.proxyRequestOptions = { hostname: hostOf(proxy), ca: options.ca, rejectUnauthorized };
      // The tunnel's target needs the brackets of an IPv6 address.
      Object.assign(agent.options, { host: server.hostname, timeout: tunnelTimeoutMs });
    }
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
