/**
 * Continues banks' traces. A payment's private item carries the context of its file's span, so the gateway that asks
 * for its decision or delivers it, at any site and days later, adds to the same trace.
 *
 * Attributes are UETRs, BICs, codes, numbers and the MsgId. No other text of a document or of an error enters a span.
 */
import { hostname } from "node:os";
import type { Logger } from "pino";
import { type Spans, startExport } from "../../lib/tracing/exporter.ts";
import type { LookupScope } from "../chain/message-lookup.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import type { Metrics } from "../runtime/metrics.ts";
import { BookingSpans } from "./bookings.ts";
import { DecisionSpans } from "./decisions.ts";
import { DeliverySpans } from "./deliveries.ts";
import { FileSpans } from "./files.ts";

/** A gateway without a collector has none. */
export interface Tracing {
  readonly files: FileSpans;
  readonly decisions: DecisionSpans;
  readonly deliveries: DeliverySpans;
}

interface TracingSources {
  readonly scopeOf: (institution: number) => LookupScope;
  readonly recent: RecentBlocks;
  readonly metrics: Metrics;
}

export function createTracing(spans: Spans, { scopeOf, recent, metrics }: TracingSources): Tracing {
  const decisions = new DecisionSpans(spans, metrics, scopeOf);
  return {
    files: new FileSpans(spans, metrics, new BookingSpans(spans, recent)),
    decisions,
    deliveries: new DeliverySpans(spans, metrics, decisions),
  };
}

/** Resolves with undefined if the environment names no collector. */
export const exportSpans = (environment: NodeJS.ProcessEnv, log: Logger): Promise<Spans | undefined> =>
  startExport(environment, {
    name: "validator-swarm-gateway",
    instance: environment["POD_NAME"] ?? hostname(),
    onFailure: (reason) => log.warn({ reason }, "traces could not be sent: payments are not affected"),
  });
