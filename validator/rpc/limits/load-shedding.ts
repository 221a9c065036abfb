/**
 * Load shedding: refuses a file that the queue cannot take by its first bytes, which give its sender and size. An
 * overloaded validator refuses most files, and buffering and decoding them all would take a tenth of the time available
 * for settlement.
 */

import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { creditTransfer, type MessageHeader, parseHeader } from "../../../protocol/codec/payment-message.ts";
import { SubmitRequestSchema } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { type Caller, mayActFor, mayOperate } from "../access/authorization.ts";
import { queueFull } from "../errors.ts";
import type { Host } from "../host-process-interface.ts";
import type { Metrics } from "../monitoring/metrics.ts";

interface SheddingOptions {
  readonly host: Host;
  readonly metrics: Metrics;
  /** Client subjects that may act for every institution. */
  readonly gateways: readonly string[];
}

/** Throws RESOURCE_EXHAUSTED if the queue has no capacity for the `SubmitRequest` that begins with `first`. */
export function shedSubmission({ host, metrics, gateways }: SheddingOptions, caller: Caller, first: Uint8Array): void {
  const services = host.services();
  const header = peekHeader(first);
  // Only a bundle's entries identify its senders.
  if (!services || !header || header.kind !== creditTransfer) return;
  // A caller must not learn how much another institution has queued.
  if (!mayOperate(caller, gateways) && !mayActFor(caller, [header.institution], services.directory(), "pay")) return;
  const refusal = services.shed(header);
  if (!refusal) return;
  metrics.count("ingress_messages_total", { outcome: refusal.kind });
  metrics.count("rpc_requests_total", { method: "Submit", code: "resource_exhausted" });
  throw queueFull(refusal.retryAfterMs);
}

/**
 * Returns the complete, valid header with which the request begins. Without one it is evaluated after it has arrived.
 */
function peekHeader(first: Uint8Array): MessageHeader | undefined {
  try {
    const reader = new BinaryReader(first);
    const [field, type] = reader.tag();
    if (field !== SubmitRequestSchema.field.message.number || type !== WireType.LengthDelimited) return undefined;
    const length = reader.uint32();
    const header = parseHeader(first.subarray(reader.pos), length);
    return header.kind === "ok" ? header.value : undefined;
  } catch {
    return undefined;
  }
}
