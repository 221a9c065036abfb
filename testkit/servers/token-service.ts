/**
 * AssumeRoleWithWebIdentity of AWS STS. It verifies a token's signature, expiry, audience and subject. versitygw has such
 * a service too, but fetches an issuer's keys only from public addresses.
 */
import { createPublicKey, verify, type webcrypto } from "node:crypto";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { listenLocally } from "../../lib/testing/free-port.ts";

/** An issuer's public keys of RS256 or ES256, as an API server serves them at /openid/v1/jwks. */
export interface Jwks {
  readonly keys: readonly webcrypto.JsonWebKey[];
}

export interface Role {
  /** Service accounts that may assume it, as `NAMESPACE:NAME`. */
  readonly accounts: readonly string[];
  readonly credentials: { readonly accessKeyId: string; readonly secretAccessKey: string };
}

export interface TokenServiceOptions {
  readonly jwks: () => Jwks | Promise<Jwks>;
  /** By their ARNs. */
  readonly roles: ReadonlyMap<string, Role>;
  /** How long credentials are said to last. Default: an hour. */
  readonly sessionSeconds?: number | undefined;
}

const audience = "sts.amazonaws.com";

class Refusal extends Error {
  readonly code: string;
  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

/** Returns the subject of a valid token. */
function verifyToken(token: string, { keys }: Jwks): string {
  const [header = "", payload = "", signature = ""] = token.split(".");
  const isSignedBy = (key: webcrypto.JsonWebKey) =>
    verify(
      "sha256",
      Buffer.from(`${header}.${payload}`),
      // That is how JWS writes a signature of ECDSA. RSA has only one form.
      { key: createPublicKey({ key, format: "jwk" }), dsaEncoding: "ieee-p1363" },
      Buffer.from(signature, "base64url"),
    );
  if (!keys.some(isSignedBy)) throw new Refusal("InvalidIdentityToken", "The signature of the token is not valid");
  const { sub, aud, exp } = JSON.parse(Buffer.from(payload, "base64url").toString());
  if (!(exp * 1_000 > Date.now())) throw new Refusal("ExpiredTokenException", "Token expired");
  if (![aud].flat().includes(audience)) throw new Refusal("InvalidIdentityToken", "Incorrect token audience");
  return sub;
}

/** Listens on the loopback address. */
export async function startTokenService({ jwks, roles, sessionSeconds = 3_600 }: TokenServiceOptions) {
  const grants: { readonly role: string; readonly subject: string }[] = [];

  async function assumeRole(form: URLSearchParams): Promise<string> {
    if (form.get("Action") !== "AssumeRoleWithWebIdentity") throw new Refusal("InvalidAction", "Unknown action");
    const subject = verifyToken(form.get("WebIdentityToken") ?? "", await jwks());
    const arn = form.get("RoleArn") ?? "";
    const role = roles.get(arn);
    if (!role?.accounts.some((account) => subject === `system:serviceaccount:${account}`))
      throw new Refusal("AccessDenied", "Not authorized to perform sts:AssumeRoleWithWebIdentity");
    grants.push({ role: arn, subject });
    const credentials = [
      element("AccessKeyId", role.credentials.accessKeyId),
      element("SecretAccessKey", role.credentials.secretAccessKey),
      element("Expiration", new Date(Date.now() + 1_000 * sessionSeconds).toISOString()),
    ];
    const result = element("AssumeRoleWithWebIdentityResult", element("Credentials", ...credentials));
    return element("AssumeRoleWithWebIdentityResponse", result);
  }

  const server = createServer(async (request, response) => {
    response.setHeader("content-type", "text/xml");
    try {
      response.end(await assumeRole(new URLSearchParams(await text(request))));
    } catch (error) {
      const { code, message } = error instanceof Refusal ? error : new Refusal("InternalFailure", String(error));
      const fault = element("Error", element("Type", "Sender"), element("Code", code), element("Message", message));
      response.writeHead(code === "AccessDenied" ? 403 : 400).end(element("ErrorResponse", fault));
    }
  });
  return { port: await listenLocally(server), grants, [Symbol.dispose]: () => server.close().closeAllConnections() };
}

const element = (name: string, ...content: readonly string[]) => `<${name}>${content.join("")}</${name}>`;
