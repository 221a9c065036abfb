/** Connections to the ports for institutions: one configuration of TLS, and its renewal, for all of them. */

import type { Server, TlsOptions } from "node:tls";
import { limitConnections } from "../../lib/net/connection-limits.ts";
import { explainKeyExchangeFailure } from "../../lib/net/key-exchange.ts";
import { chainDeadlines } from "../../lib/service/certificate-deadlines.ts";
import { readTls, type TlsPems } from "../../lib/service/tls-files.ts";
import { watchTlsFiles } from "../runtime/tls-certificate-reload.ts";
import { bankOf } from "./authentication.ts";
import type { ApiContext } from "./handler-context.ts";
import { Visit } from "./visit.ts";

/**
 * The handshake takes any certificate, and `admit` judges it by the chain. It names no authority, because clients in Java
 * and Go would then withhold a certificate from any other.
 */
const optionsOf = ({ cert, key }: TlsPems) =>
  ({ cert, key, ca: [], requestCert: true, rejectUnauthorized: false, minVersion: "TLSv1.3" }) satisfies TlsOptions;

/** At the limit, unknown callers together count as one client, so that no number of them displaces a small bank. */
export function limitClientConnections(
  { gateway }: ApiContext,
  server: Parameters<typeof limitConnections>[0],
  maxOpen: number,
): void {
  limitConnections(server, { maxOpen, firstRequestMs: 10_000, clientAt: (peer) => bankOf(gateway, peer) ?? "unknown" });
}

/** Creates a server whose certificate follows its files until it closes; undefined if the gateway has no TLS. */
export function createClientTlsServer<Secure extends Server>(
  { gateway, log, renewMs }: ApiContext,
  create: (options: TlsOptions) => Secure,
): Secure | undefined {
  const { tls } = gateway.config.listen;
  if (tls === undefined) return undefined;
  // The reader wants a file of authorities, and `optionsOf` leaves it out.
  const files = { ...tls, ca: tls.cert };
  const first = readTls(files);
  const server = create(optionsOf(first));
  const noteDeadline = ({ cert }: TlsPems) =>
    gateway.metrics.deadlines.set("listener", () =>
      chainDeadlines({ kind: "gateway-certificate", party: "", name: "tls.crt" }, { cert }),
    );
  noteDeadline(first);
  server.on("tlsClientError", (error: NodeJS.ErrnoException, socket) => {
    // A load balancer's check hangs up without a word, and nobody has refused it.
    if (error.code === "ECONNRESET") return;
    new Visit(gateway, socket).disconnected(explainKeyExchangeFailure(error) ?? error.code ?? "the handshake failed");
  });
  const renew = (texts: TlsPems) => {
    server.setSecureContext(optionsOf(texts));
    noteDeadline(texts);
  };
  server.once(
    "close",
    watchTlsFiles(() => files, renew, log, renewMs),
  );
  return server;
}
