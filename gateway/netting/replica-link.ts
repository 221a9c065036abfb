/**
 * Carries `WriterApi` between replicas as JSON over HTTP. Both ends have a gateway's certificate. Others have
 * certificates of the same authority, so each request also needs a token that derives from the bank's key.
 */

import { timingSafeEqual, X509Certificate } from "node:crypto";
import { once } from "node:events";
import http from "node:http";
import https from "node:https";
import { json } from "node:stream/consumers";
import type { PeerCertificate } from "node:tls";
import type { Logger } from "pino";
import { parseTrustStore, trustServers } from "../../lib/net/certificate-revocation.ts";
import { limitConnections } from "../../lib/net/connection-limits.ts";
import { hybridOnly } from "../../lib/net/key-exchange.ts";
import { listenHost } from "../../lib/net/listen-host.ts";
import { presentedChain } from "../../lib/net/site-tls.ts";
import { readTls, type TlsFiles, type TlsPems, tlsOptionsOf } from "../../lib/service/tls-files.ts";
import { groupUnit } from "../../protocol/gateway-groups.ts";
import { StorageError } from "../runtime/storage-error.ts";
import { watchTlsFiles } from "../runtime/tls-certificate-reload.ts";
import { WRITER_METHODS, type WriterApi, WriterUnavailable, writerApiOf } from "./writer-api.ts";

interface LinkOptions {
  readonly tls: TlsFiles | undefined;
  /** Throws a `StorageError` without the bank's key. */
  readonly tokenOf: (bic: string) => string;
  readonly log: Logger;
  /** Closes the link. */
  readonly signal: AbortSignal;
}

const MAX_REQUEST_BYTES = 256 << 20;
/** A status query must not wait long for a writer on a lost node. */
const timeoutMs = (method: keyof WriterApi) => (method === "accept" || method === "prove" ? 60_000 : 5_000);
const secure = (material: TlsPems) => ({ ...tlsOptionsOf(material), ...hybridOnly });

/** Resolves once the writer listens. */
export async function serveReplicas(
  { tls, tokenOf, log, signal }: LinkOptions,
  { host, port }: { readonly host: string; readonly port: number },
  writerOf: (bic: string) => WriterApi,
): Promise<void> {
  async function answer(request: http.IncomingMessage): Promise<unknown> {
    const [, bic = "", name] = (request.url ?? "").split("/");
    const method = WRITER_METHODS.find((each) => each === name);
    const given = Buffer.from(request.headers.authorization ?? "");
    const expected = Buffer.from(`Bearer ${tokenOf(bic)}`);
    if (given.length !== expected.length || !timingSafeEqual(given, expected))
      throw new WriterUnavailable("the netting writer has another key of the bank");
    if (!method || !(Number(request.headers["content-length"]) <= MAX_REQUEST_BYTES))
      throw new WriterUnavailable("the netting writer does not take this request");
    return writerOf(bic)[method]((await json(request)) as never);
  }
  const handle: http.RequestListener = (request, response) =>
    answer(request).then(
      (result) => response.end(JSON.stringify(result)),
      (error) => {
        // A parser's message could quote a payment.
        if (!(error instanceof StorageError)) log.error({ error: error?.name }, "a replica's request failed");
        const reason = error instanceof StorageError ? error.message : "the netting writer failed";
        response.writeHead(503).end(JSON.stringify(reason));
      },
    );
  const first = tls && readTls(tls);
  const secured = first && https.createServer({ ...secure(first), requestCert: true }, handle);
  let trusted = first && parseTrustStore(first.ca);
  secured?.prependListener("secureConnection", (socket) => {
    if (trusted?.isRevoked(presentedChain(socket))) socket.destroy();
  });
  function renew(material: TlsPems): void {
    secured?.setSecureContext(secure(material));
    trusted = parseTrustStore(material.ca);
  }
  const stopWatching = tls && watchTlsFiles(() => tls, renew, log);
  const server = secured ?? http.createServer(handle);
  server.keepAliveTimeout = 60_000;
  limitConnections(server, { maxOpen: 2_048, firstRequestMs: 10_000 });
  signal.addEventListener("abort", () => {
    stopWatching?.();
    server.close().closeAllConnections();
  });
  await once(server.listen(port, listenHost(host)), "listening");
}

/** Returns each bank's writer at another replica. */
export function connectWriter({ tls, tokenOf, log, signal }: LinkOptions, url: string): (bic: string) => WriterApi {
  const protocol = tls ? https : http;
  const agent = new protocol.Agent({ keepAlive: true, timeout: 30_000, maxSockets: 128 });
  function renew(material: TlsPems): void {
    // The writer serves all groups of gateways, so its subject names none.
    const parts = new X509Certificate(material.cert).subject.split("\n");
    const subject = parts.filter((part) => !part.startsWith(`OU=${groupUnit("")}`)).join("\n");
    const checkServerIdentity = (_: string, { raw }: PeerCertificate) =>
      new X509Certificate(raw).subject === subject ? undefined : new Error("its certificate is not a gateway's");
    Object.assign((agent as https.Agent).options, secure(material), trustServers(material.ca, checkServerIdentity));
  }
  if (tls) renew(readTls(tls));
  const stopWatching = tls && watchTlsFiles(() => tls, renew, log);
  signal.addEventListener("abort", () => {
    stopWatching?.();
    agent.destroy();
  });
  return (bic) =>
    writerApiOf(async (method, body) => {
      const headers = { authorization: `Bearer ${tokenOf(bic)}` };
      const options = { method: "POST", agent, headers, signal: AbortSignal.timeout(timeoutMs(method)) };
      try {
        const response = await new Promise<http.IncomingMessage>((resolve, reject) =>
          protocol
            .request(new URL(`/${bic}/${method}`, url), options, resolve)
            .on("error", reject)
            .end(JSON.stringify(body)),
        );
        const result = await json(response);
        if (response.statusCode === 200) return result;
        throw new WriterUnavailable(String(result));
      } catch (error) {
        if (error instanceof WriterUnavailable) throw error;
        const { code, message } = error as NodeJS.ErrnoException;
        throw new WriterUnavailable(`the netting writer cannot be reached: ${code ?? message}`);
      }
    });
}
