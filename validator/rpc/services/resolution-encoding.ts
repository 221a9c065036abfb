/** Encodes resolutions as the protobuf library would. That takes 10 µs for each, in every stream that reports it. */
import type { DescField } from "@bufbuild/protobuf";
import { WireType } from "@bufbuild/protobuf/wire";
import { recordLength, writeRecord } from "../../../protocol/codec/payment-message.ts";
import { idOf, type Resolution } from "../../../protocol/codec/pending-payment.ts";
import {
  PendingPaymentSchema,
  ResolutionSchema,
  SettledBlockSchema,
} from "../../../protocol/proto/validator/v1/validator_pb.js";

/** A resolution and its payment have between 128 and this many bytes, so their lengths take two. */
const maxResolutionBytes = 256;
const record = new Uint8Array(recordLength);

/** Returns the occurrences of `SettledBlock.resolutions`, each with its tag of one byte. */
export function encodeResolutionFields(resolutions: readonly Resolution[]): Uint8Array {
  const out = new Uint8Array(maxResolutionBytes * resolutions.length);
  let at = 0;
  function writeNumber({ number }: DescField, value: number): void {
    if (value === 0) return;
    out[at++] = (number << 3) | WireType.Varint;
    let rest = value;
    for (; rest > 127; rest = Math.floor(rest / 128)) out[at++] = (rest & 127) | 128;
    out[at++] = rest;
  }
  function writeBytes({ number }: DescField, bytes: Uint8Array): void {
    out[at++] = (number << 3) | WireType.LengthDelimited;
    out[at++] = bytes.length;
    out.set(bytes, at);
    at += bytes.length;
  }
  function beginMessage({ number }: DescField): number {
    out[at] = (number << 3) | WireType.LengthDelimited;
    at += 3;
    return at;
  }
  function endMessage(start: number): void {
    out[start - 2] = ((at - start) & 127) | 128;
    out[start - 1] = (at - start) >> 7;
  }
  const { field } = PendingPaymentSchema;
  for (const { payment, code, reasonCode } of resolutions) {
    const outer = beginMessage(SettledBlockSchema.field.resolutions);
    const inner = beginMessage(ResolutionSchema.field.payment);
    writeRecord(record, 0, payment.record);
    writeBytes(field.id, idOf(payment));
    writeBytes(field.record, record);
    writeNumber(field.sender, payment.sender);
    writeNumber(field.receiver, payment.receiver);
    writeBytes(field.messageIdHash, payment.messageIdHash);
    writeNumber(field.height, payment.origin.height);
    writeBytes(field.message, payment.origin.message);
    writeNumber(field.index, payment.origin.index);
    writeNumber(field.reason, payment.reason);
    writeNumber(field.deadline, payment.deadline);
    writeNumber(field.time, payment.time);
    endMessage(inner);
    writeNumber(ResolutionSchema.field.code, code);
    if (reasonCode !== "") writeBytes(ResolutionSchema.field.reasonCode, Buffer.from(reasonCode));
    endMessage(outer);
  }
  return out.subarray(0, at);
}
