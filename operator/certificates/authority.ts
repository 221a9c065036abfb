/** A certificate authority: a self-signed key pair and the certificates it issues. Keys are ECDSA on P-256, in PEM. */
import "reflect-metadata";
import { randomBytes } from "node:crypto";
import * as x509 from "@peculiar/x509";

/** A certificate and its private key, in PEM. */
export interface IssuedCertificate {
  readonly certificate: string;
  /** PKCS #8. */
  readonly key: string;
}

export interface CertificateRequest {
  /** RFC 4514, most specific part first: `CN=quickstart,O=payments`. */
  readonly subject: string;
  /** DNS names of a server; without names and addresses the certificate is only for a client. */
  readonly names?: readonly string[];
  /** IP addresses of a server. */
  readonly addresses?: readonly string[];
  readonly validMs: number;
}

export interface Authority extends IssuedCertificate {
  readonly issue: (request: CertificateRequest) => Promise<IssuedCertificate>;
}

export interface AuthorityOptions {
  /** RFC 4514. */
  readonly subject: string;
  readonly validMs: number;
  /** Wall clock, ms since the Unix epoch. */
  readonly now: () => number;
}

const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
/**
 * How long before its issue a certificate becomes valid, ms, so that a clock that is behind or stepped back accepts it.
 */
const backdateMs = 3_600_000;
const serverUse = "1.3.6.1.5.5.7.3.1";
const clientUse = "1.3.6.1.5.5.7.3.2";

/** Creates an authority with a new key. */
export async function createAuthority(options: AuthorityOptions): Promise<Authority> {
  return authorityOf(await generateKeys(), options);
}

/**
 * Opens an authority with an existing key, PKCS #8 in PEM; undefined when it is not a P-256 key. The authority's
 * certificate is signed anew: peers that trust another one with the same key and subject accept everything it issues.
 */
export async function openAuthority(key: string, options: AuthorityOptions): Promise<Authority | undefined> {
  try {
    const [der] = x509.PemConverter.decode(key);
    if (!der) return undefined;
    const privateKey = await crypto.subtle.importKey("pkcs8", der, algorithm, true, ["sign"]);
    // The public half of an ECDSA key is its point, which is the JWK without the secret scalar.
    const { d: _, key_ops: __, ...point } = await crypto.subtle.exportKey("jwk", privateKey);
    const publicKey = await crypto.subtle.importKey("jwk", point, algorithm, true, ["verify"]);
    return await authorityOf({ privateKey, publicKey }, options);
  } catch {
    return undefined;
  }
}

// Passes Web Crypto explicitly, because @libp2p/tls changes the default of @peculiar/x509 when it is loaded.
async function authorityOf(keys: CryptoKeyPair, { subject, validMs, now }: AuthorityOptions): Promise<Authority> {
  const identifier = await x509.SubjectKeyIdentifierExtension.create(keys.publicKey, false, crypto);
  const own = await x509.X509CertificateGenerator.createSelfSigned(
    {
      ...validity(now(), validMs),
      name: subject,
      keys,
      signingAlgorithm: algorithm,
      extensions: [
        new x509.BasicConstraintsExtension(true, 0, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.digitalSignature, true),
        identifier,
      ],
    },
    crypto,
  );
  return {
    certificate: own.toString("pem"),
    key: await privatePem(keys),
    async issue({ subject: wanted, names = [], addresses = [], validMs: wantedMs }) {
      const issued = await generateKeys();
      const served: x509.JsonGeneralName[] = [
        ...addresses.map((value) => ({ type: "ip", value }) as const),
        ...names.map((value) => ({ type: "dns", value }) as const),
      ];
      const certificate = await x509.X509CertificateGenerator.create(
        {
          ...validity(now(), wantedMs),
          subject: wanted,
          issuer: own.subject,
          publicKey: issued.publicKey,
          signingKey: keys.privateKey,
          signingAlgorithm: algorithm,
          extensions: [
            new x509.BasicConstraintsExtension(false, undefined, true),
            new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
            new x509.ExtendedKeyUsageExtension(served.length > 0 ? [serverUse, clientUse] : [clientUse]),
            new x509.AuthorityKeyIdentifierExtension(identifier.keyId),
            ...(served.length > 0 ? [new x509.SubjectAlternativeNameExtension(served)] : []),
          ],
        },
        crypto,
      );
      return { certificate: certificate.toString("pem"), key: await privatePem(issued) };
    },
  };
}

const generateKeys = () => crypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);

async function privatePem(keys: CryptoKeyPair): Promise<string> {
  return x509.PemConverter.encode(await crypto.subtle.exportKey("pkcs8", keys.privateKey), "PRIVATE KEY");
}

const validity = (now: number, validMs: number) => ({
  // The leading byte keeps the number positive and non-zero.
  serialNumber: `01${randomBytes(8).toString("hex")}`,
  notBefore: new Date(now - backdateMs),
  notAfter: new Date(now + validMs),
});
