/**
 * HTTP/1.1 client for a Kubernetes API server. Addresses, certificates, tokens, exec plugins and the in-cluster account
 * come from the client library's `KubeConfig`; nothing else of that library is used. Every failure is returned as a
 * value. The client never retries, and follows no redirect, because a redirect would carry the credentials to another
 * host.
 */
import { Agent as HttpAgent, request as httpRequest, type IncomingMessage } from "node:http";
import { Agent as HttpsAgent, request as httpsRequest, type RequestOptions } from "node:https";
import type { KubeConfig } from "@kubernetes/client-node";
import { tryParseJson } from "../../lib/json.ts";
import { type Clock, waitForAbort } from "./clock.ts";
import { arrayAt, isRecord, type JsonRecord, numberAt, textAt } from "./object-types-and-accessors.ts";
import { readBounded, readBoundedLines } from "./response-reader.ts";

/** Content type of a request body. */
export type ContentType = "application/json" | "application/merge-patch+json" | "application/apply-patch+yaml";

export interface ApiRequest {
  readonly method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  /** Path with a leading slash, already percent-encoded. */
  readonly path: string;
  /** Query parameters; undefined values are left out. */
  readonly query?: Readonly<Record<string, string | number | boolean | undefined>>;
  readonly body?: { readonly type: ContentType; readonly value: unknown };
  readonly signal: AbortSignal;
  /** Time limit from the call to the end of the response, or to the headers for a stream. */
  readonly deadlineMs: number;
}

/** An entry of the `details.causes` of a Kubernetes `Status`. */
export interface StatusCause {
  readonly reason: string;
  readonly field: string;
  readonly message: string;
}

/**
 * Why a request has no successful response. `refused`: the server responded with status 400 or above. `unreachable`:
 * the server did not get the request. `lost`: the connection broke before the response was complete, so a write may
 * have been applied.
 */
export interface ApiFailure {
  readonly kind: "unreachable" | "lost" | "timeout" | "aborted" | "malformed" | "too-large" | "refused";
  /** HTTP status, or the `code` of a `Status`; 0 without an answer. */
  readonly status: number;
  /** `reason` of the `Status`, e.g. `Expired` or `Conflict`; "" when it has none. */
  readonly reason: string;
  readonly message: string;
  readonly causes: readonly StatusCause[];
  /** Wait in ms that the server asked for, at most five minutes; 0 when it asked for none. */
  readonly retryAfterMs: number;
}

export type ApiResponse =
  | { readonly kind: "ok"; readonly status: number; readonly body: JsonRecord }
  | { readonly kind: "failed"; readonly failure: ApiFailure };

/** A line of a stream, or the reason why there are no more. Nothing follows `end` or `failed`. */
export type StreamItem =
  | { readonly kind: "line"; readonly text: string }
  | { readonly kind: "end" }
  | { readonly kind: "failed"; readonly failure: ApiFailure };

export type StreamResponse =
  | { readonly kind: "stream"; readonly items: AsyncGenerator<StreamItem, void, void> }
  | { readonly kind: "failed"; readonly failure: ApiFailure };

export interface ApiClient {
  /** Sends a request and reads the whole response, which must be a JSON object. */
  readonly request: (request: ApiRequest) => Promise<ApiResponse>;
  /**
   * Sends a GET request and yields its answer line by line. Fails with `timeout` when no byte arrives for `idleMs`, so
   * that a silently dead connection is noticed. Leaving the loop over the items closes the connection.
   */
  readonly stream: (request: ApiRequest & { readonly idleMs: number }) => Promise<StreamResponse>;
  /** Closes all connections; requests in progress fail. */
  readonly close: () => void;
}

export interface ApiClientOptions {
  readonly config: Pick<KubeConfig, "getCurrentCluster" | "applyToHTTPSOptions">;
  readonly clock: Clock;
  readonly userAgent: string;
  /** Size limit of an answer in bytes, 64 MiB by default. */
  readonly maxAnswerBytes?: number;
  /**
   * Size limit of a stream's line in bytes, 8 MiB by default. etcd refuses objects above 1.5 MiB; JSON escapes and
   * metadata add to that.
   */
  readonly maxLineBytes?: number;
}

const keepAliveMs = 15_000;

/** Upper bound of the wait that a server can ask for. */
const maxRetryAfterMs = 300_000;

/** Creates the client. Throws when the configuration has no current cluster, which is a mistake at start-up. */
export function createApiClient(options: ApiClientOptions): ApiClient {
  const { config, clock, userAgent, maxAnswerBytes = 64 << 20, maxLineBytes = 8 << 20 } = options;
  const cluster = config.getCurrentCluster();
  if (!cluster) throw new Error("the kubeconfig has no current cluster");
  const { server, proxyUrl } = cluster;
  // Replaces the library's agents, which lack keep-alive and never reload the client certificate.
  const http = new HttpAgent({ keepAlive: true });
  const https = new HttpsAgent({ keepAlive: true });

  /** Sends the request and returns the response as soon as its headers have arrived. */
  async function open(request: ApiRequest, stop: AbortSignal): Promise<IncomingMessage | ApiFailure> {
    const url = new URL(server.replace(/\/$/, "") + request.path);
    for (const [name, value] of Object.entries(request.query ?? {}))
      if (value !== undefined) url.searchParams.set(name, String(value));
    const auth: RequestOptions = {};
    try {
      // A hanging exec plugin must not block the caller: the leader election has a deadline.
      await Promise.race([config.applyToHTTPSOptions(auth), waitForAbort(stop)]);
    } catch (error) {
      return createFailure("unreachable", `no credentials: ${messageOf(error)}`);
    }
    if (stop.aborted) return createFailure("aborted", "stopped");

    const body = request.body === undefined ? undefined : encodeBody(request.body.value);
    const secure = url.protocol === "https:";
    const own = secure ? https : http;
    const { promise, resolve } = Promise.withResolvers<IncomingMessage | ApiFailure>();
    const call = (secure ? httpsRequest : httpRequest)(url, {
      ...auth,
      agent: proxyUrl === undefined ? own : (auth.agent ?? own),
      method: request.method,
      headers: {
        ...auth.headers,
        accept: "application/json",
        "user-agent": userAgent,
        ...(request.body && { "content-type": request.body.type, "content-length": Buffer.byteLength(body ?? "") }),
      },
    });
    const abort = () => void call.destroy(new Error("stopped"));
    stop.addEventListener("abort", abort, { once: true });
    call.once("close", () => stop.removeEventListener("abort", abort));
    let sent = false;
    call.once("finish", () => {
      sent = call.socket?.connecting === false;
    });
    call.on("error", (error) => resolve(createFailure(sent ? "lost" : "unreachable", messageOf(error))));
    call.on("socket", (socket) => void socket.setKeepAlive(true, keepAliveMs));
    call.on("response", resolve);
    call.end(body);
    return promise;
  }

  return {
    async request(request) {
      const limits = createRequestDeadline(clock, request);
      try {
        const response = await open(request, limits.stop.signal);
        if ("kind" in response) return { kind: "failed", failure: limits.why(response) };
        const answer = await readResponse(response, maxAnswerBytes);
        return answer.kind === "ok" ? answer : { kind: "failed", failure: limits.why(answer.failure) };
      } finally {
        limits.release();
      }
    },

    async stream(request) {
      const limits = createRequestDeadline(clock, request);
      const response = await open(request, limits.stop.signal);
      const refuse = (found: ApiFailure): StreamResponse => {
        const reason = limits.why(found);
        limits.release();
        return { kind: "failed", failure: reason };
      };
      if ("kind" in response) return refuse(response);
      if ((response.statusCode ?? 0) !== 200) {
        const answer = await readResponse(response, maxAnswerBytes);
        return refuse(
          answer.kind === "ok" ? createFailure("malformed", `status ${answer.status} for a stream`) : answer.failure,
        );
      }
      limits.cancelDeadline();
      return { kind: "stream", items: streamItems(response, request, limits) };
    },

    close() {
      http.destroy();
      https.destroy();
    },
  };

  async function* streamItems(
    response: IncomingMessage,
    request: { readonly idleMs: number },
    limits: ReturnType<typeof createRequestDeadline>,
  ): AsyncGenerator<StreamItem, void, void> {
    let idle = false;
    const watchdog = () =>
      clock.after(request.idleMs, () => {
        idle = true;
        response.destroy(new Error("idle"));
      });
    let cancelIdle = watchdog();
    const onData = () => {
      cancelIdle();
      cancelIdle = watchdog();
    };
    try {
      for await (const item of readBoundedLines(response, maxLineBytes, onData)) {
        if (item.kind === "line") yield item;
        // An unfinished last line is dropped, never passed on as if it were complete.
        else if (item.kind === "end") yield { kind: "end" };
        else if (item.kind === "too-long")
          yield { kind: "failed", failure: createFailure("too-large", `a line above ${maxLineBytes} bytes`) };
        else {
          const found = idle
            ? createFailure("timeout", `nothing for ${request.idleMs} ms`)
            : createFailure("unreachable", item.message);
          yield { kind: "failed", failure: limits.why(found) };
        }
      }
    } finally {
      cancelIdle();
      limits.release();
      response.destroy();
    }
  }
}

/** Combines the caller's signal and the deadline into one signal for the socket; `why` reports which of them fired. */
function createRequestDeadline(clock: Clock, request: ApiRequest) {
  const stop = new AbortController();
  let timedOut = false;
  const onAbort = () => stop.abort();
  const cancel = clock.after(request.deadlineMs, () => {
    timedOut = true;
    stop.abort();
  });
  request.signal.addEventListener("abort", onAbort);
  if (request.signal.aborted) stop.abort();
  return {
    stop,
    cancelDeadline: cancel,
    release() {
      cancel();
      request.signal.removeEventListener("abort", onAbort);
    },
    /** A socket that this client destroyed looks like a broken one, so the actual cause replaces the error found. */
    why(found: ApiFailure): ApiFailure {
      if (request.signal.aborted) return createFailure("aborted", "stopped");
      if (timedOut) return createFailure("timeout", `no answer within ${request.deadlineMs} ms`);
      return found;
    },
  };
}

/** Builds the failure of a request that has no usable answer. */
export function createFailure(kind: Exclude<ApiFailure["kind"], "refused">, message: string): ApiFailure {
  return { kind, status: 0, reason: "", message, causes: [], retryAfterMs: 0 };
}

/**
 * Builds the failure that a `Status` object describes, from an answer or from a watch's ERROR event. `httpStatus`
 * replaces a missing code.
 */
export function failureFromStatus(status: unknown, httpStatus: number, retryAfterMs = 0): ApiFailure {
  const details = isRecord(status) ? status["details"] : undefined;
  const seconds = numberAt(details, "retryAfterSeconds") ?? 0;
  return {
    kind: "refused",
    status: numberAt(status, "code") ?? httpStatus,
    reason: textAt(status, "reason"),
    message: textAt(status, "message").slice(0, 2_048) || `status ${httpStatus}`,
    causes: arrayAt(details, "causes")
      .slice(0, 64)
      .map((cause) => ({
        reason: textAt(cause, "reason"),
        field: textAt(cause, "field"),
        message: textAt(cause, "message"),
      })),
    retryAfterMs: Math.min(maxRetryAfterMs, Math.max(0, retryAfterMs, seconds * 1_000)),
  };
}

async function readResponse(response: IncomingMessage, maxBytes: number): Promise<ApiResponse> {
  const status = response.statusCode ?? 0;
  const body = await readBounded(response, maxBytes);
  const failed = (found: ApiFailure): ApiResponse => ({ kind: "failed", failure: found });
  if (body.kind === "too-large") return failed(createFailure("too-large", `an answer above ${maxBytes} bytes`));
  if (body.kind === "broken") return failed(createFailure("lost", body.message));
  const value = tryParseJson(body.text);
  // Proxies on the way answer errors in HTML: these are refusals too.
  if (status >= 400) return failed({ ...failureFromStatus(value, status, retryAfterOf(response)), status });
  if (status < 200 || status >= 300) return failed(createFailure("malformed", `status ${status}`));
  return isRecord(value)
    ? { kind: "ok", status, body: value }
    : failed(createFailure("malformed", "the response is not a JSON object"));
}

/** Returns the `Retry-After` header in ms. Its date form is ignored, because it needs synchronised clocks. */
function retryAfterOf(response: IncomingMessage): number {
  const seconds = Number(response.headers["retry-after"] ?? "0");
  return Number.isFinite(seconds) && seconds > 0 ? seconds * 1_000 : 0;
}

/** Returns an error's message, or its code: a connection refused on every address of a host name has no message. */
function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.message || ("code" in error ? String(error.code) : error.name);
}

/**
 * Returns JSON that is also YAML, as which server-side apply reads it. YAML refuses or folds some characters that JSON
 * leaves unescaped, and refuses lone surrogates. Other sites choose parts of the text.
 */
export function encodeBody(value: unknown): string {
  return JSON.stringify(value, (_, field) => (typeof field === "string" ? field.toWellFormed() : field)).replace(
    /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g,
    (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
