/** Serves the API over HTTPS on 127.0.0.1, for the CLI and kubectl, with a bearer token and request limits. */
import { createHash, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { parse as parseYaml } from "yaml";
import { readBounded } from "../../operator/kube/response-reader.ts";
import type { Credentials } from "./credentials.ts";
import { type Json, parseJson, toJson } from "./json.ts";
import { protobufType, readProtobuf } from "./protobuf.ts";
import type { Handler } from "./request-handler.ts";
import type { HandlerResult } from "./request-types.ts";
import { badRequest, type Reply, statusError, tooLarge } from "./responses.ts";

export interface HttpServer {
  readonly port: number;
  readonly close: () => Promise<void>;
}

export interface HttpServerOptions extends Credentials {
  readonly handler: Handler;
  /** 0 takes any free port. */
  readonly port: number;
}

export type HttpListenResult =
  | { readonly kind: "listening"; readonly httpServer: HttpServer }
  /** For example, the port is in use. */
  | { readonly kind: "failed"; readonly message: string };

const maxBodyBytes = 3 << 20;
const maxDrainMs = 30_000;

export async function startHttpServer(options: HttpServerOptions): Promise<HttpListenResult> {
  const { handler, port, token, certificate, key } = options;
  const expected = digest(`Bearer ${token}`);
  const open = new Set<AbortController>();
  const server = createServer({ cert: certificate, key, requestTimeout: 60_000, headersTimeout: 20_000 });
  server.maxConnections = 256;

  async function serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (!timingSafeEqual(digest(request.headers.authorization ?? ""), expected))
      return sendReply(response, statusError(401, "Unauthorized", "Unauthorized"));
    const url = URL.parse(request.url ?? "/", "https://server");
    if (!url) return sendReply(response, badRequest("the path cannot be read"));
    const body = await readBounded(request, maxBodyBytes);
    if (body.kind === "broken") return void response.destroy();
    if (body.kind === "too-large") {
      response.setHeader("connection", "close");
      return sendReply(response, tooLarge(`a request has at most ${maxBodyBytes} bytes`));
    }
    const sentType = request.headers["content-type"] ?? "";
    const object = sentType.startsWith(protobufType) ? readProtobuf(body.bytes) : undefined;
    const contentType = object ? "application/json" : sentType;
    if (contentType !== "" && !supportedContentType.test(contentType))
      return sendReply(response, unsupportedMediaType(contentType));
    const value = object ?? (body.text === "" ? undefined : parseBody(body.text, contentType));
    if (body.text !== "" && value === undefined)
      return sendReply(response, badRequest("the body of the request cannot be read"));

    const stop = new AbortController();
    open.add(stop);
    response.once("close", () => {
      stop.abort();
      open.delete(stop);
    });
    const served = await handler.handle({
      method: request.method ?? "",
      path: url.pathname,
      query: (name) => url.searchParams.get(name) ?? "",
      body: value,
      bodyBytes: body.text.length,
      contentType,
      accept: request.headers.accept ?? "",
      agent: request.headers["user-agent"] ?? "",
      signal: stop.signal,
    });
    await writeResponse(response, served);
  }

  server.on("request", (request, response) => {
    serve(request, response).catch((error: unknown) => {
      // Only a broken stream throws here; its reader sees that it was cut.
      if (response.headersSent) response.destroy();
      else
        sendReply(response, statusError(500, "InternalError", error instanceof Error ? error.message : String(error)));
    });
  });
  // Failed handshakes concern the client only.
  server.on("tlsClientError", () => {});
  server.on("clientError", (_error, socket) => void socket.destroy());

  const { promise, resolve } = Promise.withResolvers<Error | undefined>();
  server.once("error", resolve);
  server.listen(port, "127.0.0.1", () => resolve(undefined));
  const error = await promise;
  if (error) return { kind: "failed", message: `127.0.0.1:${port}: ${error.message}` };
  return {
    kind: "listening",
    httpServer: {
      port: (server.address() as AddressInfo).port,
      async close() {
        const closed = Promise.withResolvers<void>();
        server.close(() => closed.resolve());
        for (const stop of open) stop.abort();
        server.closeIdleConnections();
        // Streams end at once; clients that do not read the rest are cut off.
        const cut = setTimeout(() => server.closeAllConnections(), 1_000);
        await closed.promise;
        clearTimeout(cut);
      },
    },
  };
}

/** Content types that are read as JSON or YAML, patches included; `readProtobuf` handles some protobuf bodies. */
const supportedContentType = /^application\/([a-z-]+\+)?(json|yaml)\s*(;|$)/;
const unsupportedMediaType = (type: string) =>
  statusError(
    415,
    "UnsupportedMediaType",
    `the body of the request was in an unknown format (${type}) - accepted media types include: application/json, application/yaml. With kubectl, write the object to a file (--dry-run=client -o yaml) and apply that`,
  );

const digest = (text: string) => createHash("sha256").update(text).digest();

/** Parses a body as JSON, or as YAML if its type says so. */
function parseBody(text: string, contentType: string): Json | undefined {
  const json = parseJson(text);
  if (json !== undefined || !contentType.includes("yaml")) return json;
  try {
    return toJson(parseYaml(text, { maxAliasCount: 100 }));
  } catch {
    return undefined;
  }
}

function sendReply(response: ServerResponse, { status, body }: Reply): void {
  const text = JSON.stringify(body);
  const seconds = (body["details"] as { readonly retryAfterSeconds?: number } | undefined)?.retryAfterSeconds;
  response.writeHead(status, {
    "content-type": "application/json",
    "content-length": Buffer.byteLength(text),
    "cache-control": "no-store",
    ...(typeof seconds === "number" ? { "retry-after": String(seconds) } : {}),
  });
  response.end(text);
}

async function writeResponse(response: ServerResponse, served: HandlerResult): Promise<void> {
  switch (served.kind) {
    case "reply":
      return sendReply(response, served.reply);
    case "text":
      response.writeHead(200, { "content-type": "text/plain; charset=utf-8" }).end(served.text);
      return;
    case "lines":
      response.writeHead(200, { "content-type": "application/json", "cache-control": "no-store" });
      response.flushHeaders();
      for await (const line of served.lines) if (!(await writeChunk(response, `${line}\n`))) break;
      break;
    case "pieces":
      response.writeHead(200, { "content-type": "text/plain; charset=utf-8", "cache-control": "no-store" });
      response.flushHeaders();
      for await (const piece of served.pieces) if (!(await writeChunk(response, piece))) break;
      break;
  }
  response.end();
}

/** Returns false when the client is gone, or so slow that it is disconnected. */
async function writeChunk(response: ServerResponse, data: string | Uint8Array): Promise<boolean> {
  if (response.destroyed) return false;
  if (response.write(data)) return true;
  try {
    const signal = AbortSignal.timeout(maxDrainMs);
    await Promise.race([once(response, "drain", { signal }), once(response, "close", { signal })]);
    return !response.destroyed;
  } catch {
    response.destroy();
    return false;
  }
}
