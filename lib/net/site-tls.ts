/**
 * TLS between sites. Authorities come from chain state, where a hostile site may publish anything, such as a lookalike
 * that would shadow another site's authority in a shared trust store. So no store ever holds those of two sites.
 */
import { X509Certificate } from "node:crypto";
import type { ConnectionOptions, TLSSocket } from "node:tls";
import { z } from "zod";

/** The certificates that count as a site's. */
export const siteTrustSchema = z.strictObject({
  authorities: z
    .array(z.string())
    .readonly()
    .describe("The site's authorities, DER in base64. Malformed ones are ignored."),
  subjects: z.array(z.string()).readonly().describe("Accepted subjects, RFC 4514."),
});
export type SiteTrust = z.output<typeof siteTrustSchema>;

/** A leaf and three intermediates. */
const maxChainLength = 4;
const clientAuth = "1.3.6.1.5.5.7.3.2";

/** Returns a certificate's subject as in RFC 4514, most specific part first: `CN=gateway,O=Bank A,C=DE`. */
export function subjectOf(certificate: X509Certificate): string {
  // Node returns one part in each line, escaped as in RFC 2253, in the certificate's order; undefined for no part.
  return (certificate.subject ?? "").split("\n").reverse().join(",");
}

/** Returns the well-formed certificates among DER texts in base64. */
export function parseCertificates(encoded: readonly string[]): X509Certificate[] {
  return encoded.flatMap((text) => {
    try {
      const certificate = new X509Certificate(Buffer.from(text, "base64"));
      // A huge RSA exponent would make each check of a signature take milliseconds.
      return (certificate.publicKey.asymmetricKeyDetails?.publicExponent ?? 0n) < 2n ** 32n ? certificate : [];
    } catch {
      return [];
    }
  });
}

export const parsePemCertificates = (pem: string): X509Certificate[] =>
  parseCertificates(pem.match(/(?<=-----BEGIN CERTIFICATE-----)[^-]*/g) ?? []);

/**
 * Returns client options that accept only the site's servers. The subject replaces the host name, so that a site moves
 * without new certificates.
 */
export function pinToSite({ authorities = [], subjects = [] }: Partial<SiteTrust> = {}) {
  return {
    ca: parseCertificates(authorities).map(String),
    allowPartialTrustChain: true,
    checkServerIdentity: (_host, { raw }) =>
      subjects.includes(subjectOf(new X509Certificate(raw)))
        ? undefined
        : new Error("the server's subject is not in its site's profile"),
  } satisfies ConnectionOptions;
}

/** Returns the peer's certificates, leaf first. The handshake has proven possession of the leaf's key, and no more. */
export function presentedChain(socket: Pick<TLSSocket, "getPeerCertificate">): X509Certificate[] {
  const chain: X509Certificate[] = [];
  let next = socket.getPeerCertificate(true);
  while (next?.raw && chain.length < maxChainLength) {
    const [certificate] = parseCertificates([next.raw.toString("base64")]);
    if (!certificate) break;
    chain.push(certificate);
    if (next.issuerCertificate === next) break;
    next = next.issuerCertificate;
  }
  return chain;
}

const isSignedBy = (certificate: X509Certificate, issuer: X509Certificate) =>
  issuer.ca && certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);

/** Returns the start of a client's chain in which each is valid at `now` (ms) and has signed the one before it. */
export function validClientPath(chain: readonly X509Certificate[], now: number): readonly X509Certificate[] {
  const end = chain.findIndex((certificate, at) => {
    const isCurrent = certificate.validFromDate.getTime() <= now && now <= certificate.validToDate.getTime();
    const isForClients = certificate.keyUsage?.includes(clientAuth) ?? true;
    return !(isCurrent && isForClients && (at === 0 || isSignedBy(chain[at - 1]!, certificate)));
  });
  return end < 0 ? chain : chain.slice(0, end);
}

/** Returns whether the key of one of the authorities has signed a certificate of the path. */
export const leadsTo = (path: readonly X509Certificate[], authorities: readonly X509Certificate[]): boolean =>
  path.some((certificate) => authorities.some((authority) => isSignedBy(certificate, authority)));
