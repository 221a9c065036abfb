/**
 * The authorities that outgoing connections trust. They are given to each client, and never made the default of the
 * process: so they cannot widen whom the swarm's mutual TLS accepts.
 */
import { getCACertificates } from "node:tls";
import { type Route, readRoute } from "./settings.ts";

const certificatesIn = (pem: string): readonly string[] =>
  pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];

/** Returns the system's authorities and the given ones as `ca` of `node:tls`; undefined if only the system's count. */
export function trustedAuthorities({ authorities }: Route = readRoute()): string[] | undefined {
  return authorities.length === 0 ? undefined : [...getCACertificates(), ...authorities.flatMap(certificatesIn)];
}

/** OpenSSL's codes for a certificate that leads to no trusted authority. */
const unknownAuthority: ReadonlySet<string> = new Set([
  "UNABLE_TO_VERIFY_LEAF_SIGNATURE",
  "UNABLE_TO_GET_ISSUER_CERT",
  "UNABLE_TO_GET_ISSUER_CERT_LOCALLY",
  "SELF_SIGNED_CERT_IN_CHAIN",
  "DEPTH_ZERO_SELF_SIGNED_CERT",
  "CERT_SIGNATURE_FAILURE",
]);

/** Says what to do if the handshake with `server` has failed for an unknown authority; otherwise returns undefined. */
export function explainUnknownAuthority(
  { code = "" }: NodeJS.ErrnoException,
  server: string,
  route: Route,
  ownAdvice?: string,
) {
  if (!unknownAuthority.has(code)) return undefined;
  const empty = route.authorities.findIndex((pem) => certificatesIn(pem).length === 0);
  const advice =
    empty < 0
      ? "add it to spec.outgoing.trustedAuthorities"
      : `spec.outgoing.trustedAuthorities[${empty}] holds no certificate in PEM`;
  return `the certificate of ${server} is from an unknown authority (${code}): ${ownAdvice ?? advice}`;
}
