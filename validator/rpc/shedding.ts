/**
 * Refuses a file without room by its first bytes, which say whose it is and how large. An overloaded validator refuses
 * most files, and to keep, join and decode them all would take a tenth of the time in which payments could settle.
 */
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { creditSheet, type MessageHeader, parseHeader } from "../../protocol/codec/payment-message.ts";
import { SubmitRequestSchema } from "../../protocol/proto/validator/v1/validator_pb.js";
import { type Caller, mayActFor, mayOperate } from "./caller.ts";
import { queueFull } from "./errors.ts";
import type { SettlementOptions } from "./settlement.ts";

/** Throws RESOURCE_EXHAUSTED if the `SubmitRequest` that begins with `first` would find no room. */
export function shedSubmission(
  { host, metrics, gateways }: Pick<SettlementOptions, "host" | "metrics" | "gateways">,
  caller: Caller,
  first: Uint8Array,
): void {
  const services = host.services();
  const header = headerIn(first);
  // Only its rows say whose a sheet is.
  if (!services || !header || header.kind === creditSheet) return;
  // Nobody may learn how much another institution has queued.
  if (!mayOperate(caller, gateways) && !mayActFor(caller, [header.institution], services.directory())) return;
  const refusal = services.shed(header);
  if (!refusal) return;
  metrics.count("ingress_messages_total", { outcome: refusal.kind });
  metrics.count("rpc_requests_total", { method: "Submit", code: "resource_exhausted" });
  throw queueFull(refusal.retryAfterMs);
}

/** Returns the whole, valid header with which the request begins. Without one it is judged once it has arrived. */
function headerIn(first: Uint8Array): MessageHeader | undefined {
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
