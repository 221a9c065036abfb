/**
 * Unary calls to validators in Connect's protocol: a POST of the request's bytes. Connect's own client costs three
 * times as much as such a call. Streams still use it.
 */
import { type ClientHttp2Stream, constants, type IncomingHttpHeaders, type IncomingHttpStatusHeader } from "node:http2";
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { Code, ConnectError, type Transport } from "@connectrpc/connect";
import { errorFromJsonBytes, validateResponse } from "@connectrpc/connect/protocol-connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { setTimeoutAfterIo } from "../lib/async/timeout-after-io.ts";
import type { Session } from "../lib/net/http2-session.ts";

/**
 * Creates a transport to `url`. Responses above `maxBytes` are rejected; those that arrived in time are always read.
 */
export function createValidatorTransport(url: string, session: Session, maxBytes: number): Transport {
  const library = createConnectTransport({
    httpVersion: "2",
    baseUrl: url,
    sessionManager: session,
    readMaxBytes: maxBytes,
    acceptCompression: [],
  });
  const base = new URL(url).pathname.replace(/\/$/, "");
  return {
    ...library,
    async unary(method, signal, timeoutMs, header, input) {
      if (signal?.aborted) throw ConnectError.from(signal.reason, Code.Canceled);
      const path = `${base}/${method.parent.typeName}/${method.name}`;
      const extraHeaders = header && Object.fromEntries(new Headers(header));
      const stream = await session.request("POST", path, { ...extraHeaders, "content-type": "application/proto" }, {});
      const { answer, giveUp } = readResponse(stream, maxBytes);
      const abort = () => giveUp(ConnectError.from(signal?.reason, Code.Canceled));
      signal?.addEventListener("abort", abort);
      if (signal?.aborted) abort();
      const onTimeout = () => giveUp(new ConnectError(`no answer in ${timeoutMs} ms`, Code.DeadlineExceeded));
      const cancel = timeoutMs === undefined ? () => {} : setTimeoutAfterIo(timeoutMs, onTimeout);
      try {
        stream.end(toBinary(method.input, create(method.input, input)));
        const message = fromBinary(method.output, await answer);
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

type ResponseHeaders = IncomingHttpHeaders & IncomingHttpStatusHeader;

/** Rejects with a ConnectError: the server's, UNAVAILABLE if it gave no answer, or the reason for giving up. */
function readResponse(stream: ClientHttp2Stream, maxBytes: number) {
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
    if (size > maxBytes) giveUp(new ConnectError(`the answer is above ${maxBytes} bytes`, Code.ResourceExhausted));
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
  stream.once("close", () => isAnswered || reject(new ConnectError("the connection was lost", Code.Unavailable)));
  return { answer, giveUp };
}

function decodeError({ ":status": status, ...headers }: ResponseHeaders, body: Uint8Array): unknown {
  const fields = new Headers(Object.entries(headers).map(([name, value]) => [name, String(value)]));
  try {
    const { unaryError } = validateResponse("unary", true, Number(status), fields);
    return errorFromJsonBytes(body, fields, unaryError!);
  } catch (error) {
    return error;
  }
}
