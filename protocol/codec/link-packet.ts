/** The message in which a link's packet travels through batches (docs/reference/formats.md, Packets). */
import type { Digest } from "../consensus/types.ts";
import { concat, viewOf } from "./binary-reader-writer.ts";
import { flatHash } from "./flat-hash.ts";
import {
  buildUnsigned,
  linkPacket,
  messageHeaderLength,
  multipleInstitutions,
  type PaymentMessage,
  recordLength,
  trailerLengthOffset,
} from "./payment-message.ts";

/** The reason code with which validators turn away a packet that brings nothing new. Relayers expect it. */
export const stalePacketCode = "DUPL";

export const isPacket = ({ header }: Pick<PaymentMessage, "header">): boolean => header.kind === linkPacket;

/**
 * Wraps a packet for the chain `to`. Its hash is the message's id, and one empty record carries its receipt. It needs
 * no signature, because it proves itself.
 */
export function buildPacketMessage(to: Digest, packet: Uint8Array): Uint8Array {
  const fields = { kind: linkPacket, institution: multipleInstitutions, zone: 0, atomic: false, expiry: 0 };
  const ids = { chainId: to, messageIdHash: flatHash(packet), privateRoot: new Uint8Array(32) };
  const bytes = concat(buildUnsigned({ ...fields, ...ids }, new Uint8Array(recordLength)), packet);
  viewOf(bytes).setUint32(trailerLengthOffset, packet.length, true);
  return bytes;
}

/** Returns the packet of such a message, as a view. */
export const packetOf = ({ bytes }: PaymentMessage): Uint8Array => bytes.subarray(messageHeaderLength + recordLength);
