/** The fake swarm's pending payments: those to which a test has given a pending receipt, until it resolves them. */
import { create } from "@bufbuild/protobuf";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { readRecord, recordLength } from "../../protocol/codec/payment-message.ts";
import { pendingId } from "../../protocol/codec/pending-payment.ts";
import { isPending } from "../../protocol/ledger/payments/receipt-codes.ts";
import {
  type PendingPayment,
  PendingPaymentSchema,
  type SettledBlock,
  PendingStatus_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import { parseStoredMessage, receiverOf, type StoredMessage } from "./fake-ledger.ts";

interface Chain {
  readonly blocks: readonly SettledBlock[];
  readonly held: ReadonlyMap<string, StoredMessage>;
}

export function openPayments({ blocks, held }: Chain): PendingPayment[] {
  const open = new Map<string, PendingPayment>();
  for (const { height, time, messages, resolutions } of blocks) {
    for (const { institution: sender, messageKey, message, reasons } of messages)
      for (const index of reasons.keys().filter((at) => isPending(reasons[at]!))) {
        const { header, records } = parseStoredMessage(held.get(toHex(message))!.message);
        const [id, record] = [
          pendingId(message, index),
          records.subarray(index * recordLength, (index + 1) * recordLength),
        ];
        const origin = { sender, messageKey, height, time, message, index };
        const terms = {
          receiver: receiverOf(readRecord(record, 0).creditor),
          reason: reasons[index]!,
          deadline: BigInt(header.expiry),
        };
        open.set(toHex(id), create(PendingPaymentSchema, { id, record, ...origin, ...terms }));
      }
    for (const { payment } of resolutions) open.delete(toHex(payment!.id));
  }
  return [...open.values()];
}

/** Answers `FindPending`. Resolutions up to the block `forgotten` have left the duplicate window. */
export function findPending(chain: Chain, ids: readonly Uint8Array[], forgotten?: SettledBlock) {
  const known = new Map<string, object>(
    openPayments(chain).map((payment) => [toHex(payment.id), { state: State.PENDING, payment }]),
  );
  for (const { height, resolutions } of chain.blocks.slice(Number(forgotten?.height ?? 0)))
    for (const { payment, code } of resolutions) known.set(toHex(payment!.id), { state: State.RESOLVED, height, code });
  const statuses = ids.map((id) => known.get(toHex(id)) ?? { state: State.UNKNOWN });
  return { statuses, settledHeight: BigInt(chain.blocks.length) };
}
