/** The header `traceparent` of W3C Trace Context. `tracestate` and `baggage` hold free text, and are never read. */
import type { SpanContext } from "@opentelemetry/api";

/** Characters of one that is written here. */
export const traceparentLength = 55;

/** Version, trace id, parent id and flags. A later version may add fields. */
const format = /^([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})(?:-|$)/;
const zeros = /^0+$/;
const sampledFlag = 1;

/** Returns undefined for anything but a well-formed traceparent. Of its flags, only "sampled" is kept. */
export function parseTraceparent(text: unknown): SpanContext | undefined {
  if (typeof text !== "string") return undefined;
  const [, version, traceId, spanId, flags] = format.exec(text) ?? [];
  if (!traceId || !spanId || !flags || zeros.test(traceId) || zeros.test(spanId)) return undefined;
  if (version === "ff" || (version === "00" && text.length > traceparentLength)) return undefined;
  const traceFlags = Number.parseInt(flags, 16) & sampledFlag;
  // A copy, because the matches would keep all of a long text in memory.
  return structuredClone({ traceId, spanId, traceFlags, isRemote: true });
}

export const formatTraceparent = ({ traceId, spanId, traceFlags }: SpanContext): string =>
  `00-${traceId}-${spanId}-${traceFlags.toString(16).padStart(2, "0")}`;

export const isSampled = (context: SpanContext | undefined): context is SpanContext =>
  context?.traceFlags === sampledFlag;

const maxListed = 1_000;
/** Characters of a list, which names the traces that share one piece of work. */
export const maxTraceparentsLength = maxListed * (traceparentLength + 1);

/** Lists the first 1,000, separated by spaces. */
export const formatTraceparents = (contexts: readonly SpanContext[]): string =>
  contexts.slice(0, maxListed).map(formatTraceparent).join(" ");

/** Returns those of the first 1,000 that are well-formed and sampled. */
export const parseTraceparents = (list: string): readonly SpanContext[] =>
  list.split(" ", maxListed).map(parseTraceparent).filter(isSampled);
