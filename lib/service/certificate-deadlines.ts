/** The deadlines of certificates: of those that a program holds, and of those that it sees in handshakes. */
import { hash, type X509Certificate } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import type { TLSSocket } from "node:tls";
import { leadsTo, parsePemCertificates, presentedChain } from "../net/site-tls.ts";
import { type Deadline, unreadable, type Validity } from "./deadlines.ts";

/** Whose deadline it is. */
type Holder = Omit<Deadline, keyof Validity>;

export const validityOf = ({ validFromDate, validToDate }: X509Certificate): Required<Validity> => ({
  from: validFromDate.getTime(),
  until: validToDate.getTime(),
});

/**
 * Returns the deadlines of a whole chain: of each certificate in `cert`, and of the authorities in `ca` that it leads to.
 * Both are PEM. Other authorities in `ca` do not count, since nothing here depends on them.
 */
export function chainDeadlines(holder: Holder, { cert, ca = "" }: { cert: string; ca?: string }): Deadline[] {
  const chain = parsePemCertificates(cert);
  if (chain.length === 0) return [{ ...holder, ...unreadable }];
  // An authority may be there twice with one key, and then its later certificate is enough.
  const authorities = parsePemCertificates(ca).sort((a, b) => validityOf(b).until - validityOf(a).until);
  for (;;) {
    const issuer = authorities.find((each) => leadsTo(chain.slice(-1), [each]));
    if (issuer === undefined || chain.includes(issuer)) break;
    chain.push(issuer);
  }
  return chain.map((certificate) => ({ ...holder, ...validityOf(certificate) }));
}

/**
 * Returns the deadline of one of several trusted certificates. It counts until it is removed, because a successor beside
 * it does not show that anybody has switched. Its name ends with the start of its SHA-256 fingerprint, so that it hides
 * no other, and a silence of its alert does not pass to the next.
 */
export function trustedDeadline(holder: Holder, certificate: X509Certificate): Deadline {
  const name = `${holder.name}/${hash("sha256", certificate.raw).slice(0, 8)}`;
  return { ...holder, name, ...validityOf(certificate) };
}

/** Returns the deadline of each authority in a bundle, PEM. */
export function bundleDeadlines(holder: Holder, bundle: string): Deadline[] {
  const deadlines = parsePemCertificates(bundle).map((certificate) => trustedDeadline(holder, certificate));
  return deadlines.length > 0 ? deadlines : [{ ...holder, ...unreadable }];
}

/** Returns the deadlines of a mounted Secret's certificates, named by their keys. A key that it lacks has none. */
export function secretDeadlines(owner: Omit<Holder, "name">, folder: string, keys: readonly string[]): Deadline[] {
  return keys.flatMap((name) => {
    const [holder, file] = [{ ...owner, name }, `${folder}/${name}`];
    if (!existsSync(file)) return [];
    try {
      const pem = readFileSync(file, "utf8");
      return name === "ca.crt" ? bundleDeadlines(holder, pem) : chainDeadlines(holder, { cert: pem });
    } catch {
      return { ...holder, ...unreadable };
    }
  });
}

const hourMs = 3_600_000;
const weekMs = 168 * hourMs;

interface Sighting {
  readonly deadline: Deadline;
  readonly seenAt: number;
}

/**
 * The certificates that others have shown, one for each holder: of those in use, the first to expire. A replaced one is
 * forgotten once its successor is seen an hour after its own last use. Times are ms since the Unix epoch.
 */
export class Sightings {
  readonly #byHolder = new Map<string, Sighting>();
  readonly #servers = new WeakMap<object, Validity | undefined>();

  note(deadline: Deadline, now: number): void {
    const key = `${deadline.party} ${deadline.name} ${deadline.kind}`;
    const known = this.#byHolder.get(key);
    if (known === undefined || deadline.until <= known.deadline.until || now - known.seenAt > hourMs)
      this.#byHolder.set(key, { deadline, seenAt: now });
  }

  /** Notes the verified chain of the server that has just answered on this socket. Without TLS it does nothing. */
  noteServer(holder: Holder, socket: object, now: number): void {
    if (!this.#servers.has(socket)) {
      const chain = "getPeerCertificate" in socket ? presentedChain(socket as TLSSocket).map(validityOf) : [];
      // The handshake has succeeded, so it did not need a certificate that had expired.
      const needed = chain.filter(({ until }) => until >= now);
      this.#servers.set(socket, needed.sort((a, b) => a.until - b.until)[0]);
    }
    const validity = this.#servers.get(socket);
    if (validity) this.note({ ...holder, ...validity }, now);
  }

  /**
   * Forgets what `isWanted` refuses, and returns the rest. It also forgets what has not been seen for a week, or for a
   * sixteenth of its lifetime: its holder may have renewed it, and talk to another process since.
   */
  list(now: number, isWanted: (deadline: Deadline) => boolean = () => true): Deadline[] {
    for (const [key, { deadline, seenAt }] of this.#byHolder) {
      const memoryMs = Math.min(weekMs, (deadline.until - (deadline.from ?? 0)) / 16);
      if (now - seenAt > memoryMs || !isWanted(deadline)) this.#byHolder.delete(key);
    }
    return Array.from(this.#byHolder.values(), ({ deadline }) => deadline);
  }
}
