/** Tokens of service accounts, with the claims that Kubernetes gives them. A token service verifies them by `devnetJwks`. */
import { createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject, sign } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

export interface TokenRequest {
  readonly namespace: string;
  readonly account: string;
  readonly audience: string;
  readonly expirationSeconds: number;
}

const keyId = "devnet";

/** The key is made at its first use. It is kept, so that tokens stay valid when the devnet restarts. */
function signingKey(directory: string): KeyObject {
  const file = join(directory, "service-accounts.key");
  if (!existsSync(file)) {
    const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2_048 });
    mkdirSync(directory, { recursive: true });
    writeFileSync(file, privateKey.export({ format: "pem", type: "pkcs8" }), { mode: 0o600 });
  }
  return createPrivateKey(readFileSync(file));
}

/** Returns the public keys of the devnet in this directory, as an API server serves them at /openid/v1/jwks. */
export const devnetJwks = (directory: string) => ({
  keys: [{ ...createPublicKey(signingKey(directory)).export({ format: "jwk" }), kid: keyId, alg: "RS256", use: "sig" }],
});

/** Returns a JWT. It stays the same for half of its life, so that its file is rarely written. */
export function issueToken(directory: string, request: TokenRequest, nowMs: number): string {
  const { namespace, account, audience, expirationSeconds } = request;
  const halfLife = Math.ceil(expirationSeconds / 2);
  const iat = Math.floor(nowMs / 1_000 / halfLife) * halfLife;
  const sub = `system:serviceaccount:${namespace}:${account}`;
  const claims = { iss: "https://kubernetes.default.svc", sub, aud: [audience], iat, exp: iat + expirationSeconds };
  const signed = [{ alg: "RS256", kid: keyId }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  return `${signed}.${sign("sha256", Buffer.from(signed), signingKey(directory)).toString("base64url")}`;
}
