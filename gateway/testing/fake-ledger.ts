/** Messages submitted to the fake swarm, and their state on its chain. */
import type { MessageInitShape } from "@bufbuild/protobuf";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { entryToMessage } from "../../protocol/codec/payment-bundle.ts";
import {
  entryLength,
  type PaymentMessage,
  parseMessage,
  readRecord,
  recordLength,
} from "../../protocol/codec/payment-message.ts";
import {
  type GetPaymentResponseSchema,
  type SettledBlock,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";

export interface StoredMessage {
  /** The message; a bundle is stored entry by entry. */
  readonly message: Uint8Array;
  readonly content: Uint8Array;
  /** Hash of the entry's bundle, hexadecimal. */
  readonly bundle?: string;
  settled: boolean;
  /** Receipt code of the message's last payment. */
  code: number;
}

export function parseStoredMessage(message: Uint8Array): PaymentMessage {
  if (message.length === entryLength) return entryToMessage(message);
  const parsed = parseMessage(message);
  if (parsed.kind === "refused") throw new Error(parsed.error.reason);
  return parsed.value;
}

/** Returns the ids of the messages that settled in these blocks, and of their payments. */
export function executedIn(
  blocks: readonly SettledBlock[],
  held: ReadonlyMap<string, StoredMessage>,
): ReadonlySet<string> {
  const executed = new Set<string>();
  for (const { institution, message, messageKey, settled, reasons } of blocks.flatMap(({ messages }) => messages)) {
    const { header, records } = parseStoredMessage(held.get(toHex(message))!.message);
    if (settled > 0) executed.add(`${institution}/${toHex(messageKey)}`);
    for (let at = 0; at < header.count; at++)
      if (!reasons[at]) executed.add(`${institution}/${toHex(readRecord(records, at).uetr)}`);
  }
  return executed;
}

/** Returns what remains of a reply once validators have pruned its block: they retain settled payments for longer. */
export function applyPruning(
  found: MessageInitShape<typeof GetPaymentResponseSchema>,
  keptFrom: number,
): MessageInitShape<typeof GetPaymentResponseSchema> {
  if (found.state !== State.SETTLED || Number(found.height) >= keptFrom) return found;
  return found.reason === 0 ? { ...found, record: new Uint8Array(0) } : { state: State.UNKNOWN };
}

/** Finds a payment by its UETR and parties: the one that settled, else the last one rejected, else one that waits. */
export function findPayment(
  blocks: readonly SettledBlock[],
  held: ReadonlyMap<string, StoredMessage>,
  uetr: Uint8Array,
  matches: (parties: { readonly sender: number; readonly receiver: number }) => boolean,
): MessageInitShape<typeof GetPaymentResponseSchema> {
  let rejected: MessageInitShape<typeof GetPaymentResponseSchema> | undefined;
  for (const { height, messages } of blocks)
    for (const { institution: sender, message, messageKey, reasons } of messages) {
      const { header, records } = parseStoredMessage(held.get(toHex(message))!.message);
      for (let at = 0; at < header.count; at++) {
        const { uetr: own, creditor } = readRecord(records, at);
        if (toHex(own) !== toHex(uetr) || !matches({ sender, receiver: receiverOf(creditor) })) continue;
        const record = records.slice(recordLength * at, recordLength * (at + 1));
        const found = { state: State.SETTLED, height, reason: reasons[at] ?? 0, messageKey, record, sender };
        if (found.reason === 0) return found;
        rejected = found;
      }
    }
  if (rejected !== undefined) return rejected;
  for (const { message, settled } of held.values()) {
    const { header, records } = parseStoredMessage(message);
    for (let at = 0; !settled && at < header.count; at++) {
      const { uetr: own, creditor } = readRecord(records, at);
      if (toHex(own) === toHex(uetr) && matches({ sender: header.institution, receiver: receiverOf(creditor) }))
        return { state: State.PENDING };
    }
  }
  return { state: State.UNKNOWN };
}

export const receiverOf = (creditor: number): number => Math.floor(creditor / 2);
