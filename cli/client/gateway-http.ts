/** Sends one request to a gateway, with a client certificate if the gateway requires one. */
import { request as httpRequest, type IncomingHttpHeaders, type IncomingMessage } from "node:http";
import { Agent, request as httpsRequest } from "node:https";
import type { ConnectionOptions, TLSSocket } from "node:tls";
import { deadline } from "../../lib/async/timeout-after-io.ts";
import { tryParseJson } from "../../lib/json.ts";
import { readBounded } from "../../operator/kube/response-reader.ts";

/** A gateway's URL, with an agent if certificates are needed, and a Host header if it is not the URL's. */
export type GatewayAddress = string | { readonly url: string; readonly agent: Agent; readonly host?: string };

/** `pems` without `ca` trusts this machine's authorities. `connect` replaces the connection to the URL's host. */
export function gatewayWithTls(
  url: string,
  pems: Pick<ConnectionOptions, "cert" | "key" | "ca">,
  connect?: (options: ConnectionOptions) => TLSSocket,
): GatewayAddress {
  const agent = new Agent({ keepAlive: true, ...pems });
  if (!connect) return { url, agent };
  agent.createConnection = (options) => connect(options as ConnectionOptions);
  // Such a connection arrives on the pod's loopback address, where a name would look like DNS rebinding.
  return { url, agent, host: "localhost" };
}

/** Names the caller. `person` counts only at a gateway that asks for no certificate, such as the devnet's. */
export const callerHeaders = (bic: string | undefined, person?: string): Record<string, string> => ({
  ...(bic && { "x-institution": bic }),
  ...(person && { "x-principal": person }),
});

export interface GatewayRequest {
  readonly method: "GET" | "POST";
  /** Encoded path with a leading slash. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  readonly timeoutMs: number;
}

export interface GatewayResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** Undefined when the body is no JSON. */
  readonly body: unknown;
}

const maxResponseBytes = 64 << 20;

/** Rejects with the system's error when there is no complete answer in time. */
export const requestGateway = (address: GatewayAddress, request: GatewayRequest): Promise<GatewayResponse> =>
  openGatewayResponse(address, request).then(readGatewayResponse);

/** Resolves once the headers have arrived. The timeout covers the body too. */
export async function openGatewayResponse(
  address: GatewayAddress,
  gatewayRequest: GatewayRequest,
): Promise<IncomingMessage> {
  const { method, path, headers, body, timeoutMs } = gatewayRequest;
  const { url: base, host } = typeof address === "string" ? { url: address, host: undefined } : address;
  const url = new URL(base.replace(/\/$/, "") + path);
  const secure = url.protocol === "https:";
  const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>();
  const call = (secure ? httpsRequest : httpRequest)(url, {
    method,
    headers: {
      accept: "application/json",
      ...(host && { host }),
      ...headers,
      ...(body ? { "content-length": body.length } : {}),
    },
    signal: deadline(timeoutMs),
    ...(secure && typeof address !== "string" ? { agent: address.agent } : {}),
  });
  call.on("response", resolve);
  call.on("error", reject);
  call.end(body);
  return promise;
}

export async function readGatewayResponse(response: IncomingMessage): Promise<GatewayResponse> {
  const read = await readBounded(response, maxResponseBytes);
  if (read.kind !== "whole") throw new Error(read.kind === "broken" ? read.message : "the answer is too large");
  return { status: response.statusCode ?? 0, headers: response.headers, body: tryParseJson(read.text) };
}
