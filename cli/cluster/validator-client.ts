import type { ConnectionOptions } from "node:tls";
import { type ClientTls, type Connection, connectValidator } from "../../client/connect.ts";
import { equalTrust, type Trust } from "../../client/trust.ts";
import type { Holder } from "../../operator/objects/names.ts";
import type { Failed } from "./api-error-messages.ts";
import { findValidators, type OpenAccess, type ValidatorOptions } from "./find-swarm-endpoints.ts";
import { type PodEndpoint, readPemFiles } from "./pod-dialer.ts";

/** Address of a validator's services. */
export interface RpcEndpoint {
  readonly url: string;
  /** Options for connections that need more than plain HTTP/2 to that address. */
  readonly nodeOptions?: ClientTls;
  /** Each connection is a request to an API server, so it takes longer and should be opened less often. */
  readonly isForwarded?: boolean;
}

export function rpcEndpointOf({ url, tls }: PodEndpoint): RpcEndpoint {
  if (!tls) return { url };
  const createConnection = (_: URL, options: object) =>
    tls.connect({ ...(options as ConnectionOptions), ALPNProtocols: ["h2"] });
  return { url, nodeOptions: { ...tls.pems, createConnection }, isForwarded: true };
}

/** The handshake must end within two of these intervals, and through an API server it includes a login. */
const forwardedPingMs = 10_000;

/** Connects with the first call. */
export const connectEndpoint = ({ url, nodeOptions = {}, isForwarded }: RpcEndpoint): Connection =>
  connectValidator(url, { tls: () => nodeOptions, ...(isForwarded && { pingEveryMs: forwardedPingMs }) });

/** Finds the validators to ask. Connections open with the first call. */
export async function connectValidators(
  open: OpenAccess,
  options: ValidatorOptions & { readonly archive?: string },
  holder: Holder = "reader",
): Promise<
  | {
      readonly kind: "found";
      readonly validators: readonly Connection[];
      readonly archives: readonly Connection[];
    }
  | Failed
> {
  const given = readPemFiles(options);
  if (given.kind === "failed") return given;
  const named = (url: string) => connectEndpoint({ url, nodeOptions: given.pems });
  const archives = options.archive === undefined ? undefined : [named(options.archive)];
  if (options.validator !== undefined)
    return { kind: "found", validators: [...new Set(options.validator)].map(named), archives: archives ?? [] };
  const found = await findValidators(open, options, holder);
  if (found.kind === "failed") return found;
  const connect = (endpoint: PodEndpoint) => connectEndpoint(rpcEndpointOf(endpoint));
  return {
    kind: "found",
    validators: found.validators.map(connect),
    archives: archives ?? found.archives.map(connect),
  };
}

/** A command knows validators by address, and assumes that at most a third of those that it was given lie. */
export const trustIn = (validators: readonly Connection[]): Trust => equalTrust(validators.map(({ url }) => url));
