/** What a gateway reports as deadlines (lib/service/deadlines.ts). Only the metrics port shows them, and no bank's port. */
import { secretDeadlines, validityOf } from "../../lib/service/certificate-deadlines.ts";
import { type Deadline, unreadable } from "../../lib/service/deadlines.ts";
import { type ClientCertificate, type Grant, parseAuthority } from "../../protocol/bank-certificates.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { RULES_CHECKED_UNTIL } from "../iso20022/built-in-releases.ts";
import type { GatewayConfig } from "../runtime/config.ts";
import { signerDeadlines } from "../runtime/header-certificates.ts";
import type { Metrics } from "../runtime/metrics.ts";

const accessOf = (directory: Directory | undefined, bic: string) =>
  directory?.institutions.get(directory.institution(bic) ?? -1)?.policy?.access;

/** Returns a function that lists the deadlines of the settings and of the served banks. `directory`: the hub's. */
export function deadlinesOfBanks(config: GatewayConfig, directory: () => Directory | undefined): () => Deadline[] {
  const { institutions, schemeReleases } = config;
  const until = Date.parse(schemeReleases?.checkedUntil ?? RULES_CHECKED_UNTIL) || 0;
  const rules: Deadline = { kind: "scheme-rules", party: "", name: "checkedUntil", until };
  const signers = institutions.flatMap(({ bic, signedHeaders }) =>
    signedHeaders ? signerDeadlines(bic, signedHeaders) : [],
  );
  function ofBank({ bic: party, screening }: GatewayConfig["institutions"][number]): Deadline[] {
    const authorities = (accessOf(directory(), party)?.authorities ?? []).map((authority): Deadline => {
      const parsed = parseAuthority(authority);
      return { kind: "bank-authority", party, name: authority.name, ...(parsed ? validityOf(parsed) : unreadable) };
    });
    const folder = screening?.secretFolder;
    // The Secret's `ca.crt` counts as a part of the service's chain, if the service uses it.
    const client = folder ? secretDeadlines({ kind: "screening-client", party }, folder, ["tls.crt"]) : [];
    return [...authorities, ...client];
  }
  return () => [rules, ...signers, ...institutions.flatMap(ofBank)];
}

/** When each connection's grant was last noted, so that a request costs only this lookup. */
const notedAt = new WeakMap<Grant, number>();
const NOTE_INTERVAL_MS = 60_000;

/** Notes the certificate with which a bank's system or person calls: the chain knows only its subject or key. */
export function noteCaller(
  { sightings }: Metrics,
  bic: string,
  grant: Grant,
  { x509 }: ClientCertificate,
  now: number,
) {
  if (now - (notedAt.get(grant) ?? 0) < NOTE_INTERVAL_MS) return;
  notedAt.set(grant, now);
  const { name, roles } = grant.principal;
  const kind = roles.includes("pay") ? "bank-system" : "bank-person";
  sightings.note({ kind, party: bic, name, ...validityOf(x509) }, now);
}

/** Forgets the certificates of those whom their bank has revoked, so that a bank has no more than it has principals. */
export function forgetRevokedCallers({ sightings }: Metrics, directory: Directory, now: number): void {
  sightings.list(
    now,
    ({ kind, party, name }) =>
      (kind !== "bank-system" && kind !== "bank-person") ||
      (accessOf(directory, party)?.principals ?? []).some((principal) => principal.name === name),
  );
}
