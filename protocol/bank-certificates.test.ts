import "reflect-metadata";
import { X509Certificate } from "node:crypto";
import * as x509 from "@peculiar/x509";
import { expect, test } from "vitest";
import { issueCertificate, makeAuthority, systemAccess } from "../lib/testing/certificates.ts";
import { indexAccess, isInForce, readClientCertificate } from "./bank-certificates.ts";

const root = await makeAuthority();
const day = 86_400_000;
const grantsOf = (certificate: string | Buffer, authority = root.cert) =>
  indexAccess([[0, systemAccess(authority, "CN=a")]])(readClientCertificate(new X509Certificate(certificate)));

async function issue(changes: object): Promise<string> {
  const { publicKey } = (await makeAuthority()).keys;
  const names = { subject: "CN=a", issuer: root.certificate.subject };
  const signing = { signingKey: root.keys.privateKey, signingAlgorithm: { name: "ECDSA", hash: "SHA-256" } };
  return (
    await x509.X509CertificateGenerator.create({ ...names, ...signing, publicKey, ...changes }, crypto)
  ).toString();
}

test("a certificate counts only while both it and its authority are valid", async () => {
  const now = Date.now();
  const [grant] = grantsOf(await issue({ notBefore: new Date(now + day), notAfter: new Date(now + 999 * day) }));
  expect([0, 2, 500].map((days) => isInForce(grant!, now + days * day))).toEqual([false, true, false]);
});

test("a server's certificate, and one that is signed with SHA-1, count for nothing", async () => {
  const usage = (oid: string) => ({ extensions: [new x509.ExtendedKeyUsageExtension([oid])] });
  const variants = [
    usage(x509.ExtendedKeyUsage.clientAuth),
    usage(x509.ExtendedKeyUsage.serverAuth),
    { signingAlgorithm: { name: "ECDSA", hash: "SHA-1" } },
  ];
  expect((await Promise.all(variants.map(issue))).map((each) => grantsOf(each).length)).toEqual([1, 0, 0]);
});

test("a certificate that is no authority's vouches for nobody", async () => {
  const leaf = await makeAuthority("CN=leaf", undefined, false);
  expect(grantsOf((await issueCertificate(leaf, "CN=a")).cert, leaf.cert)).toEqual([]);
});

test("a certificate with any byte changed counts for nothing, and throws no error of its own", async () => {
  const { raw } = new X509Certificate(await issue({}));
  const find = indexAccess([[0, systemAccess(root.cert, "CN=a")]]);
  const damaged = [...raw.keys()].flatMap((at) => {
    try {
      return new X509Certificate(raw.with(at, raw[at]! ^ 0x10));
    } catch {
      // The handshake would have refused it.
      return [];
    }
  });
  expect(damaged.length).toBeGreaterThan(100);
  expect(damaged.flatMap((each) => find(readClientCertificate(each)))).toEqual([]);
});
