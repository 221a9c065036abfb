/**
 * Calls to validators in Connect's protocol. Connect's own client takes much more CPU time for a unary call
 * (docs/internals/detours-for-speed.md), and decodes whatever it receives.
 */
import { type ClientHttp2Stream, constants, type IncomingHttpHeaders, type IncomingHttpStatusHeader } from "node:http2";
import { create, toBinary } from "@bufbuild/protobuf";
import { Code, ConnectError, createContextValues, type Transport } from "@connectrpc/connect";
import {
  createMethodUrl,
  encodeEnvelope,
  runStreamingCall,
  transformSplitEnvelope,
  type UniversalClientResponse,
} from "@connectrpc/connect/protocol";
import {
  endStreamFlag,
  endStreamFromJson,
  errorFromJsonBytes,
  requestHeader,
  validateResponse,
} from "@connectrpc/connect/protocol-connect";
import { createNodeHttpClient } from "@connectrpc/connect-node";
import { setTimeoutAfterIo } from "../lib/async/timeout-after-io.ts";
import type { Session } from "../lib/net/http2-session.ts";
import { decodeAnswer } from "./decoding.ts";

/** For each answer, or message of a stream. A larger one fails its call with RESOURCE_EXHAUSTED. */
export interface AnswerLimits {
  readonly maxBytes: number;
  /** Its estimated size in the heap, once decoded. */
  readonly maxHeapBytes: number;
}

/** What the unfinished answers of one server may take together, beyond the size of one. */
const concurrentBytes = 64 << 20;
/** An error is JSON, which grows when it is parsed. */
const maxErrorBytes = 1 << 18;

const tooLarge = (what: string) => new ConnectError(what, Code.ResourceExhausted);

/** Creates a transport to `url`. Responses that arrived in time are always read. */
export function createValidatorTransport(url: string, session: Session, limits: AnswerLimits): Transport {
  const unfinished = { bytes: 0 };
  const base = new URL(url).pathname.replace(/\/$/, "");
  return {
    stream: createStreamCall(url, session, limits),
    async unary(method, signal, timeoutMs, header, input) {
      if (signal?.aborted) throw ConnectError.from(signal.reason, Code.Canceled);
      const path = `${base}/${method.parent.typeName}/${method.name}`;
      const extraHeaders = header && Object.fromEntries(new Headers(header));
      const stream = await session.request("POST", path, { ...extraHeaders, "content-type": "application/proto" }, {});
      const { answer, giveUp } = readResponse(stream, limits.maxBytes, unfinished);
      const abort = () => giveUp(ConnectError.from(signal?.reason, Code.Canceled));
      signal?.addEventListener("abort", abort);
      if (signal?.aborted) abort();
      const onTimeout = () => giveUp(new ConnectError(`no answer in ${timeoutMs} ms`, Code.DeadlineExceeded));
      const cancel = timeoutMs === undefined ? () => {} : setTimeoutAfterIo(timeoutMs, onTimeout);
      try {
        stream.end(toBinary(method.input, create(method.input, input)));
        const message = decodeAnswer(method.output, await answer, limits.maxHeapBytes);
        return {
          stream: false,
          service: method.parent,
          method,
          header: new Headers(),
          trailer: new Headers(),
          message,
        };
      } finally {
        cancel();
        signal?.removeEventListener("abort", abort);
      }
    },
  };
}

function createStreamCall(baseUrl: string, session: Session, limits: AnswerLimits): Transport["stream"] {
  const send = createNodeHttpClient({ httpVersion: "2", sessionProvider: () => session });
  return (method, signal, timeoutMs, extraHeaders, message, contextValues = createContextValues()) => {
    const url = createMethodUrl(baseUrl, method);
    const header = requestHeader(method.methodKind, true, timeoutMs, extraHeaders, false);
    const call = { stream: true, service: method.parent, method } as const;
    return runStreamingCall({
      ...(signal && { signal }),
      ...(timeoutMs && { timeoutMs }),
      req: { ...call, requestMethod: "POST", url, header, message, contextValues },
      async next(request) {
        async function* body() {
          for await (const each of request.message) yield encodeEnvelope(0, toBinary(method.input, each));
        }
        const response = await send({ url, method: "POST", header, signal: request.signal, body: body() });
        validateResponse(method.methodKind, true, response.status, response.header);
        const decode = (encoded: Uint8Array) => decodeAnswer(method.output, encoded, limits.maxHeapBytes);
        const answers = readStream(response, limits.maxBytes, decode);
        return { ...call, header: response.header, trailer: new Headers(), message: answers };
      },
    });
  };
}

async function* readStream<T>({ body }: UniversalClientResponse, maxBytes: number, decode: (data: Uint8Array) => T) {
  let isEnded = false;
  for await (const { flags, data } of transformSplitEnvelope(maxBytes)(body)) {
    if (isEnded) throw new ConnectError("the stream goes on after its end", Code.Internal);
    if (flags !== endStreamFlag) {
      yield decode(data);
      continue;
    }
    if (data.length > maxErrorBytes) throw tooLarge(`the error is above ${maxErrorBytes} bytes`);
    const { error } = endStreamFromJson(data);
    if (error) throw error;
    // Leaving the loop would reset a stream that is about to close.
    isEnded = true;
  }
  if (!isEnded) throw new ConnectError("the stream was cut", Code.Unavailable);
}

type ResponseHeaders = IncomingHttpHeaders & IncomingHttpStatusHeader;

/** Rejects with a ConnectError: the server's, UNAVAILABLE if it gave no answer, or the reason for giving up. */
function readResponse(stream: ClientHttp2Stream, maxBytes: number, unfinished: { bytes: number }) {
  const { promise: answer, resolve, reject } = Promise.withResolvers<Uint8Array>();
  const chunks: Uint8Array[] = [];
  const giveUp = (error: ConnectError) => {
    // A stream does not report its end while the connection is still being opened.
    reject(error);
    stream.close(constants.NGHTTP2_CANCEL);
  };
  let size = 0;
  // Saves each call an error with its stack trace.
  let isAnswered = false;
  let headers: ResponseHeaders = {};
  stream.once("response", (received) => {
    headers = received;
  });
  stream.on("data", (piece: Uint8Array) => {
    chunks.push(piece);
    size += piece.length;
    unfinished.bytes += piece.length;
    if (size > maxBytes) giveUp(tooLarge(`the answer is above ${maxBytes} bytes`));
    else if (unfinished.bytes > maxBytes + concurrentBytes) giveUp(tooLarge("too many large answers are unfinished"));
  });
  stream.once("end", () => {
    const body = chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks);
    // A stream that was cut ends, too, and a part of an answer may read like a whole one.
    if (body.length < Number(headers["content-length"] ?? 0)) return;
    isAnswered = headers[":status"] === 200 && headers["content-type"] === "application/proto";
    if (isAnswered) resolve(body);
    else if (headers[":status"] !== undefined) reject(decodeError(headers, body));
  });
  stream.on("error", (error) => {
    // A validator refuses further calls while a connection has too much open or unread: it is busy, not gone.
    const isBusy = stream.rstCode === constants.NGHTTP2_ENHANCE_YOUR_CALM;
    // If the connection could not be opened, the stream's error is about a cancellation, and its cause says why.
    reject(ConnectError.from(error.cause ?? error, isBusy ? Code.ResourceExhausted : Code.Unavailable));
  });
  stream.once("close", () => {
    unfinished.bytes -= size;
    if (!isAnswered) reject(new ConnectError("the connection was lost", Code.Unavailable));
  });
  return { answer, giveUp };
}

function decodeError({ ":status": status, ...headers }: ResponseHeaders, body: Uint8Array): unknown {
  if (body.length > maxErrorBytes) return tooLarge(`the error is above ${maxErrorBytes} bytes`);
  const fields = new Headers(Object.entries(headers).map(([name, value]) => [name, String(value)]));
  try {
    const { unaryError } = validateResponse("unary", true, Number(status), fields);
    return errorFromJsonBytes(body, fields, unaryError!);
  } catch (error) {
    return error;
  }
}
