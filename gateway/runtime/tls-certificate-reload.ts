/** Hot reload of TLS certificates that are renewed in place. */
import { X509Certificate } from "node:crypto";
import type { Logger } from "pino";
import { parseCrls, parseTrustStore } from "../../lib/net/certificate-revocation.ts";
import { followTls, type TlsFiles, type TlsPems } from "../../lib/service/tls-files.ts";

/**
 * Returns when renewal of the certificate or of a revocation list is overdue, seconds since the Unix epoch: after
 * expiry no client can connect. `Infinity` without lists. Throws if a list cannot be read.
 */
export function renewalDeadlines({ cert, ca }: TlsPems) {
  const lists = new Map<string, number>();
  for (const { issuer, thisUpdate, nextUpdate } of parseCrls(parseTrustStore(ca)))
    lists.set(issuer, Math.max(lists.get(issuer) ?? 0, overdueAt(thisUpdate, nextUpdate, leadMs.list)));
  return { certificate: certificateRenewalDeadline(cert), "revocation-list": Math.min(...lists.values()) };
}

/** Returns when a new certificate is overdue, seconds since the Unix epoch. */
export function certificateRenewalDeadline(cert: string): number {
  const { validFromDate, validToDate } = new X509Certificate(cert);
  return overdueAt(validFromDate, validToDate, leadMs.certificate);
}

/** Lead time before expiry. Authorities publish a list as late as half a day before the old one expires. */
const leadMs = { certificate: 2 * 86_400_000, list: 6 * 3_600_000 };

/** Seconds since the Unix epoch. Short-lived material is overdue in the last twentieth of its lifetime. */
function overdueAt(from: Date, to: Date | undefined, maxLeadMs: number): number {
  if (to === undefined) return Number.POSITIVE_INFINITY;
  return (to.getTime() - Math.min(maxLeadMs, (to.getTime() - from.getTime()) / 20)) / 1_000;
}

/** Calls `use` with each usable renewal, until the returned function is called. */
export function watchTlsFiles(
  files: () => TlsFiles,
  use: (pems: TlsPems) => void,
  log: Logger,
  intervalMs?: number,
): () => void {
  const onRenewed = (pems: TlsPems) => {
    use(pems);
    log.info({ file: files().cert }, "certificate-renewed");
  };
  const onUnusable = (error: string) => log.warn({ error }, "certificate-unusable");
  return followTls(files, { onRenewed, onUnusable }).watch(intervalMs);
}
