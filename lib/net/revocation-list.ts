/**
 * Reads a certificate revocation list (RFC 5280, section 5). The library reads all but its entries: it would decode
 * them in one step, which blocks the process (docs/internals/detours-for-speed.md#entries-of-revocation-lists).
 */
import "reflect-metadata";
import type { X509Certificate } from "node:crypto";
import { X509Crl } from "@peculiar/x509";
import { elementsOf, fieldsOf, SEQUENCE, sequenceOf } from "./der.ts";

const [BOOLEAN, INTEGER, UTC_TIME, GENERALIZED_TIME] = [0x01, 0x02, 0x17, 0x18];
/** All but the entries is parsed in one step, and before the signature is checked. */
const MAX_HEADER_BYTES = 8_192;
/** RFC 5280 allows 20. */
const MAX_SERIAL_BYTES = 64;

export interface RevocationEntry {
  /** As `serialOf` returns it. */
  readonly serial: string;
  readonly hasCriticalExtension: boolean;
}

export interface RevocationList {
  /** The list without its entries, so its own `verify` fails. */
  readonly header: X509Crl;
  /** What the issuer has signed. */
  readonly signed: Buffer;
  /** Decodes the entries as they are asked for. Throws at a malformed one. */
  readonly entries: () => IteratorObject<RevocationEntry>;
}

/** Takes DER, or the first list of a text in PEM. Throws if there is none. It verifies nothing. */
export function readRevocationList(bytes: Buffer): RevocationList {
  const [signed, ...signature] = fieldsOf(bytes[0] === SEQUENCE ? bytes : decodePem(bytes.toString("latin1")), 3);
  if (signed === undefined) throw new RangeError("the revocation list is empty");
  const fields = fieldsOf(signed.whole, 7);
  const dateAt = fields.findIndex(({ tag }) => tag === UTC_TIME || tag === GENERALIZED_TIME);
  const revoked = fields.slice(dateAt).find(({ tag }) => tag === SEQUENCE);
  const others = sequenceOf(fields.flatMap((field) => (field === revoked ? [] : [field.whole])));
  const header = sequenceOf([others, ...signature.map(({ whole }) => whole)]);
  if (header.length > MAX_HEADER_BYTES) throw new RangeError("the revocation list's header is too long");
  return {
    header: new X509Crl(new Uint8Array(header)),
    signed: signed.whole,
    entries: () => elementsOf(revoked?.content ?? Buffer.of()).map(({ whole }) => readEntry(whole)),
  };
}

function decodePem(text: string): Buffer {
  const [, rest = ""] = text.split("-----BEGIN X509 CRL-----", 2);
  return Buffer.from(rest.split("-", 1)[0]!, "base64");
}

function readEntry(entry: Buffer): RevocationEntry {
  const [serial, , extensions] = fieldsOf(entry, 3);
  if (serial?.tag !== INTEGER || serial.content.length > MAX_SERIAL_BYTES)
    throw new RangeError("an entry of the revocation list has no serial number");
  const isCritical = (extension: Buffer) =>
    fieldsOf(extension, 3).some(({ tag, content }) => tag === BOOLEAN && content[0] !== 0);
  return {
    serial: formatSerial(serial.content),
    hasCriticalExtension:
      extensions !== undefined && fieldsOf(extensions.whole, 16).some(({ whole }) => isCritical(whole)),
  };
}

/** Some authorities issue negative numbers, although they must not. */
const formatSerial = (integer: Buffer): string =>
  BigInt.asIntN(8 * integer.length, BigInt(`0x${integer.toString("hex")}`)).toString(16);

/** Returns the serial number in lower-case hexadecimal, without leading zeros. */
export const serialOf = ({ serialNumber }: X509Certificate): string =>
  serialNumber.toLowerCase().replace(/^(-?)0+(?=.)/, "$1");
