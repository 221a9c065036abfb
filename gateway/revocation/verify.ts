/** Decides whether a download is an authority's complete revocation list, and what that says about a certificate. */
import "reflect-metadata";
import { constants, verify, type X509Certificate } from "node:crypto";
import { KeyUsageFlags, KeyUsagesExtension, X509Certificate as ParsedCertificate, type X509Crl } from "@peculiar/x509";
import type { Work } from "../../lib/async/slices.ts";
import { type DerElement, elementsOf, fieldsOf } from "../../lib/net/der.ts";
import { type RevocationList, readRevocationList } from "../../lib/net/revocation-list.ts";

export interface VerifiedList {
  readonly kind: "verified";
  /** Grows with each list of the authority; undefined if it does not number them. */
  readonly number: bigint | undefined;
  /** When it was issued, and when its successor is due; ms since the Unix epoch. */
  readonly thisUpdate: number;
  readonly nextUpdate: number;
  /** It covers only certificates that name one of these distribution points. Undefined: all of the authority's. */
  readonly scope: readonly string[] | undefined;
  /** As `serialOf` returns them. */
  readonly serials: ReadonlySet<string>;
}

/** Why an address has given no list that can be used. */
export interface Unusable {
  readonly kind: "unusable";
  readonly reason: string;
}

export const unusable = (reason: string): Unusable => ({ kind: "unusable", reason });

/** How long a list counts after its successor was due, ms. It leaves a week to mend an authority or its server. */
const GRACE_MS = 7 * 86_400_000;
/** How far an authority's clock may be ahead, ms. */
const MAX_SKEW_MS = 5 * 60_000;

/** Returns until when a list counts, ms since the Unix epoch. */
export const endOf = ({ nextUpdate }: Pick<VerifiedList, "nextUpdate">): number => nextUpdate + GRACE_MS;

const LIST_NUMBER = "2.5.29.20";
const DELTA_INDICATOR = "2.5.29.27";
const ISSUING_DISTRIBUTION_POINT = "2.5.29.28";
const DISTRIBUTION_POINTS = "2.5.29.31";
/** Tags of a distribution point's name, and of `fullName` within it. */
const NAME = 0xa0;
const ONLY_USER_CERTIFICATES = 0x81;

/** `bytes`: DER or PEM. `now`: ms since the Unix epoch. Never throws, and yields after every few entries. */
export function* verifyList(bytes: Buffer, authority: X509Certificate, now: number): Work<VerifiedList | Unusable> {
  try {
    const list = readRevocationList(bytes);
    const { header } = list;
    const fault = whyNotFrom(authority, list) ?? whyPartial(header) ?? whyUntimely(header, now);
    if (fault !== undefined) return unusable(fault);
    const serials = new Set<string>();
    let read = 0;
    for (const { serial, hasCriticalExtension } of list.entries()) {
      if (hasCriticalExtension) return unusable("an entry of the list has a critical extension");
      serials.add(serial);
      if (++read % 64 === 0) yield;
    }
    const [number] = elementsOf(extensionOf(header, LIST_NUMBER) ?? Buffer.of());
    const point = restrictionsOf(header).find(({ tag }) => tag === NAME);
    return {
      kind: "verified",
      number: number && BigInt(`0x${number.content.toString("hex")}`),
      thisUpdate: header.thisUpdate.getTime(),
      nextUpdate: header.nextUpdate!.getTime(),
      scope: point && namesOf(point),
      serials,
    };
  } catch {
    // The parser's message could quote the response.
    return unusable("the response is no revocation list in DER or PEM");
  }
}

function whyNotFrom(authority: X509Certificate, { header, signed }: RevocationList): string | undefined {
  const parsed = new ParsedCertificate(authority.toString());
  if (header.issuer !== parsed.subject) return "the list names another issuer";
  const usages = parsed.getExtension(KeyUsagesExtension)?.usages ?? KeyUsageFlags.cRLSign;
  if ((usages & KeyUsageFlags.cRLSign) === 0) return "the authority's key usage does not include signing lists";
  const { publicKey: key } = authority;
  const algorithm: Partial<X509Crl["signatureAlgorithm"]> = header.signatureAlgorithm;
  const digest = /^(rsa|ec$)/.test(key.asymmetricKeyType ?? "") ? (algorithm.hash?.name ?? "") : null;
  if (digest !== null && !/^SHA-(256|384|512)$/.test(digest))
    return "the list is not signed with SHA-256, SHA-384 or SHA-512";
  const padding = algorithm.name === "RSA-PSS" && { padding: constants.RSA_PKCS1_PSS_PADDING };
  const isSigned = verify(digest, signed, { key, ...padding }, new Uint8Array(header.signature));
  return isSigned ? undefined : "the authority has not signed the list";
}

/** A certificate that such a list lacks may be revoked all the same. */
function whyPartial(header: X509Crl): string | undefined {
  if (header.getExtension(DELTA_INDICATOR)) return "it is a delta list: name the address of the complete one";
  if (restrictionsOf(header).some(({ tag }) => tag !== NAME && tag !== ONLY_USER_CERTIFICATES))
    return "the list is indirect, or only for some reasons or for other certificates than clients'";
  const isUnknown = (type: string) => type !== ISSUING_DISTRIBUTION_POINT && type !== LIST_NUMBER;
  return header.extensions.some(({ critical, type }) => critical && isUnknown(type))
    ? "the list has an unknown critical extension"
    : undefined;
}

function whyUntimely({ thisUpdate, nextUpdate }: X509Crl, now: number): string | undefined {
  if (!nextUpdate) return "the list does not say when the next one is due";
  if (!(thisUpdate.getTime() <= now + MAX_SKEW_MS)) return "the list is dated in the future";
  return now <= endOf({ nextUpdate: nextUpdate.getTime() }) ? undefined : "the list is over a week out of date";
}

function extensionOf(holder: X509Crl | ParsedCertificate, wanted: string): Buffer | undefined {
  const extension = holder.extensions.find(({ type }) => type === wanted);
  return extension && Buffer.from(extension.value);
}

function restrictionsOf(header: X509Crl): readonly DerElement[] {
  const value = extensionOf(header, ISSUING_DISTRIBUTION_POINT);
  return value ? fieldsOf(value, 6) : [];
}

/** Returns a distribution point's full names, each as its encoding in base64. */
function namesOf(point: DerElement): string[] {
  const [name] = elementsOf(point.content);
  return name?.tag === NAME ? Array.from(elementsOf(name.content), ({ whole }) => whole.toString("base64")) : [];
}

/** Returns the certificate's distribution points, as in `VerifiedList.scope`; none if they cannot be read. */
export function distributionPointsOf(certificate: X509Certificate): readonly string[] {
  try {
    const value = extensionOf(new ParsedCertificate(certificate.toString()), DISTRIBUTION_POINTS);
    return (value ? fieldsOf(value, 64) : []).flatMap(({ whole }) => {
      const [name, ...restrictions] = fieldsOf(whole, 3);
      return name?.tag === NAME && restrictions.length === 0 ? namesOf(name) : [];
    });
  } catch {
    return [];
  }
}

/** Returns whether the first list of an authority was issued before the second. */
export function isOlder(one: VerifiedList, other: VerifiedList): boolean {
  if (one.number !== undefined && other.number !== undefined && one.number !== other.number)
    return one.number < other.number;
  // Dates have whole seconds, so two lists without numbers can have the same.
  return one.thisUpdate === other.thisUpdate
    ? one.serials.size < other.serials.size
    : one.thisUpdate < other.thisUpdate;
}
