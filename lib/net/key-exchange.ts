/** The TLS key exchange groups of all programs. Hybrids with ML-KEM protect recorded traffic from a quantum computer. */
import tls from "node:tls";

const hybridGroups = "X25519MLKEM768:SecP256r1MLKEM768:SecP384r1MLKEM1024";

/** TLS options between the swarm's own programs. */
export const hybridOnly = { ecdhCurve: hybridGroups, minVersion: "TLSv1.3" } as const;

/**
 * TLS options towards other software. In OpenSSL 3.5 a slash ranks groups and a colon does not: without the slash, a
 * client that supports a hybrid but begins with X25519 would stay there.
 */
export const hybridPreferred = {
  ecdhCurve: `${hybridGroups}/X25519:P-256:P-384:P-521`,
  minVersion: "TLSv1.2",
} as const;

/** Set from `spec.tls.keyExchange`. */
export const keyExchangeVariable = "SWARM_KEY_EXCHANGE";

/**
 * Sets the defaults of this process, so that they also reach `fetch` and the clients of object stores and databases.
 * Call it before the first connection. Throws for an unknown policy.
 */
export function applyKeyExchangePolicy(policy = process.env[keyExchangeVariable] ?? "PreferHybrid"): void {
  if (policy !== "PreferHybrid" && policy !== "RequireHybrid")
    throw new Error(`${keyExchangeVariable} must be PreferHybrid or RequireHybrid`);
  const { ecdhCurve, minVersion } = policy === "RequireHybrid" ? hybridOnly : hybridPreferred;
  tls.DEFAULT_ECDH_CURVE = ecdhCurve;
  tls.DEFAULT_MIN_VERSION = minVersion;
}

/** Explains a server's handshake error if the client offered no accepted group; otherwise returns undefined. */
export const explainKeyExchangeFailure = ({ code }: NodeJS.ErrnoException): string | undefined =>
  code === "ERR_SSL_NO_SUITABLE_KEY_SHARE"
    ? "the client offers no accepted key exchange: enable X25519MLKEM768"
    : undefined;
