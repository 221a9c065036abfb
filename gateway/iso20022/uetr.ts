/** Unique end-to-end transaction references (UETR): UUIDs as text, and as 16 bytes in payment records. */
import { v5 } from "uuid";
import { agentName } from "./field-validation.ts";

/** The schema's pattern: a version 4 UUID in lower case. */
const UETR = /^[a-f0-9]{8}-[a-f0-9]{4}-4[a-f0-9]{3}-[89ab][a-f0-9]{3}-[a-f0-9]{12}$/;
const ANY_UUID = /^[a-f0-9]{8}-[a-f0-9]{4}-[1-8][a-f0-9]{3}-[89ab][a-f0-9]{3}-[a-f0-9]{12}$/i;

/** Namespace of derived references. It never changes, since the same payment must always get the same reference. */
const NAMESPACE = uuidToBytes("b6d2b7a4-6d0e-5c5b-9a53-0f6d2f3f7a11");

/** True for a reference that an XML message may carry. */
export function isUetr(text: string): boolean {
  return UETR.test(text);
}

/** Returns any UUID in lower case; undefined when the text is none. */
export function normalizeUuid(text: string): string | undefined {
  return ANY_UUID.test(text) ? text.toLowerCase() : undefined;
}

/**
 * Derives a key from a payment's second reference: a UUIDv5 of its instructing agent, the reference, and the debtor's
 * agent if that is another bank. Message id and date have no part in it, so a resent payment keeps its key.
 */
export function deriveUetr(instructingAgent: string, reference: string, debtorAgent: string | undefined): string {
  const agent = agentName(debtorAgent ?? instructingAgent);
  const name = JSON.stringify([instructingAgent, reference, ...(agent === instructingAgent ? [] : [agent])]);
  return v5(Buffer.from(name), NAMESPACE);
}

export function uuidToBytes(text: string): Uint8Array {
  return Buffer.from(text.replaceAll("-", ""), "hex");
}

export function uuidFromBytes(bytes: Uint8Array): string {
  const hex = Buffer.from(bytes.buffer, bytes.byteOffset, 16).toString("hex");
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20)}`;
}
