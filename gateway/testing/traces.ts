import { randomBytes } from "node:crypto";

/** Returns the context of a bank's span in a new trace, which is sampled by default. */
export function newTrace(flags = "01") {
  const traceId = randomBytes(16).toString("hex");
  const spanId = randomBytes(8).toString("hex");
  return { traceId, spanId, traceparent: `00-${traceId}-${spanId}-${flags}` };
}
