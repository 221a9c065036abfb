/** What the test swarm was given, and what its chain says of it. */
import type { MessageInitShape } from "@bufbuild/protobuf";
import { type PaymentMessage, parseMessage, readRecord, rowLength } from "../../protocol/codec/payment-message.ts";
import { messageOf } from "../../protocol/codec/sheet.ts";
import {
  type GetPaymentResponseSchema,
  type SettledBlock,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";

export interface Held {
  /** The message; a sheet is held row by row. */
  readonly message: Uint8Array;
  readonly content: Uint8Array;
  /** Hash of the row's sheet, hexadecimal. */
  readonly sheet?: string;
  settled: boolean;
  /** Receipt code of the message's last payment. */
  code: number;
}

export function read(message: Uint8Array): PaymentMessage {
  if (message.length === rowLength) return messageOf(message);
  const parsed = parseMessage(message);
  if (parsed.kind === "refused") throw new Error(parsed.error.reason);
  return parsed.value;
}

/** Returns the ids of the messages that settled in these blocks, and of their payments. */
export function executedIn(blocks: readonly SettledBlock[], held: ReadonlyMap<string, Held>): ReadonlySet<string> {
  const executed = new Set<string>();
  for (const { institution, message, messageKey, settled, reasons } of blocks.flatMap(({ messages }) => messages)) {
    const { header, records } = read(held.get(hex(message))!.message);
    if (settled > 0) executed.add(`${institution}/${hex(messageKey)}`);
    for (let at = 0; at < header.count; at++)
      if (!reasons[at]) executed.add(`${institution}/${hex(readRecord(records, at).uetr)}`);
  }
  return executed;
}

/**
 * Returns what is left of an answer once validators no longer keep its block: they remember payments that settled for
 * longer.
 */
export function remembered(
  found: MessageInitShape<typeof GetPaymentResponseSchema>,
  keptFrom: number,
): MessageInitShape<typeof GetPaymentResponseSchema> {
  if (found.state !== State.SETTLED || Number(found.height) >= keptFrom) return found;
  return found.reason === 0 ? { ...found, record: new Uint8Array(0) } : { state: State.UNKNOWN };
}

/** Finds a payment by its UETR and parties: the one that settled, else the last one rejected, else one that waits. */
export function paymentIn(
  blocks: readonly SettledBlock[],
  held: ReadonlyMap<string, Held>,
  uetr: Uint8Array,
  isIt: (parties: { readonly sender: number; readonly receiver: number }) => boolean,
): MessageInitShape<typeof GetPaymentResponseSchema> {
  let rejected: MessageInitShape<typeof GetPaymentResponseSchema> | undefined;
  for (const { height, messages } of blocks)
    for (const { institution: sender, message, messageKey, reasons } of messages) {
      const { header, records } = read(held.get(hex(message))!.message);
      for (let at = 0; at < header.count; at++) {
        const { uetr: own, creditor } = readRecord(records, at);
        if (hex(own) !== hex(uetr) || !isIt({ sender, receiver: receiverOf(creditor) })) continue;
        const record = records.slice(64 * at, 64 * at + 64);
        const found = { state: State.SETTLED, height, reason: reasons[at] ?? 0, messageKey, record, sender };
        if (found.reason === 0) return found;
        rejected = found;
      }
    }
  if (rejected !== undefined) return rejected;
  for (const { message, settled } of held.values()) {
    const { header, records } = read(message);
    for (let at = 0; !settled && at < header.count; at++) {
      const { uetr: own, creditor } = readRecord(records, at);
      if (hex(own) === hex(uetr) && isIt({ sender: header.institution, receiver: receiverOf(creditor) }))
        return { state: State.PENDING };
    }
  }
  return { state: State.UNKNOWN };
}

export const receiverOf = (creditor: number): number => Math.floor(creditor / 2);

export function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("hex");
}
