/** Certificates that are renewed in place while a gateway runs. */
import { X509Certificate } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { createSecureContext } from "node:tls";
import type { Logger } from "pino";
import { listsIn, trustedBy } from "../../lib/net/revocation.ts";

/** Paths of PEM files. */
export interface TlsFiles {
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
  /** Replaces `ca` while it exists. */
  readonly ownCa?: string | undefined;
}

/** Contents of those files. */
export type TlsTexts = Omit<TlsFiles, "ownCa">;

/** Options for `node:tls`. `ca` may hold certificate revocation lists beside the authorities. */
export const contextOf = ({ cert, key, ca }: TlsTexts) => ({ cert, key, ...trustedBy(ca) });

/**
 * Returns when a new certificate, or a new list of an authority, is overdue, seconds since the Unix epoch: once the old
 * one ends, no client can connect. `Infinity` without lists. Throws when a list cannot be read.
 */
export function overdueOf({ cert, ca }: TlsTexts) {
  const lists = new Map<string, number>();
  for (const { issuer, thisUpdate, nextUpdate } of listsIn(trustedBy(ca)))
    lists.set(issuer, Math.max(lists.get(issuer) ?? 0, overdueAt(thisUpdate, nextUpdate, leadMs.list)));
  return {
    certificate: certificateOverdue(cert),
    "revocation-list": Math.min(...lists.values()),
  };
}

/** Returns when a new certificate is overdue, seconds since the Unix epoch. */
export function certificateOverdue(cert: string): number {
  const { validFromDate, validToDate } = new X509Certificate(cert);
  return overdueAt(validFromDate, validToDate, leadMs.certificate);
}

/** Time before its end, ms. Authorities publish a list as late as half a day before the old one ends. */
const leadMs = { certificate: 2 * 86_400_000, list: 6 * 3_600_000 };

/** Seconds since the Unix epoch. What lives only for days is overdue in the last twentieth of its life. */
function overdueAt(from: Date, to: Date | undefined, mostMs: number): number {
  if (to === undefined) return Number.POSITIVE_INFINITY;
  return (to.getTime() - Math.min(mostMs, (to.getTime() - from.getTime()) / 20)) / 1_000;
}

/** Interval between checks of the files, ms. Certificates are renewed weeks before they expire. */
const checkMs = 60_000;

/** The file with the authorities that count now. */
export const authoritiesIn = ({ ca, ownCa }: TlsFiles): string =>
  ownCa !== undefined && existsSync(ownCa) ? ownCa : ca;

export function readTls(files: TlsFiles): TlsTexts {
  const { cert, key } = files;
  const ca = authoritiesIn(files);
  return { cert: readFileSync(cert, "utf8"), key: readFileSync(key, "utf8"), ca: readFileSync(ca, "utf8") };
}

/** Calls `use` with renewed certificates. Files that cannot be used, half-written ones for example, change nothing. */
export function followTls(files: TlsFiles, use: (texts: TlsTexts) => void, log: Logger, everyMs = checkMs): () => void {
  let seen = JSON.stringify(readTls(files));
  const looking = setInterval(() => {
    try {
      const texts = readTls(files);
      const now = JSON.stringify(texts);
      if (now === seen) return;
      createSecureContext(contextOf(texts));
      seen = now;
      use(texts);
      log.info({ file: files.cert }, "certificate renewed");
    } catch (error) {
      log.warn({ err: error, file: files.cert }, "the renewed certificate cannot be used");
    }
  }, everyMs);
  return () => clearInterval(looking);
}
