/** Checks a submitted payment message before it enters a batch. The first rule that is broken gives the reason. */

import { hasSecondKey } from "../../../../lib/keys/hybrid-layout.ts";
import { bytesEqual, detach, toHex } from "../../../../protocol/codec/binary-reader-writer.ts";
import { isPacket, stalePacketCode } from "../../../../protocol/codec/link-packet.ts";
import { institutionsOf } from "../../../../protocol/codec/payment-bundle.ts";
import {
  checkMessage,
  creditBundle,
  messageHash,
  type PaymentMessage,
  secondPartOf,
} from "../../../../protocol/codec/payment-message.ts";
import { decodePrivatePayload, hasPrivatePayload, matchesMessage } from "../../../../protocol/codec/private-payload.ts";
import { missingSecondSignature } from "../../../../protocol/codec/signature.ts";
import type { Digest } from "../../../../protocol/consensus/types.ts";
import { sha256 } from "../../../../protocol/crypto/hash.ts";
import type { ChainView } from "../../chain/executed-state-view.ts";
import type { PrivatePart } from "../batches/store.ts";

/** A checked message, ready for a batch. */
export interface Submission {
  readonly message: PaymentMessage;
  readonly hash: Uint8Array;
  readonly private: PrivatePart | undefined;
  /** The key with which its signature was verified. */
  readonly key: Uint8Array;
  /**
   * The sender whose share of queue and batch the message takes: an institution's index, or the delegate's key for a
   * bundle of several institutions.
   */
  readonly sender: string;
  readonly zone: string;
  readonly traceparents: string;
}

export type ValidationResult =
  | { readonly kind: "ok"; readonly submission: Submission }
  /** An ISO external status reason code and a sentence. */
  | { readonly kind: "refused"; readonly code: string; readonly reason: string };

export interface IngressContext {
  readonly chainId: Digest;
  readonly chain: ChainView;
  /** Milliseconds since the Unix epoch. */
  readonly wall: number;
  readonly maxClockDrift: number;
  readonly maxBatchMessageBytes: number;
  readonly maxBatchPrivateBytes: number;
  /** Returns whether this validator may hold the zone's private data. */
  readonly inZone: (zone: string) => boolean;
  readonly verifySignature: (key: Uint8Array, message: PaymentMessage) => boolean;
}

const refuse = (code: string, reason: string): ValidationResult => ({ kind: "refused", code, reason });

/** Checks one message, yielding often, because the work grows with its payments. The signature comes last. */
export function* validateSubmission(
  bytes: Uint8Array,
  privatePayload: Uint8Array | undefined,
  traceparents: string,
  context: IngressContext,
): Generator<void, ValidationResult> {
  if (bytes.length > context.maxBatchMessageBytes) return refuse("FF01", "the message does not fit a batch");
  // The message is cached with its batch, and must not keep the private payload of the same request in memory.
  const read = checkMessage(detach(bytes));
  if (read.kind === "refused") return refuse("FF01", read.error.reason);
  const message = read.value;
  const { header } = message;
  if (isPacket(message)) return validatePacket(message, privatePayload, context);
  if (toHex(header.chainId) !== context.chainId) return refuse("FF01", "the message is for another chain");
  const isBundle = header.kind === creditBundle;
  const reason = isBundle ? validateDelegate(message, context) : validateInstitution(message, context);
  if (reason) return reason;
  const zone = context.chain.zoneName(header.zone);
  if (zone === undefined) return refuse("FF01", "the chain has no such residency zone");
  if (!context.inZone(zone)) return refuse("AG01", `this validator is not of residency zone ${zone}`);

  const hash = messageHash(bytes, sha256);
  const committed = hasPrivatePayload(message);
  if (committed !== (privatePayload !== undefined))
    return refuse("FF01", committed ? "the private payload is missing" : "the message commits to no private payload");
  if (privatePayload) {
    if (privatePayload.length > context.maxBatchPrivateBytes)
      return refuse("FF01", `the private payload is above ${context.maxBatchPrivateBytes} bytes`);
    const items = decodePrivatePayload(privatePayload);
    if (items.kind === "refused") return refuse("FF01", items.error.reason);
    if (!(yield* matchesMessage(message, items.value, sha256)))
      return refuse("FF01", "the private payload is not the one committed to");
  }
  // The key is copied, because it is kept with the batch and would keep the whole request in memory.
  const keys = isBundle
    ? [Uint8Array.from(header.messageIdHash)]
    : context.chain.keysAt(header.institution, context.chain.time);
  const key = keys.find((each) => context.verifySignature(each, message));
  if (!key && keys.some(hasSecondKey) && !secondPartOf(message)) return refuse("DS17", missingSecondSignature);
  if (!key) return refuse("DS17", `the ${isBundle ? "delegate" : "institution"}'s signature is not genuine`);
  const part = privatePayload && { message: toHex(hash), content: privatePayload };
  const submission = { message, hash, private: part, key, sender: senderOf(message), zone, traceparents };
  return { kind: "ok", submission };
}

/** Each link is a sender, so that one cannot crowd out the others. */
function validatePacket(message: PaymentMessage, content: Uint8Array | undefined, { chain }: IngressContext) {
  if (content) return refuse("FF01", "a packet has no private payload");
  const verdict = chain.judgePacket(message);
  if (verdict.kind === "stale") return refuse(stalePacketCode, `the packet is stale: ${verdict.reason}`);
  if (verdict.kind === "refused") return refuse("DS17", `the packet is refused: ${verdict.reason}`);
  const unsigned = { private: undefined, key: new Uint8Array(32), zone: "", traceparents: "" };
  const submission = {
    ...unsigned,
    message,
    hash: messageHash(message.bytes, sha256),
    sender: `link ${verdict.link.name}`,
  };
  return { kind: "ok", submission } as const;
}

/** Returns the `sender` of a message's submission. A delegate is one for each zone, since one zone may be stuck. */
export function senderOf({ header, records }: PaymentMessage): string {
  const [first, ...others] = header.kind === creditBundle ? institutionsOf(records) : [header.institution];
  return others.length > 0 ? `${toHex(header.messageIdHash)} ${header.zone}` : String(first);
}

/** Expiry and suspension are judged after the search for duplicates (`submission/refusal.ts`). */
function validateInstitution({ header }: PaymentMessage, { chain }: IngressContext) {
  const isKnown = chain.keysAt(header.institution, chain.time).length > 0;
  return isKnown ? undefined : refuse("DNOR", "the institution is unknown");
}

/** Execution validates each entry. A signer that is not a delegate of any entry's institution is not admitted. */
function validateDelegate({ header, records }: PaymentMessage, { chain }: IngressContext) {
  const signs = institutionsOf(records)
    .values()
    .some((institution) => {
      const delegate = chain.delegateOf(institution);
      return delegate !== undefined && bytesEqual(delegate, header.messageIdHash);
    });
  return signs ? undefined : refuse("DS0H", "no institution in the bundle has named its signer");
}
