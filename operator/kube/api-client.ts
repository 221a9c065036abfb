/**
 * HTTP/1.1 client for a Kubernetes API server. Every failure is returned as a value. The client never retries, and
 * follows no redirect, because a redirect would carry the credentials to another host.
 */
import { type ClientRequest, request as httpRequest, type IncomingMessage } from "node:http";
import { request as httpsRequest } from "node:https";
import { tryParseJson } from "../../lib/json.ts";
import { type Clock, waitForAbort } from "./clock.ts";
import { createHttpTransport } from "./http-transport.ts";
import type { ApiServerConfig } from "./kube-config.ts";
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
  readonly config: ApiServerConfig;
  /** Starts each deadline only when the credentials are there, because a person may have to log in first. */
  readonly waitsForLogin?: boolean;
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

export function createApiClient(options: ApiClientOptions): ApiClient {
  const { config, clock, userAgent, maxAnswerBytes = 64 << 20, maxLineBytes = 8 << 20 } = options;
  const transport = createHttpTransport(config, userAgent);

  /** Sends the request and returns the response as soon as its headers have arrived. */
  async function open(request: ApiRequest, limits: RequestDeadline): Promise<IncomingMessage | ApiFailure> {
    const stop = limits.stop.signal;
    const url = new URL(config.server + request.path);
    for (const [name, value] of Object.entries(request.query ?? {}))
      if (value !== undefined) url.searchParams.set(name, String(value));
    if (!options.waitsForLogin) limits.start();
    // A hanging exec plugin must not block the caller: the leader election has a deadline.
    const prepared = await Promise.race([transport.prepare().catch(messageOf), waitForAbort(stop)]);
    if (typeof prepared === "string") return createCredentialsFailure(prepared);
    if (!prepared || stop.aborted) return createFailure("aborted", "stopped");
    if (options.waitsForLogin) limits.start();

    // With a text as the body, Node would encode the headers as UTF-8 too.
    const body = request.body && Buffer.from(encodeBody(request.body.value));
    const headers = {
      ...prepared.options.headers,
      accept: "application/json",
      ...(request.body && { "content-type": request.body.type, "content-length": body?.length }),
    };
    const send = url.protocol === "https:" ? httpsRequest : httpRequest;
    let call: ClientRequest;
    try {
      call = send(url, { ...prepared.options, method: request.method, headers });
    } catch (error) {
      // A token with a line break, or a key that does not fit its certificate.
      return createCredentialsFailure(messageOf(error));
    }
    const { promise, resolve } = Promise.withResolvers<IncomingMessage | ApiFailure>();
    const abort = () => {
      call.destroy(new Error("stopped"));
      // A request that still waits for its proxy reports no error.
      resolve(createFailure("aborted", "stopped"));
    };
    stop.addEventListener("abort", abort, { once: true });
    call.once("close", () => stop.removeEventListener("abort", abort));
    let sent = false;
    call.once("finish", () => {
      sent = call.socket?.connecting === false;
    });
    call.on("error", (error) => resolve(createFailure(sent ? "lost" : "unreachable", messageOf(error))));
    call.on("socket", (socket) => void socket.setKeepAlive(true, keepAliveMs));
    call.on("response", ({ statusCode }) => prepared.onStatus(statusCode));
    call.on("response", resolve);
    call.end(body);
    return promise;
  }

  return {
    async request(request) {
      const limits = createRequestDeadline(clock, request);
      try {
        const response = await open(request, limits);
        if ("kind" in response) return { kind: "failed", failure: limits.why(response) };
        const answer = await readResponse(response, maxAnswerBytes);
        return answer.kind === "ok" ? answer : { kind: "failed", failure: limits.why(answer.failure) };
      } finally {
        limits.release();
      }
    },

    async stream(request) {
      const limits = createRequestDeadline(clock, request);
      const response = await open(request, limits);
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
      transport.close();
      config.credentials.close();
    },
  };

  async function* streamItems(
    response: IncomingMessage,
    request: { readonly idleMs: number },
    limits: RequestDeadline,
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

type RequestDeadline = ReturnType<typeof createRequestDeadline>;

/** Combines the caller's signal and the deadline into one signal for the socket; `why` reports which of them fired. */
function createRequestDeadline(clock: Clock, request: ApiRequest) {
  const stop = new AbortController();
  let timedOut = false;
  const onAbort = () => stop.abort();
  let cancel = () => {};
  request.signal.addEventListener("abort", onAbort);
  if (request.signal.aborted) stop.abort();
  return {
    stop,
    start() {
      cancel = clock.after(request.deadlineMs, () => {
        timedOut = true;
        stop.abort();
      });
    },
    cancelDeadline: () => cancel(),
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

/** `reason` of a request that was not sent, because the user's credentials could not be had. */
export const noCredentials = "NoCredentials";

export const createCredentialsFailure = (why: string): ApiFailure => ({
  ...createFailure("unreachable", `no credentials: ${why}`),
  reason: noCredentials,
});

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

/** Reads a whole response, which must be a JSON object. */
export async function readResponse(response: IncomingMessage, maxBytes: number): Promise<ApiResponse> {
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
export function messageOf(error: unknown): string {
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
