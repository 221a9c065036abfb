/** TLS of the ports for institutions: one configuration, renewal and revocation for all of them. */
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Server, TLSSocket, TlsOptions } from "node:tls";
import { createRevocationCheck, parseTrustStore } from "../../lib/net/certificate-revocation.ts";
import { explainKeyExchangeFailure } from "../../lib/net/key-exchange.ts";
import { readTls, type TlsPems, tlsOptionsOf } from "../../lib/service/tls-files.ts";
import { renewalDeadlines, watchTlsFiles } from "../runtime/tls-certificate-reload.ts";
import type { ApiContext } from "./handler-context.ts";

/** Creates a server whose certificates follow their files until it closes; undefined if the gateway has no TLS. */
export function createClientTlsServer<Secure extends Server>(
  { gateway, log, renewMs }: ApiContext,
  create: (options: TlsOptions) => Secure,
): Secure | undefined {
  const { listen, institutions } = gateway.config;
  const { tls } = listen;
  if (tls === undefined) return undefined;
  // The provider of the banks' keys may also choose the CA for their client certificates.
  const keys = institutions[0] && dirname(institutions[0].keyFile);
  const ownCa = keys && join(keys, "clients-ca.crt");
  const files = () => ({ ...tls, ca: ownCa && existsSync(ownCa) ? ownCa : tls.ca });
  const first = readTls(files());
  const needed = tls.requireClientCertificate || files().ca === ownCa;
  const fixed = { requestCert: true, rejectUnauthorized: needed, minVersion: "TLSv1.3" } as const;
  const server = create({ ...fixed, ...tlsOptionsOf(first) });
  const updateOverdueMetrics = (texts: TlsPems) => {
    for (const [file, time] of Object.entries(renewalDeadlines(texts)))
      gateway.metrics.gateway_tls_overdue_timestamp_seconds.set({ file }, time);
  };
  updateOverdueMetrics(first);
  const connections = new Set<TLSSocket>();
  let isRevoked: ReturnType<typeof createRevocationCheck> | undefined;
  const dropIfRevoked = (socket: TLSSocket) => isRevoked?.(socket.getPeerX509Certificate()) && socket.destroy();
  server.on("secureConnection", (socket) => {
    connections.add(socket);
    socket.once("close", () => connections.delete(socket));
    // Its handshake may have begun under the old revocation list.
    dropIfRevoked(socket);
  });
  let quietUntil = 0;
  server.on("tlsClientError", (error, { remoteAddress }) => {
    const reason = explainKeyExchangeFailure(error);
    if (reason === undefined || performance.now() < quietUntil) return;
    quietUntil = performance.now() + 10_000;
    log.warn({ remoteAddress }, reason);
  });
  const renew = (texts: TlsPems) => {
    server.setSecureContext({ ...fixed, ...tlsOptionsOf(texts) });
    updateOverdueMetrics(texts);
    // Open connections were admitted by the old revocation list.
    isRevoked = createRevocationCheck(parseTrustStore(texts.ca));
    for (const socket of connections) dropIfRevoked(socket);
  };
  server.once("close", watchTlsFiles(files, renew, log, renewMs));
  return server;
}
