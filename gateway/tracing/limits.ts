/** How much one bank can make a gateway trace. Beyond that, payments go on without spans. */
import { createRateLimit } from "../../lib/async/token-bucket.ts";
import type { Metrics } from "../runtime/metrics.ts";

const SENT = { perSecond: 50, burst: 500 };
/** One gateway delivers what all of the sender's gateways have traced. */
const RECEIVED = { perSecond: 200, burst: 2_000 };

/** In payments. */
export const TRACE_RATES = { file: SENT, delivery: RECEIVED, decision: RECEIVED };

/** Returns whether so many payments of a bank may be traced now. Each `sender` to that bank has a limit of its own. */
export type TraceLimit = (bic: string, payments: number, sender?: string | number) => boolean;

export function createTraceLimit(stage: keyof typeof TRACE_RATES, metrics: Metrics): TraceLimit {
  const take = createRateLimit(TRACE_RATES[stage]);
  return (bic, payments, sender = "") => {
    const isAllowed = take(`${bic}/${sender}`, payments);
    if (!isAllowed) metrics.gateway_trace_limited_payments_total.inc({ bic, stage }, payments);
    return isAllowed;
  };
}
