import { X509Certificate } from "node:crypto";
import { expect, test } from "vitest";
import { type Authority, createCrl, issueCertificate, makeAuthority } from "../testing/certificates.ts";
import { parseTrustStore } from "./certificate-revocation.ts";

test("an authority's list revokes its own certificates, and none of another's with the same number", async () => {
  const [own, other] = await Promise.all([makeAuthority("CN=one, O=Bank"), makeAuthority("CN=other, O=Bank")]);
  const issued = await issueCertificate(own, "CN=gateway");
  const revokes = async (authority: Authority) =>
    parseTrustStore(authority.cert + (await createCrl(authority, issued))).isRevoked([
      new X509Certificate(issued.cert),
    ]);
  expect([await revokes(own), await revokes(other)]).toEqual([true, false]);
});

test("a CA file that is being rewritten is refused", async () => {
  const authority = await makeAuthority();
  const [cert, crl] = [authority.cert.trim(), await createCrl(authority, await issueCertificate(authority, "CN=a"))];
  for (let length = 0; length < cert.length; length++)
    expect(() => parseTrustStore(cert.slice(0, length))).toThrow("no certificate");
  for (let length = "-----BEGIN".length; length < crl.trim().length; length++)
    expect(() => parseTrustStore(`${cert}\n${crl.slice(0, length)}`)).toThrow("truncated");
});
