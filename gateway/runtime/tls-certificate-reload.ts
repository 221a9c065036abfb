/** Hot reload of TLS certificates that are renewed in place. */
import { X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import { createSecureContext } from "node:tls";
import type { Logger } from "pino";
import { parseCrls, parseTrustStore } from "../../lib/net/certificate-revocation.ts";
import { readNamedFile } from "../../lib/service/config.ts";

/** Paths of PEM files. */
export interface TlsFiles {
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
  /** Replaces `ca` while it exists. */
  readonly ownCa?: string | undefined;
}

/** Contents of those files. */
export type TlsMaterial = Omit<TlsFiles, "ownCa">;

/** Options for `node:tls`. `ca` may hold certificate revocation lists beside the authorities. */
export const tlsOptionsOf = ({ cert, key, ca }: TlsMaterial) => ({ cert, key, ...parseTrustStore(ca) });

/**
 * Returns when renewal of the certificate or of a revocation list is overdue, seconds since the Unix epoch: after
 * expiry no client can connect. `Infinity` without lists. Throws if a list cannot be read.
 */
export function renewalDeadlines({ cert, ca }: TlsMaterial) {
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

/** Interval between checks of the files, ms. Certificates are renewed weeks before they expire. */
const reloadIntervalMs = 60_000;

/** The CA file currently in effect. */
export const activeCaFile = ({ ca, ownCa }: TlsFiles): string =>
  ownCa !== undefined && existsSync(ownCa) ? ownCa : ca;

export function readTls(files: TlsFiles): TlsMaterial {
  const read = (path: string, field: string) => readNamedFile(path, `TLS ${field}`).toString("utf8");
  return { cert: read(files.cert, "cert"), key: read(files.key, "key"), ca: read(activeCaFile(files), "ca") };
}

/** Calls `use` with renewed certificates. Files that cannot be used, half-written ones for example, change nothing. */
export function watchTlsFiles(
  files: TlsFiles,
  use: (texts: TlsMaterial) => void,
  log: Logger,
  intervalMs = reloadIntervalMs,
): () => void {
  let seen = JSON.stringify(readTls(files));
  const timer = setInterval(() => {
    try {
      const texts = readTls(files);
      const now = JSON.stringify(texts);
      if (now === seen) return;
      createSecureContext(tlsOptionsOf(texts));
      seen = now;
      use(texts);
      log.info({ file: files.cert }, "certificate renewed");
    } catch (error) {
      log.warn({ err: error, file: files.cert }, "the renewed certificate cannot be used");
    }
  }, intervalMs);
  return () => clearInterval(timer);
}
