/** The private content of a netted payment, to which its journal entry commits. */
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";

/** Adds the payment's id, a UETR or one that is derived, to the private fields' JSON, so that the commitment covers it. */
export const encodeContent = (uetr: string, fields: string): string => `{"id":"${uetr}",${fields.slice(1)}`;

export const uetrIn = (content: string): string | undefined =>
  /^\{"id":"([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})"/.exec(content)?.[1];

/** Salt and result are hexadecimal. */
export const commitmentOf = (salt: string, content: string): string =>
  bytesToHex(sha256.create().update(hexToBytes(salt)).update(utf8ToBytes(content)).digest().subarray(0, 24));
