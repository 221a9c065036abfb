/** A certificate authority for tests of mutual TLS. */
import "reflect-metadata";
import * as x509 from "@peculiar/x509";

const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };

/** Certificate and key in PEM. */
export interface Issued {
  readonly cert: string;
  readonly key: string;
}
export interface Authority extends Issued {
  readonly certificate: x509.X509Certificate;
  readonly keys: CryptoKeyPair;
}

async function pem(keys: CryptoKeyPair): Promise<string> {
  return x509.PemConverter.encode(await crypto.subtle.exportKey("pkcs8", keys.privateKey), "PRIVATE KEY");
}

/** Self-signed without a parent. With `isCa` false its certificate does not allow it to issue any. */
export async function makeAuthority(name = "CN=authority", parent?: Authority, isCa = true): Promise<Authority> {
  const keys = await crypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const extensions = [new x509.BasicConstraintsExtension(isCa, isCa ? 1 : undefined, true)];
  const certificate = await x509.X509CertificateGenerator.create(
    {
      serialNumber: "01",
      subject: name,
      issuer: parent?.certificate.subject ?? name,
      publicKey: keys.publicKey,
      signingKey: (parent?.keys ?? keys).privateKey,
      signingAlgorithm: algorithm,
      extensions,
    },
    crypto,
  );
  return { certificate, keys, cert: certificate.toString("pem"), key: await pem(keys) };
}

let issued = 10;

/** Issues a certificate for the loopback address, or for these DNS names. */
export async function issueCertificate(
  authority: Authority,
  subject: string,
  dns?: string | readonly string[],
): Promise<Issued> {
  const keys = await crypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const certificate = await x509.X509CertificateGenerator.create(
    {
      serialNumber: String(++issued).padStart(4, "0"),
      subject,
      issuer: authority.certificate.subject,
      publicKey: keys.publicKey,
      signingKey: authority.keys.privateKey,
      signingAlgorithm: algorithm,
      extensions: [
        new x509.SubjectAlternativeNameExtension(
          dns === undefined
            ? [{ type: "ip", value: "127.0.0.1" }]
            : [dns].flat().map((value) => ({ type: "dns" as const, value })),
        ),
      ],
    },
    crypto,
  );
  return { cert: certificate.toString("pem"), key: await pem(keys) };
}

/** Returns the authority's list of revoked certificates, PEM. It is a year out of date, which a site's own list may be. */
export async function createCrl(authority: Authority, ...certificates: readonly Issued[]): Promise<string> {
  const entries = certificates.map(({ cert }) => ({ serialNumber: new x509.X509Certificate(cert).serialNumber }));
  const [now, day] = [Date.now(), 86_400_000];
  const list = await x509.X509CrlGenerator.create(
    {
      issuer: authority.certificate.subject,
      thisUpdate: new Date(now - 366 * day),
      nextUpdate: new Date(now - 365 * day),
      signingAlgorithm: algorithm,
      signingKey: authority.keys.privateKey,
      entries,
    },
    crypto,
  );
  // `toString` writes another label, which OpenSSL does not accept.
  return x509.PemConverter.encode(list.rawData, "X509 CRL");
}

/** Returns the access of a bank with one authority, and one system that reads and pays. `subject`: RFC 4514. */
export const systemAccess = (authority: string, subject: string) => ({
  authorities: [{ name: "ca", certificate: authority }],
  principals: [{ name: "payments", roles: ["read", "pay"] as ("read" | "pay")[], subjects: [subject] }],
});
