/** Turns an `ApiServerConfig` into Node's request options, for requests, watches and WebSockets alike. */
import { Agent as HttpAgent } from "node:http";
import { Agent as HttpsAgent, type RequestOptions } from "node:https";
import { isIP } from "node:net";
import { type ConnectionOptions, checkServerIdentity, connect, getCACertificates } from "node:tls";
import type { ApiServerConfig } from "./kube-config.ts";
import { openTunnel } from "./kubeconfig/proxy.ts";

export interface PreparedRequest {
  readonly options: RequestOptions & { readonly headers: Readonly<Record<string, string | string[]>> };
  /** Call this with the status of the response, so that refused credentials are renewed. */
  readonly onStatus: (status: number | undefined) => void;
}

export interface HttpTransport {
  /** Rejects when there are no credentials. */
  readonly prepare: () => Promise<PreparedRequest>;
  /** Closes all connections. */
  readonly close: () => void;
}

export function createHttpTransport(config: ApiServerConfig, userAgent: string): HttpTransport {
  const agent = createAgent(config);
  const isVerified = config.server.startsWith("https:") && !config.skipsVerification;
  return {
    async prepare() {
      const credentials = await config.credentials.get();
      const { authorization, cert, key } = credentials;
      const headers = { ...config.impersonation, ...(authorization && { authorization }), "user-agent": userAgent };
      // The agent keeps connections apart by these, so a renewed certificate gets a new one.
      const ca = isVerified ? (config.authority() ?? machineAuthorities()) : undefined;
      return {
        options: { agent, headers, ca, cert, key },
        onStatus: (status) => void (status === 401 && config.credentials.refused(credentials)),
      };
    },
    close: () => agent.destroy(),
  };
}

/** kubectl trusts the system's store, in which a company keeps its own authority. Node alone would not. */
const machineAuthorities = () => [...new Set([...getCACertificates("system"), ...getCACertificates("default")])];

function createAgent({ server, serverName, skipsVerification, proxy }: ApiServerConfig): HttpAgent {
  const url = new URL(server);
  const isSecure = url.protocol === "https:";
  const naming: ConnectionOptions = {
    // TLS allows no address as the name that a client asks for.
    servername: isIP(serverName) ? "" : serverName,
    checkServerIdentity: (_, certificate) => checkServerIdentity(serverName, certificate),
  };
  const agent = isSecure
    ? new HttpsAgent({ keepAlive: true, rejectUnauthorized: !skipsVerification, ...(serverName !== "" && naming) })
    : new HttpAgent({ keepAlive: true });
  if (proxy)
    agent.createConnection = (options, done) => {
      openTunnel(proxy, url, { ca: (options as ConnectionOptions).ca, rejectUnauthorized: !skipsVerification })
        .then((socket) => (isSecure ? connect({ ...(options as ConnectionOptions), socket }) : socket))
        .then(
          (socket) => done?.(null, socket),
          (error: Error) => done?.(error, undefined as never),
        );
      return undefined;
    };
  return agent;
}
