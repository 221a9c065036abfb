/**
 * Decides for which banks' systems and people a client certificate stands, by their access on the chain
 * (docs/concepts/keys.md). TLS has only proved that the client holds the certificate's key.
 */

import { hash, X509Certificate } from "node:crypto";
import {
  type Access,
  type Authority,
  credentialsOf,
  issuersOf,
  type Principal,
} from "./ledger/state/institutions/access.ts";

/** A certificate as a client has shown it. Anyone can put any subject and serial number into one. */
export interface ClientCertificate {
  /** In RFC 4514 form; "" if it has only alternative names. */
  readonly subject: string;
  /** Upper-case hexadecimal, as `openssl x509 -serial` prints it. */
  readonly serial: string;
  /** SHA-256 of the certificate (DER), hexadecimal. */
  readonly fingerprint: string;
  /** Milliseconds since the Unix epoch. */
  readonly expires: number;
  readonly x509: X509Certificate;
}

export const readClientCertificate = (x509: X509Certificate): ClientCertificate => ({
  subject: (x509.subject ?? "").split("\n").reverse().join(","),
  serial: x509.serialNumber,
  fingerprint: hash("sha256", x509.raw),
  expires: x509.validToDate.getTime(),
  x509,
});

/** Returns the hash by which `keys` of a principal names a self-signed certificate. */
export const keyHashOf = ({ publicKey }: X509Certificate): string =>
  hash("sha256", publicKey.export({ type: "spki", format: "der" }));

/** One bank's word for a certificate. */
export interface Grant {
  /** The bank's index. */
  readonly institution: number;
  readonly principal: Principal;
  /** The one that has issued it; absent if it is self-signed. */
  readonly authority?: Authority;
  /** When both the certificate and its authority are valid, ms since the Unix epoch. */
  readonly from: number;
  readonly until: number;
}

export const isInForce = ({ from, until }: Grant, now: number): boolean => from <= now && now <= until;

/** Returns a certificate's grants, whatever the time. Only the first call for a certificate does any work. */
export type FindGrants = (certificate: ClientCertificate) => readonly Grant[];

/** `banks`: each one's index and access. */
export function indexAccess(banks: Iterable<readonly [number, Access | undefined]>): FindGrants {
  const named = Array.from(banks).flatMap(([institution, access = {}]) =>
    (access.principals ?? []).flatMap((principal) =>
      credentialsOf(principal).map((credential) => ({ credential, institution, principal, access })),
    ),
  );
  const byCredential = Map.groupBy(named, ({ credential }) => credential);
  const found = new WeakMap<ClientCertificate, readonly Grant[]>();

  function find(certificate: ClientCertificate): readonly Grant[] {
    const { credential, isSelfSigned, issuers, from } = examine(certificate);
    const until = certificate.expires;
    return (byCredential.get(credential) ?? []).flatMap(({ institution, principal, access }) => {
      if (isSelfSigned) return { institution, principal, from, until };
      if (principal.revokedSerials?.some((serial) => isSameSerial(serial, certificate.serial))) return [];
      return issuersOf(access, principal).flatMap((authority) => {
        const issuer = parseAuthority(authority);
        if (issuer === undefined) return [];
        if (!issuers.has(authority.certificate))
          issuers.set(authority.certificate, hasIssued(issuer, certificate.x509));
        if (!issuers.get(authority.certificate)) return [];
        const [begins, ends] = [issuer.validFromDate.getTime(), issuer.validToDate.getTime()];
        return { institution, principal, authority, from: Math.max(from, begins), until: Math.min(until, ends) };
      });
    });
  }

  return (certificate) => {
    let grants = found.get(certificate);
    if (grants === undefined) {
      grants = find(certificate);
      found.set(certificate, grants);
    }
    return grants;
  };
}

const isSameSerial = (one: string, other: string) =>
  one.replace(/^0+/, "").toUpperCase() === other.replace(/^0+/, "").toUpperCase();

/** What does not depend on the chain. */
interface Examined {
  /** The key's hash or the subject; "" if the certificate is unfit, since no principal names that. */
  readonly credential: string;
  readonly isSelfSigned: boolean;
  readonly from: number;
  /** By an authority's certificate in PEM: whether it has issued this one. */
  readonly issuers: Map<string, boolean>;
}

const examined = new WeakMap<ClientCertificate, Examined>();

/**
 * A certificate counts either by its key or by its subject. If it counted by both, a bank could name the other half of
 * a rival's certificate, and make it ambiguous.
 */
function examine(certificate: ClientCertificate): Examined {
  let result = examined.get(certificate);
  if (result !== undefined) return result;
  const { x509, subject } = certificate;
  const isFit = whyUnfit(certificate) === undefined;
  const isSelfSigned = isFit && x509.subject === x509.issuer && x509.verify(x509.publicKey);
  // Every subject has an `=`, so it is never taken for a key's hash.
  const credential = isFit ? (isSelfSigned ? keyHashOf(x509) : subject) : "";
  result = { credential, isSelfSigned, from: x509.validFromDate.getTime(), issuers: new Map() };
  examined.set(certificate, result);
  return result;
}

/** RFC 5280, section 4.2.1.12. */
const CLIENT_AUTHENTICATION = "1.3.6.1.5.5.7.3.2";

/** Returns why no bank's access can make this certificate count; undefined if one can. */
export function whyUnfit({ x509 }: ClientCertificate): string | undefined {
  if (x509.keyUsage?.includes(CLIENT_AUTHENTICATION) === false)
    return "the certificate's extended key usage does not include client authentication";
  try {
    const { modulusLength = 2_048 } = x509.publicKey.asymmetricKeyDetails ?? {};
    if (modulusLength < 2_048) return "the certificate's key has fewer than 2,048 bits";
  } catch {
    return "the certificate's key cannot be read";
  }
  return /md5|sha1/i.test(x509.signatureAlgorithm ?? "") ? "the certificate is signed with MD5 or SHA-1" : undefined;
}

const hasIssued = (issuer: X509Certificate, leaf: X509Certificate) =>
  leaf.checkIssued(issuer) && leaf.verify(issuer.publicKey);

const parsed = new WeakMap<object, X509Certificate | undefined>();

/** Returns undefined unless it is an authority's certificate. The ledger takes any text in PEM, so this never throws. */
export function parseAuthority(authority: Pick<Authority, "name" | "certificate">): X509Certificate | undefined {
  if (!parsed.has(authority)) {
    try {
      const certificate = new X509Certificate(authority.certificate);
      // Reading the key throws if its algorithm is unknown.
      parsed.set(authority, certificate.ca && certificate.publicKey ? certificate : undefined);
    } catch {
      parsed.set(authority, undefined);
    }
  }
  return parsed.get(authority);
}
