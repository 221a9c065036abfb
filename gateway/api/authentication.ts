/**
 * Decides who sends a request, and whether they may: by client certificate and the banks' access on the chain, or in
 * development by headers.
 */

import type { IncomingHttpHeaders } from "node:http";
import type { TLSSocket } from "node:tls";
import {
  type ClientCertificate,
  type FindGrants,
  indexAccess,
  isInForce,
  readClientCertificate,
  whyUnfit,
} from "../../protocol/bank-certificates.ts";
import type { Principal } from "../../protocol/ledger/state/institutions/access.ts";
import { isUnavailable } from "../chain/chains.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { normalizeBic } from "../iso20022/field-validation.ts";
import { outsideZoneError } from "../runtime/config.ts";
import type { ClientInstitution } from "../submission/attempt.ts";
import type { GatewayContext } from "./handler-context.ts";
import { permissions } from "./permissions.ts";

export interface Caller {
  readonly kind: "institution";
  readonly institution: ClientInstitution;
  readonly index: number;
  /** The bank's system or person. */
  readonly principal: Pick<Principal, "name" | "roles">;
  /** Undefined in development. */
  readonly certificate: ClientCertificate | undefined;
}

/** Why a request is not served, or a stream is ended. */
export interface Refusal {
  readonly kind: "refused";
  readonly status: 400 | 401 | 403 | 429 | 503;
  readonly reason: string;
  /** Present if the caller is known, and lacks a role. */
  readonly caller?: Caller;
}

export const refuse = (status: Refusal["status"], reason: string): Refusal => ({ kind: "refused", status, reason });

/** The transport closes such a connection, so that its client presents the renewed certificate. */
export const EXPIRED = refuse(401, "the client certificate has expired");
const NO_CERTIFICATE = refuse(401, "a client certificate is needed");
const AMBIGUOUS = refuse(
  401,
  "this certificate speaks for several institutions: name one by its BIC, in the header x-institution",
);
const UNKNOWN = refuse(403, "this certificate is not in the access of any institution, or has been revoked");
const NOT_IN_FORCE = refuse(401, "the client certificate is not valid yet, or its authority's is not valid now");

/** Who a caller without a certificate is in development, unless the header `x-principal` names another. */
const DEVELOPER: Caller["principal"] = { name: "unauthenticated", roles: ["read", "pay", "screen"] };

/**
 * Admits a request of either transport. `operation`: its row in `permissions`. `inPath`: the BIC that its path names,
 * which selects among a certificate's banks as the header `x-institution` does.
 */
export function admit(
  gateway: GatewayContext,
  operation: string,
  certificate: ClientCertificate | undefined,
  headers: IncomingHttpHeaders,
  inPath?: string,
): Caller | Refusal {
  const named = headers["x-institution"] ?? (certificate && inPath);
  const bic = typeof named === "string" ? normalizeBic(named) : undefined;
  const caller = authenticate(gateway, certificate, bic, headers["x-principal"]);
  if (caller.kind === "refused") return caller;
  if (inPath !== undefined && inPath !== caller.institution.bic)
    return { ...refuse(403, "this feed is another institution's"), caller };
  return checkRole(caller, operation) ?? caller;
}

/** Returns why the caller may not do this; undefined if it may. `operation`: a row in `permissions`. */
export function checkRole(caller: Caller, operation: string): Refusal | undefined {
  const needed = permissions[operation] ?? [];
  const { name, roles } = caller.principal;
  if (needed === "anyone" || needed.some((role) => roles.includes(role))) return undefined;
  const reason =
    needed.length === 0
      ? `no role permits ${operation}`
      : `${operation} needs the role ${needed.join(" or ")}, and ${name} has only ${roles.join(", ")}`;
  return { ...refuse(403, reason), caller };
}

/** `bic`: the bank that the request names. `name`: the principal that it names, which counts only in development. */
function authenticate(
  gateway: GatewayContext,
  certificate: ClientCertificate | undefined,
  bic: string | undefined,
  name: unknown,
): Caller | Refusal {
  if (certificate === undefined && !gateway.config.allowInsecureInstitutionHeader) return NO_CERTIFICATE;
  const directory = gateway.chains.directory();
  if (directory === undefined) return refuse(503, gateway.notReady() ?? "");
  const found = certificate ? byCertificate(directory, certificate, bic) : byHeaders(directory, bic, name);
  if ("kind" in found) return found;
  const { institution: index, principal } = found;
  const own = directory.institutions.get(index)!.bic;
  const institution = gateway.institutions.get(own);
  // 503 rather than 403: while gateways are replaced to serve a new bank, another one may have its key already.
  if (!institution) return refuse(503, `this gateway does not have the key of ${own}; another gateway may have it`);
  const caller: Caller = { kind: "institution", institution, index, principal, certificate };
  if (isRevokedAtHome(gateway, caller)) return refuse(503, "the chains disagree on this certificate");
  const outside = outsideZoneError(gateway.config, institution.zone);
  return outside ? refuse(403, outside) : caller;
}

interface Identity {
  readonly institution: number;
  readonly principal: Caller["principal"];
}

function byCertificate(directory: Directory, certificate: ClientCertificate, bic?: string): Identity | Refusal {
  const now = Date.now();
  if (now > certificate.expires) return EXPIRED;
  const grants = grantsIn(directory)(certificate);
  if (grants.length === 0) {
    const old = legacy.has(certificate)
      ? [...directory.institutions.values()].filter(
          (one) => one.certificateSubject === certificate.subject && (bic ?? one.bic) === one.bic,
        )
      : [];
    if (old.length > 0) return old.length > 1 ? AMBIGUOUS : { institution: old[0]!.index, principal: DEVELOPER };
    const unfit = whyUnfit(certificate);
    return unfit ? refuse(401, unfit) : UNKNOWN;
  }
  const named = bic === undefined ? undefined : (directory.institution(bic) ?? -1);
  let found: Identity | undefined;
  let refusal = refuse(403, "this certificate does not act for this institution");
  for (const grant of grants) {
    if (named !== undefined && grant.institution !== named) continue;
    if (!isInForce(grant, now)) refusal = NOT_IN_FORCE;
    // Choosing one arbitrarily could make the caller mistake one institution's data for another's.
    else if (found && found.institution !== grant.institution) return AMBIGUOUS;
    else found = grant;
  }
  return found ?? refusal;
}

function byHeaders(directory: Directory, bic: string | undefined, name: unknown): Identity | Refusal {
  if (bic === undefined) return refuse(401, "the header x-institution does not contain a BIC");
  const bank = directory.institutions.get(directory.institution(bic) ?? -1);
  if (bank === undefined) return refuse(403, "this gateway does not serve this institution");
  if (bank.policy === undefined) return refuse(503, `this gateway's release cannot read the policy of ${bic}`);
  const principal = name === undefined ? DEVELOPER : bank.policy.access.principals?.find((one) => one.name === name);
  if (principal === undefined) return refuse(403, `the header x-principal names no system or person of ${bic}`);
  return { institution: bank.index, principal };
}

/** A gateway that is cut off from the hub still takes payments, and hears of a revocation from the bank's home alone. */
function isRevokedAtHome(hub: GatewayContext, caller: Caller): boolean {
  const { index, certificate } = caller;
  if (certificate === undefined || hub.notReady() === undefined) return false;
  const home = hub.chains.homeOf(index);
  const copy = isUnavailable(home) ? undefined : home.directory();
  if (copy === undefined || caller.principal === DEVELOPER) return false;
  return !grantsIn(copy)(certificate).some((grant) => grant.institution === index && covers(grant, caller));
}

/** Returns whether the first is the same system or person as the second, with all of its roles. */
const covers = ({ principal: now }: Pick<Caller, "principal">, { principal: before }: Caller): boolean =>
  now === before || (now.name === before.name && before.roles.every((role) => now.roles.includes(role)));

/** Interval at which an idle stream calls `reauthenticate`, ms. A busy one also does before each batch. */
export const REAUTHENTICATE_MS = 1_000;

/** Returns why the caller of an open request may no longer do what it was admitted to; undefined while it may. */
export function reauthenticate(gateway: GatewayContext, caller: Caller): Refusal | undefined {
  const { certificate, institution, principal } = caller;
  const now = authenticate(gateway, certificate, institution.bic, principal === DEVELOPER ? undefined : principal.name);
  if (now.kind === "refused") return now;
  return covers(now, caller) ? undefined : { ...refuse(403, `the roles of ${principal.name} have changed`), caller };
}

const indexes = new WeakMap<Directory, FindGrants>();

function grantsIn(directory: Directory): FindGrants {
  let find = indexes.get(directory);
  if (find === undefined) {
    find = indexAccess(directory.institutions.values().map(({ index, policy }) => [index, policy?.access] as const));
    indexes.set(directory, find);
  }
  return find;
}

/** Returns under which name a connection counts in the banks' quotas; undefined if it is not known to be a bank's. */
export function bankOf({ config, chains }: GatewayContext, socket: object): string | undefined {
  const certificate = certificateOf(socket);
  if (certificate === undefined) return config.allowInsecureInstitutionHeader ? "development" : undefined;
  const directory = chains.directory();
  const now = Date.now();
  const grant = directory && grantsIn(directory)(certificate).find((each) => isInForce(each, now));
  if (!grant && legacy.has(certificate)) return certificate.subject;
  return grant && directory.institutions.get(grant.institution)?.bic;
}

const certificates = new WeakMap<object, ClientCertificate>();
const legacy = new WeakSet<ClientCertificate>();

/** Returns the certificate that the connection's client has shown, if any. It is read once: TLS 1.3 has no renegotiation. */
export function certificateOf(socket: object): ClientCertificate | undefined {
  const known = certificates.get(socket);
  if (known !== undefined) return known;
  const peer = (socket as Partial<TLSSocket>).getPeerX509Certificate?.();
  if (peer === undefined) return undefined;
  const read = readClientCertificate(peer);
  if ((socket as TLSSocket).authorized) legacy.add(read);
  certificates.set(socket, read);
  return read;
}
