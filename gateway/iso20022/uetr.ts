/** Unique end-to-end transaction references (UETR): UUIDs as text, and as 16 bytes in payment records. */
import { hash } from "node:crypto";
import { agentName } from "./field-validation.ts";

/** The schema's pattern: a version 4 UUID in lower case. */
const UETR = /^[a-f0-9]{8}-[a-f0-9]{4}-4[a-f0-9]{3}-[89ab][a-f0-9]{3}-[a-f0-9]{12}$/;
const ANY_UUID = /^[a-f0-9]{8}-[a-f0-9]{4}-[1-8][a-f0-9]{3}-[89ab][a-f0-9]{3}-[a-f0-9]{12}$/i;

/** Where the two digits of each byte begin in a UUID's text. */
const DIGIT_POSITIONS = [0, 2, 4, 6, 9, 11, 14, 16, 19, 21, 24, 26, 28, 30, 32, 34];

/** Namespace of derived references. It never changes, since the same payment must always get the same reference. */
const NAMESPACE = uuidToBytes("b6d2b7a4-6d0e-5c5b-9a53-0f6d2f3f7a11");

/** True for a reference that an XML message may carry. */
export function isUetr(text: string): boolean {
  return UETR.test(text);
}

/** Returns a UUID with another digit in the place of its version. */
export const withVersion = (uuid: string, version: number): string => `${uuid.slice(0, 14)}${version}${uuid.slice(15)}`;

/** Returns any UUID in lower case; undefined when the text is none. */
export function normalizeUuid(text: string): string | undefined {
  return ANY_UUID.test(text) ? text.toLowerCase() : undefined;
}

/**
 * Derives an id from a payment's second reference: a UUIDv5 of its instructing agent, the reference, and the debtor's
 * agent if that is another bank. Message id and date have no part in it, so a resent payment keeps its id.
 */
export function deriveUetr(instructingAgent: string, reference: string, debtorAgent: string | undefined): string {
  const agent = agentName(debtorAgent ?? instructingAgent);
  const parts = agent === instructingAgent ? [instructingAgent, reference] : [instructingAgent, reference, agent];
  return uuidV5(JSON.stringify(parts));
}

/** The namespace and room for a name. It and the next two are reused, since every payment needs several ids. */
const hashInput = Buffer.alloc(1_024).fill(NAMESPACE, 0, 16);
const derived = new Uint8Array(16);
const characters = Array.from({ length: 36 }, () => "-".charCodeAt(0));

/** RFC 9562, section 5.5. The package `uuid`, which a test compares, takes several times as long. */
function uuidV5(name: string): string {
  const room = 16 + 3 * name.length;
  const input = room <= hashInput.length ? hashInput : Buffer.concat([NAMESPACE], room);
  const length = 16 + input.write(name, 16);
  // A digest as text needs no buffer of its own.
  const digest = hash("sha1", new Uint8Array(input.buffer, input.byteOffset, length), "binary");
  for (let at = 0; at < 16; at++) derived[at] = digest.charCodeAt(at);
  derived[6] = (derived[6]! & 0x0f) | 0x50;
  derived[8] = (derived[8]! & 0x3f) | 0x80;
  return uuidFromBytes(derived);
}

/** `text` is a UUID in either case. The empty text has no bytes. */
export function uuidToBytes(text: string): Uint8Array {
  if (text === "") return Buffer.alloc(0);
  const bytes = Buffer.allocUnsafe(16);
  for (let at = 0; at < 16; at++) {
    const position = DIGIT_POSITIONS[at]!;
    bytes[at] = (digitValue(text.charCodeAt(position)) << 4) | digitValue(text.charCodeAt(position + 1));
  }
  return bytes;
}

/** Returns the UUID in the first 16 bytes, in lower case. */
export function uuidFromBytes(bytes: Uint8Array): string {
  for (let at = 0; at < 16; at++) {
    const position = DIGIT_POSITIONS[at]!;
    characters[position] = digitCode(bytes[at]! >> 4);
    characters[position + 1] = digitCode(bytes[at]! & 0x0f);
  }
  return String.fromCharCode(...characters);
}

function digitValue(code: number): number {
  return code <= 0x39 ? code - 0x30 : (code | 0x20) - 0x57;
}

function digitCode(value: number): number {
  return value < 10 ? value + 0x30 : value + 0x57;
}
