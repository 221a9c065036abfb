/** A client of the API server in the same process: no sockets, and lists that are not copied. */
import {
  type ApiClient,
  type ApiFailure,
  type ApiRequest,
  type ApiResponse,
  createFailure,
  failureFromStatus,
  type StreamItem,
} from "../../operator/kube/api-client.ts";
import type { Clock } from "../../operator/kube/clock.ts";
import { readBoundedLines } from "../../operator/kube/response-reader.ts";
import { parseJson } from "./json.ts";
import type { Handler } from "./request-handler.ts";
import type { HandlerResult, ServerRequest } from "./request-types.ts";
import type { Reply } from "./responses.ts";

export interface InProcessOptions {
  readonly handler: Handler;
  readonly clock: Clock;
  /** Field manager of writes that name none. */
  readonly userAgent: string;
  /** Aborted when the server closes. */
  readonly closing: AbortSignal;
}

const maxLineBytes = 8 << 20;

export function createInProcessClient({ handler, clock, userAgent, closing }: InProcessOptions): ApiClient {
  /** Returns the server's response, unless the caller's deadline expires first. */
  async function dispatch(request: ApiRequest, signal: AbortSignal): Promise<HandlerResult | ApiFailure> {
    if (request.signal.aborted) return createFailure("aborted", "stopped");
    if (closing.aborted) return createFailure("unreachable", "the API server is closed");
    const { promise, resolve } = Promise.withResolvers<ApiFailure>();
    const onAbort = () => resolve(createFailure("aborted", "stopped"));
    const onClose = () => resolve(createFailure("unreachable", "the API server is closed"));
    const cancel = clock.after(request.deadlineMs, () =>
      resolve(createFailure("timeout", `no answer within ${request.deadlineMs} ms`)),
    );
    request.signal.addEventListener("abort", onAbort, { once: true });
    closing.addEventListener("abort", onClose, { once: true });
    try {
      return await Promise.race([handler.handle(toServerRequest(request, userAgent, signal)), promise]);
    } finally {
      cancel();
      request.signal.removeEventListener("abort", onAbort);
      closing.removeEventListener("abort", onClose);
    }
  }

  return {
    async request(request) {
      const served = await dispatch(request, request.signal);
      if (!("reply" in served) && !("lines" in served || "pieces" in served || "text" in served))
        return { kind: "failed", failure: served };
      if (served.kind === "reply") return answerOf(served.reply);
      if (served.kind === "lines") await served.lines.return();
      return { kind: "failed", failure: createFailure("malformed", "the response is not a JSON object") };
    },

    async stream(request) {
      const stop = new AbortController();
      const end = () => stop.abort();
      request.signal.addEventListener("abort", end, { once: true });
      closing.addEventListener("abort", end, { once: true });
      const release = () => {
        stop.abort();
        request.signal.removeEventListener("abort", end);
        closing.removeEventListener("abort", end);
      };
      const served = await dispatch(request, stop.signal);
      if ("lines" in served || "pieces" in served)
        return { kind: "stream", items: toStreamItems(served, request.signal, closing, release) };
      release();
      if (!("reply" in served || "text" in served)) return { kind: "failed", failure: served };
      const answer = served.kind === "reply" ? answerOf(served.reply) : undefined;
      return {
        kind: "failed",
        failure: answer?.kind === "failed" ? answer.failure : createFailure("malformed", "an answer that is no stream"),
      };
    },

    close() {},
  };
}

async function* toStreamItems(
  served: HandlerResult & { readonly kind: "lines" | "pieces" },
  aborted: AbortSignal,
  closing: AbortSignal,
  release: () => void,
): AsyncGenerator<StreamItem, void, void> {
  try {
    if (served.kind === "lines") {
      for await (const text of served.lines) yield { kind: "line", text };
    } else {
      for await (const item of readBoundedLines(toBuffers(served.pieces), maxLineBytes, () => {})) {
        if (item.kind === "line") yield item;
        else if (item.kind === "too-long")
          return yield { kind: "failed", failure: createFailure("too-large", `a line above ${maxLineBytes} bytes`) };
        else if (item.kind === "broken")
          return yield { kind: "failed", failure: createFailure("unreachable", item.message) };
      }
    }
    if (aborted.aborted) yield { kind: "failed", failure: createFailure("aborted", "stopped") };
    else if (closing.aborted)
      yield { kind: "failed", failure: createFailure("unreachable", "the API server is closed") };
    else yield { kind: "end" };
  } finally {
    release();
  }
}

async function* toBuffers(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer, void, void> {
  for await (const piece of pieces) yield Buffer.from(piece.buffer, piece.byteOffset, piece.byteLength);
}

/** Copies the body, so that later changes to the caller's object have no effect on the server. */
function toServerRequest(
  { method, path, query = {}, body }: ApiRequest,
  agent: string,
  signal: AbortSignal,
): ServerRequest {
  const text = body === undefined ? undefined : (JSON.stringify(body.value) as string | undefined);
  return {
    method,
    path,
    query: (name) => (Object.hasOwn(query, name) && query[name] !== undefined ? String(query[name]) : ""),
    body: text === undefined ? undefined : parseJson(text),
    bodyBytes: text?.length ?? 0,
    contentType: body?.type ?? "",
    accept: "application/json",
    agent,
    signal,
  };
}

function answerOf({ status, body }: Reply): ApiResponse {
  return status >= 400 ? { kind: "failed", failure: failureFromStatus(body, status) } : { kind: "ok", status, body };
}
