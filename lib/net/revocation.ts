/** Revoked client certificates. */
import "reflect-metadata";
import type { X509Certificate as NodeCertificate } from "node:crypto";
import { PemConverter, X509Certificate, X509Crl } from "@peculiar/x509";

const lists = /-----BEGIN X509 CRL-----[^-]*-----END X509 CRL-----\s*/g;

export interface Trusted {
  readonly ca: string;
  /** Revocation lists; absent: none are checked. With them every authority needs one, and none may be out of date. */
  readonly crl?: string[];
}

/** Separates authorities and revocation lists, which may be in one PEM text, for the options of `node:tls`. */
export function trustedBy(pem: string): Trusted {
  // Node reads only the first list of a text.
  const crl = pem.match(lists);
  return { ca: pem.replace(lists, ""), ...(crl && { crl: [...crl] }) };
}

/** Throws when a list cannot be read. */
export const listsIn = ({ crl = [] }: Trusted) =>
  crl.flatMap((list) => PemConverter.decode(list)).map((list) => new X509Crl(list));

/** Returns a test for revoked certificates. Throws when a list cannot be read. */
export function revokedBy(trusted: Trusted): (certificate: NodeCertificate | undefined) => boolean {
  const plain = (serial: string) => serial.toLowerCase().replace(/^0+/, "");
  const revoked = listsIn(trusted).map(({ issuer, entries }) => {
    return { issuer, serials: new Set(entries.map(({ serialNumber }) => plain(serialNumber))) };
  });
  return (certificate) => {
    if (!certificate) return false;
    const listed = revoked.filter(({ serials }) => serials.has(plain(certificate.serialNumber)));
    // Other authorities may have given out the same number.
    return listed.some(({ issuer }) => issuer === new X509Certificate(certificate.toString()).issuer);
  };
}
