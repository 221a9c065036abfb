/** Identifies callers and their permissions by the client certificate and chain state (docs/concepts/trust.md). */

import { type ContextKey, createContextKey } from "@connectrpc/connect";
import type { DirectoryInstitution } from "../../driver/service-interfaces.ts";
import type { SiteRights } from "./site-rights.ts";

/** The part of the directory that identifies institutions. */
export interface Subjects {
  readonly institutions: readonly Pick<DirectoryInstitution, "bic" | "certificateSubject">[];
}

export type Caller =
  /** There is no TLS: the port is bound to the loopback address, so callers run on this machine. */
  | { readonly kind: "local" }
  | {
      readonly kind: "certificate";
      /** Its distinguished name as in RFC 4514. "" unless the own authority issued it, so that it matches no role. */
      readonly subject: string;
      readonly address?: string | undefined;
      /** Present for a client of another site. It follows the chain while the connection is open. */
      site?: SiteRights | undefined;
    };

/** Carries the caller from the connection to the implementation. By default it allows nothing. */
export const callerKey: ContextKey<Caller> = createContextKey<Caller>(
  { kind: "certificate", subject: "" },
  { description: "caller" },
);

export const siteOf = (caller: Caller): SiteRights | undefined => (caller.kind === "local" ? undefined : caller.site);

/** Names a caller in quotas and in the audit trail. All clients of another site are one party. */
export function partyOf(caller: Caller): string {
  if (caller.kind === "local") return "local";
  return caller.site ? `site ${caller.site.name}` : caller.subject || "anonymous";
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
  if (caller.kind === "local" || caller.site || named.includes(caller.subject)) return true;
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
  return institutions.some((index) => {
    const { bic = "", certificateSubject } = directory.institutions[index] ?? {};
    return caller.site?.institutions.has(bic) || (caller.subject !== "" && certificateSubject === caller.subject);
  });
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
