/**
 * Wraps every call: refuses unknown callers, limits concurrency, counts calls by method and code, and hides bugs. The
 * caller gets INTERNAL, the log gets the stack.
 */
import { Code, ConnectError, type HandlerContext } from "@connectrpc/connect";
import { type Caller, callerKey, limitedRightsOf, siteOf } from "./access/authorization.ts";
import { auditCall, type RecordAction } from "./access/call-audit.ts";
import { forbidden } from "./errors.ts";
import { createConcurrencyLimiter } from "./limits/concurrency.ts";
import type { Log } from "./monitoring/logging.ts";
import type { Metrics } from "./monitoring/metrics.ts";
import { recordCallKey } from "./security-log.ts";

type Unary<Request extends object, Response> = (
  request: Request,
  context: HandlerContext,
) => Promise<Response> | Response;
type Stream<Request extends object, Response> = (request: Request, context: HandlerContext) => AsyncIterable<Response>;

export interface Middleware {
  readonly unary: <Request extends object, Response>(
    implementation: Unary<Request, Response>,
  ) => Unary<Request, Response>;
  readonly stream: <Request extends object, Response>(
    implementation: Stream<Request, Response>,
  ) => Stream<Request, Response>;
}

export interface MiddlewareOptions {
  readonly metrics: Metrics;
  readonly log: Log;
  /** Returns whether the caller is known. Others are refused. */
  readonly knows: (caller: Caller) => boolean;
  readonly note: RecordAction;
  /** Hexadecimal. If set, calls whose header `chain-id` names another chain are refused. */
  readonly chainId?: string;
}

/** Returns wrappers for the methods of all services. */
export function createMiddleware({ metrics, log, knows, note, chainId }: MiddlewareOptions): Middleware {
  const withConcurrencyLimit = createConcurrencyLimiter();
  const admit = (context: HandlerContext): void => {
    const caller = context.values.get(callerKey);
    if (limitedRightsOf(caller)?.methods.has(context.method.name) === false)
      throw forbidden(`call ${context.method.name} from ${siteOf(caller) ? "another site" : "a group of gateways"}`);
    if (!knows(caller)) throw forbidden("call this validator: its subject is unknown");
    if (chainId !== undefined && (context.requestHeader.get("chain-id") ?? chainId) !== chainId)
      throw new ConnectError(`this is an archive of another chain, ${chainId}`, Code.Unavailable);
  };
  const recordResult = (context: HandlerContext, request: object, code: string): void => {
    metrics.count("rpc_requests_total", { method: context.method.name, code });
    auditCall(note, context, request, code);
    context.values.get(recordCallKey)(context.method.name, code, request);
  };
  const handleError = (context: HandlerContext, request: object, error: unknown): ConnectError => {
    if (error instanceof ConnectError) {
      recordResult(context, request, nameOf(error.code));
      return error;
    }
    recordResult(context, request, "internal");
    const { message, stack } = error instanceof Error ? error : new Error(String(error));
    log("rpc-failed", { method: context.method.name, error: message, stack: stack ?? "" });
    return new ConnectError("internal error", Code.Internal);
  };
  return {
    unary: (implementation) => async (request, context) => {
      try {
        admit(context);
        const response = await withConcurrencyLimit(context, () => implementation(request, context));
        recordResult(context, request, "ok");
        return response;
      } catch (error) {
        throw handleError(context, request, error);
      }
    },
    stream: (implementation) =>
      async function* (request, context) {
        try {
          admit(context);
          yield* implementation(request, context);
          // The call ended because the client went away, or because the validator is stopping.
          context.signal.throwIfAborted();
          recordResult(context, request, "ok");
        } catch (error) {
          const { aborted, reason } = context.signal;
          // An ended call fails in many ways, none of which is a bug.
          throw handleError(context, request, aborted ? ConnectError.from(reason, Code.Canceled) : error);
        }
      },
  };
}

/** Returns the code's name in snake case: `resource_exhausted` for `ResourceExhausted`. */
function nameOf(code: Code): string {
  return (Code[code] ?? "unknown").replace(/(?<=[a-z])[A-Z]/g, (letter) => `_${letter}`).toLowerCase();
}
