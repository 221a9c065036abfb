/** The only file that creates clients of validators. An archiver serves a part of the same services. */
import { readFileSync } from "node:fs";
import type { SecureClientSessionOptions } from "node:http2";
import { type Client, createClient, type Transport } from "@connectrpc/connect";
import { parseTrustStore } from "../lib/net/certificate-revocation.ts";
import { createSession, type Session, type SessionOptions } from "../lib/net/http2-session.ts";
import { pinToSite, type SiteTrust } from "../lib/net/site-tls.ts";
import { AdminService, SettlementService } from "../protocol/proto/validator/v1/validator_pb.js";
import { createValidatorTransport } from "./transport.ts";

export type SettlementClient = Client<typeof SettlementService>;
export type AdminClient = Client<typeof AdminService>;

/** Calls reject with `ConnectError`, or with the error of unusable TLS options. */
export interface Clients {
  readonly settlement: SettlementClient;
  readonly admin: AdminClient;
}

export interface Connection extends Clients, Pick<Session, "isSilent" | "roundTripMs">, Disposable {
  readonly url: string;
  /** Returns clients on the same connection with another `maxBytes`. */
  readonly limitedTo: (maxBytes: number) => Clients;
  /** Ends the connection and its calls. A later call connects again. */
  readonly close: Session["end"];
}

export interface ConnectOptions extends SessionOptions {
  /** Called for each new connection, so that renewed certificates are used. */
  readonly tls?: (() => SecureClientSessionOptions) | undefined;
  /** For another site's validator: the only authorities and subjects that are accepted. */
  readonly pinnedTo?: Partial<SiteTrust> | undefined;
  /** A larger answer fails with RESOURCE_EXHAUSTED. */
  readonly maxBytes?: number | undefined;
  readonly wrapTransport?: (transport: Transport) => Transport;
}

/** Above the largest proof. */
const defaultMaxBytes = 17 << 20;

/** Connects at the first call, and again after a loss. `url` is `http://…` or `https://…`. */
export function connectValidator(url: string, options: ConnectOptions = {}): Connection {
  const { tls, pinnedTo, maxBytes = defaultMaxBytes, wrapTransport = (transport) => transport } = options;
  // The own revocation lists do not cover another site's authority.
  const pinned = pinnedTo && { ...pinToSite(pinnedTo), crl: undefined };
  const session = createSession(url, () => ({ ...tls?.(), ...pinned }), options);
  const limitedTo = (limit: number) => clientsOver(wrapTransport(createValidatorTransport(url, session, limit)));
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

/** For tests, whose transport is in memory or speaks another protocol. */
export const clientsOver = (transport: Transport): Clients => ({
  settlement: createClient(SettlementService, transport),
  admin: createClient(AdminService, transport),
});

/** Paths of PEM files. `ca` may also hold revocation lists. */
export interface TlsFiles {
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
}

/** Returns a `tls` option that reads the files each time. A file that cannot be read fails the call that connects. */
export function tlsFromFiles(files: TlsFiles | undefined): () => SecureClientSessionOptions {
  const read = (file: string) => readFileSync(file, "utf8");
  return () => (files ? { cert: read(files.cert), key: read(files.key), ...parseTrustStore(read(files.ca)) } : {});
}
