/**
 * Answers unary calls as gateways make them, a POST with the request's bytes in Connect's protocol, without the
 * library, which would take much more CPU time (docs/internals/detours-for-speed.md). The library handles everything
 * else that the protocols allow.
 */
import type { Http2ServerRequest, Http2ServerResponse, IncomingHttpHeaders } from "node:http2";
import { create, type DescMethod, fromBinary, toBinary } from "@bufbuild/protobuf";
import {
  Code,
  ConnectError,
  type ConnectRouter,
  type ContextValues,
  createHandlerContext,
  createMethodImplSpec,
  type MethodImplSpec,
} from "@connectrpc/connect";
import { codeToHttpStatus, errorToJsonBytes } from "@connectrpc/connect/protocol-connect";
import { callerGone } from "./errors.ts";

type UnaryCall = MethodImplSpec & { readonly kind: "unary" };

/** Returns a router that also adds its calls to `calls`, by path. */
export function collectCalls(router: ConnectRouter, calls: Map<string, MethodImplSpec>): ConnectRouter {
  const collecting: ConnectRouter = {
    ...router,
    rpc(method, implementation, options) {
      calls.set(`/${method.parent.typeName}/${method.name}`, createMethodImplSpec(method, implementation));
      router.rpc(method, implementation, options);
      return collecting;
    },
  };
  return collecting;
}

/** Returns whether the request is unary and uncompressed, is no JSON, and has no deadline set by the caller. */
export const isUnaryFastPath = (call: MethodImplSpec, headers: IncomingHttpHeaders): call is UnaryCall =>
  call.kind === "unary" &&
  headers[":method"] === "POST" &&
  headers["content-type"] === "application/proto" &&
  headers["content-encoding"] === undefined &&
  headers["connect-timeout-ms"] === undefined;

/** Returns what a handler knows of its call. Its signal aborts with `shutdownSignal`, or by `abort`. */
export function contextOf(
  method: DescMethod,
  values: ContextValues,
  request: Http2ServerRequest,
  shutdownSignal?: AbortSignal,
) {
  const chainId = request.headers["chain-id"];
  return createHandlerContext({
    method,
    service: method.parent,
    protocolName: "connect",
    requestMethod: "POST",
    url: request.url,
    contextValues: values,
    ...(shutdownSignal && { shutdownSignal }),
    // The only header that handlers need.
    ...(typeof chainId === "string" && { requestHeader: { "chain-id": chainId } }),
  });
}

/** `onChunk` gets each chunk of the request and returns the one to keep. It throws if a limit is exceeded. */
export async function handleUnary(
  { method, impl }: UnaryCall,
  values: ContextValues,
  request: Http2ServerRequest,
  response: Http2ServerResponse,
  onChunk: (piece: Uint8Array) => Uint8Array,
): Promise<void> {
  try {
    const input = fromBinary(method.input, await readAll(request, onChunk));
    const context = contextOf(method, values, request);
    // Otherwise a long search would continue after its caller has left, and block the next one.
    const onClose = () => context.abort();
    request.once("close", onClose);
    const answer = await Promise.resolve(impl(input, context)).finally(() => request.off("close", onClose));
    const output = toBinary(method.output, create(method.output, answer));
    response.writeHead(200, { "content-type": "application/proto", "content-length": output.length });
    // A stream closes as soon as its end is queued, so that of a large answer has to wait until the answer was sent.
    if (response.write(output)) response.end();
    else response.once("drain", () => response.end());
  } catch (error) {
    const failure = error instanceof ConnectError ? error : new ConnectError("internal error", Code.Internal);
    if (failure.code === Code.ResourceExhausted) await discardRest(request);
    const headers = { ...Object.fromEntries(failure.metadata), "content-type": "application/json" };
    response.writeHead(codeToHttpStatus(failure.code), headers).end(errorToJsonBytes(failure, undefined));
  }
}

/**
 * Resolves when a request has ended or its caller has gone. A retryable error is sent only then: Connect's own client
 * never ends a request that was answered, and would soon run out of streams.
 */
export async function discardRest(request: Http2ServerRequest): Promise<void> {
  if (request.readableEnded || request.stream.destroyed) return;
  await new Promise((resolve) => request.once("end", resolve).once("close", resolve).resume());
}

/** Rejects if the caller goes away before the end. */
export function readAll(request: Http2ServerRequest, onChunk: (piece: Uint8Array) => Uint8Array): Promise<Uint8Array> {
  const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>();
  const pieces: Uint8Array[] = [];
  const read = (piece: Uint8Array) => {
    try {
      pieces.push(onChunk(piece));
    } catch (error) {
      request.off("data", read);
      pieces.length = 0;
      reject(error);
    }
  };
  const onClose = () => reject(callerGone());
  request.on("data", read);
  request.once("end", () => {
    // Every request closes in the end, and to make an error takes as long as to read one.
    request.off("close", onClose);
    resolve(pieces.length === 1 ? pieces[0]! : Buffer.concat(pieces));
  });
  request.once("close", onClose);
  return promise;
}
