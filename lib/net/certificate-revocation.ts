/** Revoked client certificates. */
import "reflect-metadata";
import type { X509Certificate as NodeCertificate } from "node:crypto";
import { PemConverter, X509Certificate, X509Crl } from "@peculiar/x509";

const crlPattern = /-----BEGIN X509 CRL-----[^-]*-----END X509 CRL-----\s*/g;

export interface TrustStore {
  readonly ca: string;
  /** Revocation lists; absent: none are checked. With them every authority needs one, and none may be out of date. */
  readonly crl?: string[];
}

/**
 * Separates authorities and revocation lists, which may be in one PEM text, for the options of `node:tls`. Throws if
 * the text has no authority or ends inside a block, as a file does while it is being rewritten.
 */
export function parseTrustStore(pem: string): TrustStore {
  if (!/-----END [A-Z0-9 ]*CERTIFICATE-----/.test(pem)) throw new Error("the CA file has no certificate");
  if (!/-----END [A-Z0-9 ]+-----/.test(pem.slice(pem.lastIndexOf("-----BEGIN"))))
    throw new Error("the CA file is truncated");
  // Node reads only the first list of a text.
  const crl = pem.match(crlPattern);
  return { ca: pem.replace(crlPattern, ""), ...(crl && { crl: [...crl] }) };
}

/** Throws when a list cannot be read. */
const parseCrls = ({ crl = [] }: TrustStore) =>
  crl.flatMap((list) => PemConverter.decode(list)).map((list) => new X509Crl(list));

/** Returns a test for revoked certificates. Throws when a list cannot be read. */
export function createRevocationCheck(trusted: TrustStore): (certificate: NodeCertificate | undefined) => boolean {
  const plain = (serial: string) => serial.toLowerCase().replace(/^0+/, "");
  const revoked = parseCrls(trusted).map(({ issuer, entries }) => {
    return { issuer, serials: new Set(entries.map(({ serialNumber }) => plain(serialNumber))) };
  });
  return (certificate) => {
    if (!certificate) return false;
    const listed = revoked.filter(({ serials }) => serials.has(plain(certificate.serialNumber)));
    // Other authorities may have given out the same number.
    return listed.some(({ issuer }) => issuer === new X509Certificate(certificate.toString()).issuer);
  };
}
