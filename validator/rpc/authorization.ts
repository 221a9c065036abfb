/** Identifies callers and their permissions by the client certificate and chain state (docs/operations/trust.md). */

import { X509Certificate } from "node:crypto";
import type { Http2Session } from "node:http2";
import type { TLSSocket } from "node:tls";
import { type ContextKey, createContextKey } from "@connectrpc/connect";
import type { DirectoryInstitution } from "../driver/service-interfaces.ts";

/** The part of the directory that identifies institutions. */
export interface Subjects {
  readonly institutions: readonly Pick<DirectoryInstitution, "certificateSubject">[];
}

export type Caller =
  /** There is no TLS: the port is bound to the loopback address, so callers run on this machine. */
  | { readonly kind: "local" }
  /** A certificate of the configured authority. `subject`: its distinguished name as in RFC 4514. */
  | { readonly kind: "certificate"; readonly subject: string; readonly address?: string | undefined };

/** Carries the caller from the connection to the implementation. By default it allows nothing. */
export const callerKey: ContextKey<Caller> = createContextKey<Caller>(
  { kind: "certificate", subject: "" },
  { description: "caller" },
);

/** Returns the caller of a connection authenticated by TLS. Parses a certificate: call it once a session. */
export function callerOf(session: Http2Session): Caller {
  const socket = session.socket as Partial<TLSSocket>;
  if (socket.encrypted !== true) return { kind: "local" };
  const raw = socket.getPeerX509Certificate?.()?.raw;
  return { kind: "certificate", subject: raw ? subjectOf(raw) : "", address: socket.remoteAddress };
}

/** Returns the certificate that the caller showed. */
export const certificateOf = (session: Http2Session): X509Certificate | undefined =>
  (session.socket as Partial<TLSSocket>).getPeerX509Certificate?.();

/** Returns the subject of a DER certificate as in RFC 4514, most specific part first: `CN=gateway,O=Bank A,C=DE`. */
export function subjectOf(certificate: Uint8Array): string {
  // Node returns one part in each line, escaped as in RFC 2253, in the certificate's order.
  return new X509Certificate(certificate).subject.split("\n").reverse().join(",");
}

const registered = new WeakMap<Subjects["institutions"], ReadonlySet<string>>();

/**
 * Returns whether the caller has a role on this chain, because one authority may issue certificates for many swarms.
 * `named`: subjects with a role in the configuration. Without a directory no institution is known yet.
 */
export function isKnownCaller(
  caller: Caller,
  named: readonly string[],
  directory: () => Subjects | undefined,
): boolean {
  if (caller.kind === "local" || named.includes(caller.subject)) return true;
  const { institutions } = directory() ?? {};
  if (!institutions || caller.subject === "") return false;
  const subjects = registered.get(institutions) ?? new Set(institutions.map((each) => each.certificateSubject));
  registered.set(institutions, subjects);
  return subjects.has(caller.subject);
}

/** Returns whether the caller may do what only operators may. */
export function mayOperate(caller: Caller, operators: readonly string[]): boolean {
  return caller.kind === "local" || operators.includes(caller.subject);
}

/** Returns whether the caller may act for one of these institutions. A suspended one may still read. */
export function mayActFor(caller: Caller, institutions: readonly number[], directory: Subjects): boolean {
  if (caller.kind === "local") return true;
  if (caller.subject === "") return false;
  return institutions.some((index) => directory.institutions[index]?.certificateSubject === caller.subject);
}

/**
 * Returns the residency zone of an archiver: "" for a listed subject, and `EU` for one that adds `OU=zone-EU` after its
 * first part, so that a new zone needs no restart. Undefined for any other caller.
 */
export function archiverZoneOf(caller: Caller, archivers: readonly string[]): string | undefined {
  if (caller.kind === "local" || archivers.includes(caller.subject)) return "";
  const [, first, zone, rest = ""] = /^([^,\\]+),OU=zone-([A-Z0-9-]+)(,.+)?$/.exec(caller.subject) ?? [];
  return archivers.includes(`${first}${rest}`) ? zone : undefined;
}
