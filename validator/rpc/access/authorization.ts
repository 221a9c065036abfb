/** Identifies callers and their permissions by the client certificate and chain state (docs/concepts/trust.md). */

import { type ContextKey, createContextKey } from "@connectrpc/connect";
import {
  type ClientCertificate,
  type FindGrants,
  type Grant,
  indexAccess,
  isInForce,
} from "../../../protocol/bank-certificates.ts";
import type { DirectoryInstitution } from "../../driver/service-interfaces.ts";
import type { SiteRights } from "./site-rights.ts";

/** The part of the directory that identifies institutions. */
export interface Subjects {
  readonly institutions: readonly Pick<DirectoryInstitution, "bic" | "access">[];
}

export type Caller =
  /** There is no TLS: the port is bound to the loopback address, so callers run on this machine. */
  | { readonly kind: "local" }
  | {
      readonly kind: "certificate";
      /** Its distinguished name as in RFC 4514. "" unless the own authority issued it, so that it matches no role. */
      readonly subject: string;
      readonly address?: string | undefined;
      /** For the banks' access on the chain to judge. Absent if the caller has a role in the configuration. */
      readonly certificate?: ClientCertificate | undefined;
      /** BIC of the first bank whose access had the certificate when it connected. */
      readonly bank?: string | undefined;
      /** The name of its system or person at that bank. */
      readonly principal?: string | undefined;
      /** Present for a client of another site. It follows the chain while the connection is open. */
      site?: SiteRights | undefined;
      /** Present for a group of the own gateways. */
      readonly group?: SiteRights | undefined;
    };

/** Carries the caller from the connection to the implementation. By default it allows nothing. */
export const callerKey: ContextKey<Caller> = createContextKey<Caller>(
  { kind: "certificate", subject: "" },
  { description: "caller" },
);

export const siteOf = (caller: Caller): SiteRights | undefined => (caller.kind === "local" ? undefined : caller.site);

export const groupOf = (caller: Caller): SiteRights | undefined => (caller.kind === "local" ? undefined : caller.group);

/** Returns the banks and methods of a caller that has only some: another site's client, or a group of gateways. */
export const limitedRightsOf = (caller: Caller): SiteRights | undefined => groupOf(caller) ?? siteOf(caller);

/**
 * Names a caller in quotas and in the audit trail. All clients of a bank are one party. So are those of another site,
 * apart from its groups of gateways.
 */
export function partyOf(caller: Caller): string {
  if (caller.kind === "local") return "local";
  return caller.site ? `site ${caller.site.name}` : caller.bank ? `bank ${caller.bank}` : caller.subject || "anonymous";
}

const indexes = new WeakMap<Subjects["institutions"], FindGrants>();

/** Returns the caller's grants that count here. What a person enters, approves or screens needs a gateway. */
export function grantsOf(caller: Caller, directory: Subjects | undefined): readonly Grant[] {
  if (caller.kind === "local" || !caller.certificate || !directory) return [];
  const { institutions } = directory;
  if (!indexes.has(institutions))
    indexes.set(institutions, indexAccess(institutions.map(({ access }, index) => [index, access] as const)));
  const counts = (grant: Grant) =>
    isInForce(grant, Date.now()) && grant.principal.roles.some((role) => role === "read" || role === "pay");
  return indexes.get(institutions)!(caller.certificate).filter(counts);
}

/**
 * Returns whether the caller has a role on this chain, because one authority may issue certificates for many swarms.
 * `named`: subjects with a role in the configuration. Without a directory no institution is known yet.
 */
export function isKnownCaller(
  caller: Caller,
  named: readonly string[],
  directory: () => Subjects | undefined,
): boolean {
  if (caller.kind === "local" || limitedRightsOf(caller) || named.includes(caller.subject)) return true;
  return grantsOf(caller, directory()).length > 0;
}

/** Returns whether the caller may do what only operators may. */
export function mayOperate(caller: Caller, operators: readonly string[]): boolean {
  return caller.kind === "local" || operators.includes(caller.subject);
}

/** Returns whether the caller has the role for one of these institutions. A suspended one may still read. */
export function mayActFor(
  caller: Caller,
  institutions: readonly number[],
  directory: Subjects,
  role: "read" | "pay" = "read",
): boolean {
  if (caller.kind === "local") return true;
  const served = limitedRightsOf(caller)?.institutions;
  if (institutions.some((index) => served?.has(directory.institutions[index]?.bic ?? ""))) return true;
  return grantsOf(caller, directory).some(
    ({ institution, principal }) => institutions.includes(institution) && principal.roles.includes(role),
  );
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
