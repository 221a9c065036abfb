/** The errors that callers see. Retry advice is in `google.rpc.RetryInfo` and in the header `retry-after-ms`. */
import { Code, ConnectError } from "@connectrpc/connect";
import { RetryInfoSchema } from "../../protocol/proto/google/rpc/error_details_pb.js";

/** Returns a retryable error: RESOURCE_EXHAUSTED at a limit, UNAVAILABLE if this validator cannot serve now. */
export function retryLater(
  code: typeof Code.ResourceExhausted | typeof Code.Unavailable,
  message: string,
  retryAfterMs: number,
  metadata: Readonly<Record<string, string>> = {},
): ConnectError {
  const ms = Math.max(1, Math.ceil(retryAfterMs));
  const retryDelay = { seconds: BigInt(Math.floor(ms / 1000)), nanos: (ms % 1000) * 1_000_000 };
  return new ConnectError(message, code, { ...metadata, "retry-after-ms": String(ms) }, [
    { desc: RetryInfoSchema, value: { retryDelay } },
  ]);
}

/** The payment queue is full. */
export function queueFull(retryAfterMs: number): ConnectError {
  return retryLater(Code.ResourceExhausted, "the queue of payments is full", retryAfterMs);
}

/** The caller has disconnected or cancelled. */
export function callerGone(): ConnectError {
  return new ConnectError("the caller has gone", Code.Canceled);
}

/** The caller's certificate does not allow this. */
export function forbidden(what: string): ConnectError {
  return new ConnectError(`the client certificate does not allow to ${what}`, Code.PermissionDenied);
}

/** A field has a value that can never be valid. */
export function invalid(field: string, rule: string): ConnectError {
  return new ConnectError(`${field}: ${rule}`, Code.InvalidArgument);
}
