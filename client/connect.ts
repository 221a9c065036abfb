/** The only file that creates clients of validators. An archiver serves a part of the same services. */
import type { SecureClientSessionOptions } from "node:http2";
import { type Client, createClient, type Transport } from "@connectrpc/connect";
import { trustServers } from "../lib/net/certificate-revocation.ts";
import { createSession, type Session, type SessionOptions } from "../lib/net/http2-session.ts";
import { pinToSite, type SiteTrust } from "../lib/net/site-tls.ts";
import { readTls, type TlsFiles, type TlsPems } from "../lib/service/tls-files.ts";
import { SecurityLogService } from "../protocol/proto/validator/v1/security_log_pb.js";
import { AdminService, SettlementService } from "../protocol/proto/validator/v1/validator_pb.js";
import { undecoded } from "./decoding.ts";
import { overInterchangeable } from "./interchangeable-servers.ts";
import { createValidatorTransport } from "./transport.ts";

const undecodedMethods = {
  watchSettlements: { ...SettlementService.method.watchSettlements, output: undecoded },
  getDirectory: { ...SettlementService.method.getDirectory, output: undecoded },
};
const undecodedService = { ...SettlementService, method: undecodedMethods, methods: Object.values(undecodedMethods) };

export type SettlementClient = Client<typeof SettlementService> & {
  /** Calls whose true answers can be huge. They return bytes, to be decoded once a quorum has sent the same. */
  readonly undecoded: Client<typeof undecodedService>;
};
export type AdminClient = Client<typeof AdminService>;

/** Calls reject with `ConnectError`, or with the error of unusable TLS options. */
export interface Clients {
  readonly settlement: SettlementClient;
  readonly admin: AdminClient;
  /** Only an archiver serves it. */
  readonly securityLog: Client<typeof SecurityLogService>;
}

export interface Connection extends Clients, Pick<Session, "isSilent" | "roundTripMs">, Disposable {
  readonly url: string;
  /** Returns clients on the same connection with another `maxBytes`. */
  readonly limitedTo: (maxBytes: number) => Clients;
  /** Ends the connection and its calls. A later call connects again. */
  readonly close: Session["end"];
}

/** A validator whose certificate is on a revocation list in `ca` is refused. */
export type ClientTls = Partial<TlsPems> & Omit<SecureClientSessionOptions, keyof TlsPems | "crl">;

export interface ConnectOptions extends SessionOptions {
  /** Called for each new connection, so that renewed certificates are used. */
  readonly tls?: (() => ClientTls) | undefined;
  /** For another site's validator: the only authorities and subjects that are accepted. */
  readonly pinnedTo?: Partial<SiteTrust> | undefined;
  /** A larger answer fails with RESOURCE_EXHAUSTED. */
  readonly maxBytes?: number | undefined;
  /** The same for its size once decoded. */
  readonly maxHeapBytes?: number;
  readonly wrapTransport?: (transport: Transport) => Transport;
}

/** Above the largest proof. */
const defaultMaxBytes = 17 << 20;
/** Above the largest directory that fits into `defaultMaxBytes`. */
const defaultMaxHeapBytes = 256 << 20;

function openServer(url: string, options: ConnectOptions) {
  const { tls, pinnedTo, maxHeapBytes = defaultMaxHeapBytes } = options;
  const pinned = pinnedTo && pinToSite(pinnedTo);
  function sessionOptions(): SecureClientSessionOptions {
    const { ca, ...identity } = tls?.() ?? {};
    // The own revocation lists do not cover another site's authority.
    if (pinned) return { ...identity, ...pinned };
    return ca === undefined ? identity : { ...identity, ...trustServers(ca, identity.checkServerIdentity) };
  }
  const session = createSession(url, sessionOptions, options);
  const transportOf = (maxBytes: number) => createValidatorTransport(url, session, { maxBytes, maxHeapBytes });
  return { session, transportOf };
}

/** Connects at the first call, and again after a loss. `url` is `http://…` or `https://…`. */
export function connectValidator(url: string, options: ConnectOptions = {}): Connection {
  const { maxBytes = defaultMaxBytes, wrapTransport = (transport) => transport } = options;
  const { session, transportOf } = openServer(url, options);
  const limitedTo = (limit: number) => clientsOver(wrapTransport(transportOf(limit)));
  return {
    ...limitedTo(maxBytes),
    limitedTo,
    url,
    isSilent: session.isSilent,
    roundTripMs: session.roundTripMs,
    close: session.end,
    [Symbol.dispose]: session.end,
  };
}

/** Connects to servers that give the same answers, so that a call fails only if it fails at all of them. */
export function connectInterchangeable(
  urls: readonly string[],
  { wrapTransport = (transport) => transport, ...options }: ConnectOptions,
): Clients & Pick<Connection, "isSilent" | "close"> {
  const servers = urls.map((url) => openServer(url, options));
  const maxBytes = options.maxBytes ?? defaultMaxBytes;
  const targets = servers.map(({ session, transportOf }) => ({
    transport: transportOf(maxBytes),
    isSilent: session.isSilent,
  }));
  return {
    ...clientsOver(wrapTransport(targets.length === 1 ? targets[0]!.transport : overInterchangeable(targets))),
    isSilent: () => targets.every(({ isSilent }) => isSilent()),
    close(...reason) {
      for (const { session } of servers) session.end(...reason);
    },
  };
}

/** For tests, whose transport is in memory or speaks another protocol. `undecoded` does not work over those. */
export const clientsOver = (transport: Transport): Clients => ({
  settlement: { ...createClient(SettlementService, transport), undecoded: createClient(undecodedService, transport) },
  admin: createClient(AdminService, transport),
  securityLog: createClient(SecurityLogService, transport),
});

/** Returns a `tls` option that reads the files each time. Unusable files fail the call that connects. */
export const tlsFromFiles = (files: TlsFiles | undefined) => () => (files ? readTls(files) : {});
