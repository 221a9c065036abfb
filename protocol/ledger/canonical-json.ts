/** The one encoding in JSON of what is hashed or signed. */
import { utf8ToBytes } from "@noble/hashes/utils.js";
import { bytesEqual } from "../codec/binary-reader-writer.ts";

/** Copying an object loses this key, so it could otherwise be added unnoticed. */
export const forbiddenText = '"__proto__"';

/** Returns JSON with sorted keys and no spaces, so that each value has one encoding. */
export function canonicalJson(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(canonicalJson).join(",")}]`;
  if (value === null || typeof value !== "object") return JSON.stringify(value);
  const fields = Object.entries(value)
    .filter(([, field]) => field !== undefined)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, field]) => `${JSON.stringify(key)}:${canonicalJson(field)}`);
  return `{${fields.join(",")}}`;
}

/** Parses canonical JSON in UTF-8. Returns undefined for bytes that `canonicalJson` would write differently. */
export function parseCanonicalJson(bytes: Uint8Array): unknown {
  try {
    const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
    if (text.includes(forbiddenText)) return undefined;
    const value: unknown = JSON.parse(text);
    return bytesEqual(utf8ToBytes(canonicalJson(value)), bytes) ? value : undefined;
  } catch {
    // The decoder and the parser report invalid input only by throwing.
    return undefined;
  }
}
