/**
 * Serves gRPC calls on HTTP/2 streams. Connect's own server sends the response's headers only with its first message,
 * which blocks a client that waits for them before it sends, and keeps each stream's last message outside every quota.
 */
import { constants, type IncomingHttpHeaders, type ServerHttp2Stream } from "node:http2";
import { Code, ConnectError } from "@connectrpc/connect";
import { codeToString } from "@connectrpc/connect/protocol-connect";
import { setTrailerStatus } from "@connectrpc/connect/protocol-grpc";
import { createKeyedMutex } from "../../lib/async/keyed-mutex.ts";
import { coalesceUnreadChunks } from "../../lib/net/coalesce-unread-chunks.ts";
import { parseTraceparent } from "../../lib/tracing/traceparent.ts";
import { DocumentService } from "../../protocol/proto/gateway/v1/gateway_pb.js";
import { admit, certificateOf, REAUTHENTICATE_MS } from "../api/authentication.ts";
import { answerFailure } from "../api/documents.ts";
import { Exchange } from "../api/exchange.ts";
import { TOO_MANY_STREAMS } from "../api/feeds.ts";
import type { ApiContext } from "../api/handler-context.ts";
import { Visit } from "../api/visit.ts";
import { runAsInstitution } from "../runtime/fair-cpu-scheduler.ts";
import { awaitDrain } from "../runtime/http-responses.ts";
import { type Call, checkCaller, createPacer, errorOf, type Pacer, STALLED_MS, STOPPING, statusOf } from "./call.ts";
import { RESPONSE_BYTES, type ResponseWriter } from "./response-writer.ts";
import { DocumentStream } from "./submit-documents.ts";
import { watchFeed } from "./watch-feed.ts";

/** Resolves when the last response is sent. Throws a `ConnectError` to end the call with its code. */
type Handler = (stream: ServerHttp2Stream, call: Call) => Promise<void>;

const METHODS = new Map(
  DocumentService.methods.map((method) => [`/${DocumentService.typeName}/${method.name}`, method]),
);
const HEADERS = { ":status": 200, "content-type": "application/grpc", "grpc-accept-encoding": "identity" };
const CLOSED = new ConnectError("the stream has closed", Code.Canceled);
const UNKNOWN_METHOD = new ConnectError(
  `this port serves only ${DocumentService.typeName}, without reflection`,
  Code.Unimplemented,
);
/** What starting a call costs, in documents. */
const CALL_COST = 16;
/** Refused calls after which a connection gets GOAWAY: no quota limits how fast they come. */
const MAX_REFUSALS = 100;

/** `stopWaiting` ends feeds once they are up to date. */
export function createService({ gateway, quotas, log }: ApiContext, stopWaiting: AbortSignal) {
  const turns = createKeyedMutex();
  const submit: Handler = (stream, call) => new DocumentStream(call, turns, false).serve(stream);
  const withdraw: Handler = (stream, call) => new DocumentStream(call, turns, true).serve(stream);
  const watch: Handler = (stream, call) => watchFeed(stream, call, stopWaiting);
  const { gateway_grpc_calls_total: grpcCalls, gateway_grpc_streams: grpcStreams } = gateway.metrics;
  for (const { name } of DocumentService.methods) grpcStreams.set({ method: name }, 0);
  const pacers = new Map<string, Pacer>();
  /** Open calls with documents, and their ends. */
  const submitting = new Map<Call, Promise<void>>();
  const refusals = new WeakMap<object, number>();
  let isStopping = false;
  const count = (code: Code | 0) => grpcCalls.inc({ code: code === 0 ? "ok" : codeToString(code) });

  function refuse(stream: ServerHttp2Stream, visit: Visit, error: ConnectError, status = 200): void {
    visit.answered(statusOf(error), error.rawMessage);
    const session = stream.session!;
    count(error.code);
    stream.respond(
      { ...HEADERS, ":status": status, ...Object.fromEntries(setTrailerStatus(new Headers(), error)) },
      { endStream: true },
    );
    refusals.set(session, (refusals.get(session) ?? 0) + 1);
    if (refusals.get(session) === MAX_REFUSALS) session.close();
  }

  function serve(stream: ServerHttp2Stream, headers: IncomingHttpHeaders): void {
    // Errors of a client that went away or broke its stream need no report.
    stream.on("error", () => {});
    if (stream.closed || stream.session?.socket === undefined) return;
    const visit = new Visit(gateway, stream.session.socket);
    if (headers[":method"] !== "POST" || !/^application\/grpc(\+proto)?$/.test(headers["content-type"] ?? ""))
      return refuse(stream, visit, UNKNOWN_METHOD, 415);
    const method = METHODS.get(headers[":path"] ?? "");
    if (method === undefined) return refuse(stream, visit, UNKNOWN_METHOD);
    visit.operation = `gRPC ${method.name}`;
    if (isStopping) return refuse(stream, visit, STOPPING);
    const caller = admit(gateway, visit.operation, certificateOf(stream.session.socket), headers);
    visit.identify(caller);
    if (caller.kind === "refused") return refuse(stream, visit, errorOf(caller));
    const exchange = new Exchange(gateway, quotas, caller, visit);
    if (!exchange.takeStream()) return refuse(stream, visit, errorOf(TOO_MANY_STREAMS));
    visit.answered(200);
    exchange.guard(stream);

    const { bic } = caller.institution;
    if (!pacers.has(bic)) pacers.set(bic, createPacer());
    const intake = new AbortController();
    const closed = new AbortController();
    const call = {
      exchange,
      log,
      intake,
      closed: closed.signal,
      traceContext: parseTraceparent(headers["traceparent"]),
      pacer: pacers.get(bic)!,
      send: (response: ResponseWriter) => send(stream, response.finish()),
    };
    intake.signal.addEventListener("abort", quotas.released.notify);
    stream.once("close", () => {
      intake.abort(CLOSED);
      closed.abort(CLOSED);
    });
    const labels = { method: method.name };
    const isSubmission = method !== DocumentService.method.watchFeed;
    const handler = method === DocumentService.method.withdrawDocuments ? withdraw : isSubmission ? submit : watch;
    grpcStreams.inc(labels);
    // A share of its own, so that a bank's feeds do not delay its new files. Each document sets its share itself.
    const ended = runAsInstitution(`${bic} feeds`, () => runCall(handler, stream, call))
      .then(count, (error: unknown) => void log.error({ err: error }, "call failed"))
      .finally(() => {
        stream.destroy();
        submitting.delete(call);
        grpcStreams.dec(labels);
        exchange.release();
      });
    if (isSubmission) submitting.set(call, ended);
  }

  return {
    serve,
    /** Takes no more calls or documents, and resolves when the taken documents are answered. */
    async stop(): Promise<void> {
      isStopping = true;
      for (const { intake } of submitting.keys()) intake.abort(STOPPING);
      await Promise.all(submitting.values());
    },
  };
}

async function unlessStalled(stream: ServerHttp2Stream, progress: Promise<unknown>): Promise<void> {
  const timer = setTimeout(() => stream.destroy(CLOSED), STALLED_MS);
  await progress;
  clearTimeout(timer);
}

async function send(stream: ServerHttp2Stream, message: Uint8Array): Promise<void> {
  for (let at = 0; at < message.length && stream.writable; at += RESPONSE_BYTES)
    if (!stream.write(message.subarray(at, at + RESPONSE_BYTES))) await unlessStalled(stream, awaitDrain(stream));
}

/** Resolves with the call's status code when its stream has closed. */
async function runCall(handler: Handler, stream: ServerHttp2Stream, call: Call) {
  const recheck = setInterval(checkCaller, REAUTHENTICATE_MS, call);
  const closed = new Promise((resolve) => stream.once("close", resolve)).then(() => clearInterval(recheck));
  coalesceUnreadChunks(stream);
  stream.respond(HEADERS, { waitForTrailers: true });
  await call.pacer.take(CALL_COST);
  if (stream.destroyed) return Code.Canceled;
  // `grpc-timeout` is not read: a client cancels its call at the deadline.
  const failure = await handler(stream, call).then(
    () => undefined,
    (error: unknown) =>
      error instanceof ConnectError
        ? error
        : new ConnectError(answerFailure(call.log, error).detail ?? "", Code.Unavailable),
  );
  if (failure && statusOf(failure) !== 400) call.exchange.visit.answered(statusOf(failure), failure.rawMessage);
  if (!stream.writable) return Code.Canceled;
  stream.once("wantTrailers", () => {
    stream.sendTrailers(Object.fromEntries(setTrailerStatus(new Headers(), failure)));
    // Stops a client that still sends. Node submits trailers one iteration later, and closes only a stream that was read.
    setImmediate(() => stream.removeAllListeners("readable").resume().close(constants.NGHTTP2_NO_ERROR));
  });
  stream.end();
  await unlessStalled(stream, closed);
  return failure?.code ?? 0;
}
