/** The file of a site's own authorities, with the lists of the certificates that they have revoked. */
import "reflect-metadata";
import type { X509Certificate as NodeCertificate } from "node:crypto";
import { checkServerIdentity, type DetailedPeerCertificate, type PeerCertificate } from "node:tls";
import { X509Certificate } from "@peculiar/x509";
import { readRevocationList, serialOf } from "./revocation-list.ts";
import { presentedChain } from "./site-tls.ts";

const crlPattern = /-----BEGIN X509 CRL-----[^-]*-----END X509 CRL-----\s*/g;

export interface TrustStore {
  /** The authorities alone, for `node:tls`. Given the lists too, it would refuse every peer once one is out of date. */
  readonly ca: string;
  /** Returns whether a list has one of a peer's certificates. A list counts whatever its dates are. */
  readonly isRevoked: (chain: readonly NodeCertificate[]) => boolean;
}

/**
 * Separates authorities and revocation lists, which may be in one PEM text. Throws if the text has no authority, has a
 * list that cannot be read, or ends inside a block, as a file does while it is being rewritten.
 */
export function parseTrustStore(pem: string): TrustStore {
  if (!/-----END [A-Z0-9 ]*CERTIFICATE-----/.test(pem)) throw new Error("the CA file has no certificate");
  if (!/-----END [A-Z0-9 ]+-----/.test(pem.slice(pem.lastIndexOf("-----BEGIN"))))
    throw new Error("the CA file is truncated");
  const lists = Array.from(pem.match(crlPattern) ?? [], (text) => {
    const { header, entries } = readRevocationList(Buffer.from(text));
    return { issuer: header.issuer, serials: new Set(entries().map(({ serial }) => serial)) };
  });
  const isListed = (certificate: NodeCertificate) =>
    lists.some(({ issuer, serials }) => serials.has(serialOf(certificate)) && mayBeFrom(issuer, certificate));
  return { ca: pem.replace(crlPattern, ""), isRevoked: (chain) => chain.some(isListed) };
}

/** Other authorities may have given out the same number. A certificate that cannot be read gets no benefit of doubt. */
function mayBeFrom(issuer: string, certificate: NodeCertificate): boolean {
  try {
    return new X509Certificate(certificate.toString()).issuer === issuer;
  } catch {
    return true;
  }
}

/** Returns a client's options that accept only unrevoked servers of these authorities. Throws like `parseTrustStore`. */
export function trustServers(pem: string, checkName = checkServerIdentity) {
  const { ca, isRevoked } = parseTrustStore(pem);
  function check(host: string, peer: PeerCertificate): Error | undefined {
    // Node passes the certificate with its issuers.
    const chain = presentedChain({ getPeerCertificate: () => peer as DetailedPeerCertificate });
    return isRevoked(chain) ? new Error("the server's certificate is revoked") : checkName(host, peer);
  }
  return { ca, checkServerIdentity: check };
}
