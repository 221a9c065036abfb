/** The agent's TLS certificate, and the tokens that it accepts. */
import "reflect-metadata";
import { hash, KeyObject, randomBytes } from "node:crypto";
import { hexToBytes } from "@noble/hashes/utils.js";
import { X509CertificateGenerator } from "@peculiar/x509";
import { hpkeSeal } from "../lib/keys/hpke.ts";
import { verifySignature } from "../lib/keys/hybrid.ts";
import {
  auditorTokenInfo,
  certificateDigest,
  maxTokenLifetimeMs,
  tokenDigest,
} from "../protocol/netting/agent-access.ts";
import type { GroupView } from "./chain.ts";
import type { Caller } from "./service.ts";

const dayMs = 86_400_000;
export const renewCertificateMs = dayMs;

/** Returns a self-signed certificate for a week, in PEM, and the agent's signature of it. Its key stays in memory. */
export async function issueCertificate(sign: (digest: Uint8Array) => Promise<Uint8Array>) {
  const signingAlgorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
  const keys = await crypto.subtle.generateKey(signingAlgorithm, true, ["sign", "verify"]);
  const validity = { notBefore: new Date(Date.now() - dayMs), notAfter: new Date(Date.now() + 7 * dayMs) };
  const fields = { name: "CN=netting agent", keys, signingAlgorithm, ...validity };
  const cert = (await X509CertificateGenerator.createSelfSigned(fields, crypto)).toString("pem");
  const key = KeyObject.from(keys.privateKey).export({ type: "pkcs8", format: "pem" });
  return { cert, key, signature: await sign(certificateDigest(cert)) };
}

export function createAuthenticator() {
  let auditor: { readonly key: string; readonly digest: string; readonly sealed: Promise<Uint8Array> } | undefined;
  return {
    /** The auditor's key cannot sign, so the auditor authenticates by decrypting a random token. */
    auditorToken(key: string): Promise<Uint8Array> {
      if (auditor?.key !== key) {
        const token = randomBytes(32).toString("hex");
        // An invalid auditor key must not lock the members out.
        const sealed = hpkeSeal(Buffer.from(key, "base64"), auditorTokenInfo, Buffer.from(token)).catch(
          () => new Uint8Array(0),
        );
        auditor = { key, digest: hash("sha256", `Bearer ${token}`), sealed };
      }
      return auditor.sealed;
    },
    identify({ chainId, group, banks }: GroupView, authorization: string, now: number): Caller {
      if (auditor?.key === group.auditorKey && hash("sha256", authorization) === auditor.digest) return "auditor";
      const [, index, expiry, signature = ""] = /^Bearer (\d{1,2})\.(\d{1,15})\.(.+)$/.exec(authorization) ?? [];
      const member = Number(index);
      const expiresAt = Number(expiry);
      const key = banks[member]?.key;
      if (!key || expiresAt < now || expiresAt > now + maxTokenLifetimeMs) return "anonymous";
      const digest = tokenDigest(chainId, group, member, expiresAt);
      return verifySignature(hexToBytes(key), digest, Buffer.from(signature, "base64")) ? member : "anonymous";
    },
  };
}
