/** Temporary certificates of a control plane and its nodes. */
import "reflect-metadata";
import * as x509 from "@peculiar/x509";
import { type Authority, createAuthority, type IssuedCertificate } from "../../operator/certificates/authority.ts";

const validMs = 7 * 24 * 3_600_000;

export function createPlaneAuthority(): Promise<Authority> {
  return createAuthority({ subject: "CN=control-plane", validMs, now: Date.now });
}

/** Issues a client certificate. `groups` become organizations, as Kubernetes expects. */
export function issueClient(
  authority: Authority,
  name: string,
  groups: readonly string[] = [],
): Promise<IssuedCertificate> {
  return authority.issue({ subject: [`CN=${name}`, ...groups.map((group) => `O=${group}`)].join(","), validMs });
}

/** Issues a server certificate for these names and IP addresses. */
export function issueServer(
  authority: Authority,
  name: string,
  names: readonly string[],
  addresses: readonly string[],
): Promise<IssuedCertificate> {
  return authority.issue({ subject: `CN=${name}`, names, addresses, validMs });
}

/** Keys that sign and verify service account tokens, as PEM: PKCS #8 and SPKI. */
export async function generateTokenKeys(): Promise<{ readonly privateKey: string; readonly publicKey: string }> {
  const algorithm = { name: "ECDSA", namedCurve: "P-256" };
  const keys = await crypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const pkcs8 = await crypto.subtle.exportKey("pkcs8", keys.privateKey);
  const spki = await crypto.subtle.exportKey("spki", keys.publicKey);
  return {
    privateKey: x509.PemConverter.encode(pkcs8, "PRIVATE KEY"),
    publicKey: x509.PemConverter.encode(spki, "PUBLIC KEY"),
  };
}
