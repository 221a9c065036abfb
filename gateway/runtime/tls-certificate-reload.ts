/** Hot reload of TLS certificates that are renewed in place. */
import { X509Certificate } from "node:crypto";
import type { Logger } from "pino";
import { followTls, type TlsFiles, type TlsPems } from "../../lib/service/tls-files.ts";
import { parseAuthority } from "../../protocol/bank-certificates.ts";

/** Returns when the first of these must have been replaced, seconds since the Unix epoch; 0 if one is no authority's. */
export function authoritiesDeadline(authorities: readonly Parameters<typeof parseAuthority>[0][]): number {
  return authorities.reduce((first, authority) => {
    const parsed = parseAuthority(authority);
    return Math.min(first, parsed ? overdueAt(parsed.validFromDate, parsed.validToDate, leadMs.authority) : 0);
  }, Number.POSITIVE_INFINITY);
}

/** Returns when a new certificate is overdue, seconds since the Unix epoch. */
export function certificateRenewalDeadline(cert: string): number {
  const { validFromDate, validToDate } = new X509Certificate(cert);
  return overdueAt(validFromDate, validToDate, leadMs.certificate);
}

/** Lead time before expiry. Replacing an authority means issuing all of a bank's certificates again. */
const leadMs = { certificate: 2 * 86_400_000, authority: 30 * 86_400_000 };

/** Seconds since the Unix epoch. Short-lived material is overdue in the last twentieth of its lifetime. */
function overdueAt(from: Date, to: Date, maxLeadMs: number): number {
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
