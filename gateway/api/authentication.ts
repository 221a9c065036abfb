/**
 * Decides who sends a request, and whether they may: by client certificate and the banks' access on the chain, or in
 * development by headers.
 */

import type { IncomingHttpHeaders } from "node:http";
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import {
  type ClientCertificate,
  type FindGrants,
  type Grant,
  indexAccess,
  isInForce,
  keyHashOf,
  readClientCertificate,
  whyUnfit,
} from "../../protocol/bank-certificates.ts";
import type { Principal } from "../../protocol/ledger/state/institutions/access.ts";
import { isUnavailable } from "../chain/chains.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { normalizeBic } from "../iso20022/field-validation.ts";
import type { Uncovered } from "../revocation/lists.ts";
import { outsideZoneError } from "../runtime/config.ts";
import type { ClientInstitution } from "../submission/attempt.ts";
import { noteCaller } from "./deadlines.ts";
import { type GatewayContext, isCutOff } from "./handler-context.ts";
import { isAboutPolicy, permissions } from "./permissions.ts";

export interface Caller {
  readonly kind: "institution";
  readonly institution: ClientInstitution;
  readonly index: number;
  /** The bank's system or person. */
  readonly principal: Pick<Principal, "name" | "roles" | "since">;
  /** The row in `permissions` to which it was admitted. */
  readonly operation: string;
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
  /** Set on a 503 which means that the caller's certificate may have been revoked. */
  readonly isAccessLost?: true;
  /** Present if that is for want of a revocation list. */
  readonly list?: Uncovered["labels"];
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
/** Its holder is still in the bank's access, so the desk would look there in vain for the cause. */
const LISTED = refuse(403, "this certificate is on its authority's revocation list: ask your bank for a new one");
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
  const caller = authenticate(gateway, operation, certificate, bic, headers["x-principal"]);
  if (caller.kind === "refused") return caller;
  if (inPath !== undefined && inPath !== caller.institution.bic)
    return { ...refuse(403, "this path is another institution's"), caller };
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
  operation: string,
  certificate: ClientCertificate | undefined,
  bic: string | undefined,
  name: unknown,
): Caller | Refusal {
  if (certificate === undefined && !gateway.config.allowInsecureInstitutionHeader) return NO_CERTIFICATE;
  const directory = gateway.chains.directory();
  if (directory === undefined) return refuse(503, gateway.notReady() ?? "");
  const found = certificate ? byCertificate(gateway, directory, certificate, bic) : byHeaders(directory, bic, name);
  if ("kind" in found) return found;
  const { institution: index, principal } = found;
  const own = directory.institutions.get(index)!.bic;
  const institution = gateway.institutions.get(own);
  if (!institution) return refuseUnserved(own, gateway.servedBy(own));
  if (certificate && isGrant(found)) noteCaller(gateway.metrics, own, found, certificate, Date.now());
  const caller: Caller = { kind: "institution", institution, index, principal, operation, certificate };
  const unconfirmed = certificate && isCutOff(gateway) && confirmAtHome(gateway, caller, certificate);
  if (unconfirmed) return unconfirmed;
  // A bank whose list cannot be had must still be able to name another address.
  if (isAboutPolicy(operation)) return caller;
  const unknown = certificate && whyMayBeRevoked(gateway, directory, caller, certificate);
  if (unknown) return { ...lostAccess(unknown.reason), list: unknown.labels };
  const { readingRefusal } = institution.permit();
  if (readingRefusal !== undefined) return refuse(503, readingRefusal);
  const outside = outsideZoneError(gateway.config, institution.zone);
  return outside ? refuse(403, outside) : caller;
}

/** Without another group, it is 503: while gateways are replaced to serve a new bank, one may have its key already. */
const refuseUnserved = (bic: string, group: string | undefined): Refusal =>
  group === undefined
    ? refuse(503, `this gateway does not have the key of ${bic}; another gateway may have it`)
    : refuse(403, `${bic} is served by another group of gateways: send this request to the address of ${group}`);

interface Identity extends Pick<Grant, "institution"> {
  readonly principal: Caller["principal"];
}

/**
 * Returns the certificate's grants, without those of any bank whose authority has revoked it. A bank may have registered
 * one authority under two names, and then a list under either name ends both grants.
 */
function unrevokedGrants({ revocationLists }: GatewayContext, directory: Directory, certificate: ClientCertificate) {
  const grants = indexOf(directory).grantsOf(certificate);
  const revoked = grants.filter((grant) => revocationLists.revokes(grant, certificate));
  return revoked.length === 0
    ? grants
    : grants.filter((grant) => revoked.every(({ institution }) => institution !== grant.institution));
}

function whyMayBeRevoked(
  gateway: GatewayContext,
  directory: Directory,
  caller: Caller,
  certificate: ClientCertificate,
) {
  const now = Date.now();
  const grants = indexOf(directory).grantsOf(certificate);
  const own = grants.filter((grant) => grant.institution === caller.index && isInForce(grant, now));
  return gateway.revocationLists.whyUnknown(caller.institution.bic, own, certificate, now);
}

const isGrant = (identity: Identity): identity is Grant => "until" in identity;

function byCertificate(
  gateway: GatewayContext,
  directory: Directory,
  certificate: ClientCertificate,
  bic?: string,
): Identity | Refusal {
  const now = Date.now();
  if (now > certificate.expires) return EXPIRED;
  const grants = unrevokedGrants(gateway, directory, certificate);
  if (grants.length === 0) {
    if (indexOf(directory).grantsOf(certificate).length > 0) return LISTED;
    const unfit = whyUnfit(certificate);
    if (unfit) return refuse(401, unfit);
    return indexOf(directory).isComplete ? UNKNOWN : refuse(503, "this gateway cannot read the access of every bank");
  }
  const bicOf = ({ institution }: Identity) => directory.institutions.get(institution)!.bic;
  const named = bic === undefined ? grants : grants.filter((grant) => bicOf(grant) === bic);
  if (named.length === 0) return refuse(403, "this certificate does not act for this institution");
  const valid = named.filter((grant) => isInForce(grant, now));
  if (valid.length < 2) return valid[0] ?? NOT_IN_FORCE;
  const [served = valid[0]!, ...others] = valid.filter((grant) => gateway.institutions.has(bicOf(grant)));
  // Choosing one arbitrarily could make the caller mistake one institution's data for another's.
  return others.some(({ institution }) => institution !== served.institution) ? AMBIGUOUS : served;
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

/** How long a gateway that hears from no validator goes on admitting callers, ms. It outlasts a restart of several. */
const MAX_UNCONFIRMED_MS = 30_000;

const lostAccess = (reason: string): Refusal => ({ ...refuse(503, reason), isAccessLost: true });

/** A gateway that is cut off from the hub still takes payments, and hears of a revocation from the bank's home alone. */
function confirmAtHome(hub: GatewayContext, caller: Caller, certificate: ClientCertificate): Refusal | undefined {
  const found = hub.chains.homeOf(caller.index);
  const home = isUnavailable(found) ? hub : found;
  if (home.unansweredMs() > MAX_UNCONFIRMED_MS)
    return lostAccess("too few validators answer to confirm that this certificate still counts");
  if (home === hub) return undefined;
  const grants = indexOf(home.directory()!).grantsOf(certificate);
  const isConfirmed = grants.some((grant) => grant.institution === caller.index && covers(grant, caller));
  return isConfirmed ? undefined : lostAccess("the chains disagree on this certificate");
}

/** What is done in these roles names the caller's `since`, and would be void with an old one. */
const isPersonal = (role: string) => role !== "read" && role !== "pay";

/** Returns whether the first is the same system or person as the second, with all of its roles. */
const covers = ({ principal: now }: Pick<Caller, "principal">, { principal: before }: Caller): boolean =>
  now === before ||
  (now.name === before.name &&
    before.roles.every((role) => now.roles.includes(role)) &&
    (now.since === before.since || !before.roles.some(isPersonal)));

/** Interval at which an idle stream calls `reauthenticate`, ms. A busy one also does before each batch. */
export const REAUTHENTICATE_MS = 500;

/** Returns why the caller of an open request may no longer do what it was admitted to; undefined while it may. */
export function reauthenticate(gateway: GatewayContext, caller: Caller): Refusal | undefined {
  const { certificate, institution, principal, operation } = caller;
  const now = authenticate(
    gateway,
    operation,
    certificate,
    institution.bic,
    principal === DEVELOPER ? undefined : principal.name,
  );
  if (now.kind === "refused") return now;
  return covers(now, caller)
    ? undefined
    : { ...refuse(403, `the roles or certificates of ${principal.name} have changed`), caller };
}

/**
 * Calls `cut` once the caller has lost its access, and the request has had time to end by itself with that reason.
 * Clear the returned interval when it ends.
 */
export function cutWhenRevoked(gateway: GatewayContext, caller: Caller, cut: () => void): NodeJS.Timeout {
  // A submission reads nothing new, and its sender needs the answer to know that the outcome is open.
  const awaitsOutcome = /^(POST |gRPC (Submit|Withdraw)Documents)/.test(caller.operation);
  let wasRevoked = false;
  return setInterval(() => {
    if (wasRevoked) cut();
    const refusal = reauthenticate(gateway, caller);
    wasRevoked = refusal?.status === 403 || (refusal?.isAccessLost === true && !awaitsOutcome);
  }, REAUTHENTICATE_MS);
}

const indexes = new WeakMap<Directory, { readonly grantsOf: FindGrants; readonly isComplete: boolean }>();

function indexOf(directory: Directory) {
  let index = indexes.get(directory);
  if (index === undefined) {
    const banks = Array.from(directory.institutions, ([at, { policy }]) => [at, policy?.access] as const);
    index = { grantsOf: indexAccess(banks), isComplete: banks.every(([, access]) => access !== undefined) };
    indexes.set(directory, index);
  }
  return index;
}

/**
 * Returns the BIC under which a connection counts in quotas, or in development its address. Undefined for all unknown
 * callers alike, since anyone can make up subjects.
 */
export function bankOf(gateway: GatewayContext, socket: Pick<Socket, "remoteAddress">): string | undefined {
  const { config, chains } = gateway;
  const certificate = certificateOf(socket);
  if (certificate === undefined) return config.allowInsecureInstitutionHeader ? socket.remoteAddress : undefined;
  const directory = chains.directory();
  const now = Date.now();
  const grant = directory && unrevokedGrants(gateway, directory, certificate).find((each) => isInForce(each, now));
  return grant && directory.institutions.get(grant.institution)?.bic;
}

/** Returns whose certificate this is, even if it has expired; undefined unless a bank's access has it. */
export function holderOf(gateway: GatewayContext, certificate: ClientCertificate) {
  const directory = gateway.chains.directory();
  const grant = directory && unrevokedGrants(gateway, directory, certificate)[0];
  return grant && { bank: directory.institutions.get(grant.institution)?.bic, principal: grant.principal.name };
}

/**
 * Returns under which name a caller counts in its bank's reserve. A thief can make other certificates for a stolen
 * key, and shares a principal with its owner, so it is the key.
 */
export const reserveNameOf = (certificate: ClientCertificate | undefined, fallback = ""): string =>
  certificate ? keyHashOf(certificate.x509) : fallback;

const certificates = new WeakMap<object, ClientCertificate>();

/** Returns the certificate that the connection's client has shown, if any. It is read once: TLS 1.3 has no renegotiation. */
export function certificateOf(socket: object): ClientCertificate | undefined {
  const known = certificates.get(socket);
  if (known !== undefined) return known;
  const peer = (socket as Partial<TLSSocket>).getPeerX509Certificate?.();
  if (peer === undefined) return undefined;
  const read = readClientCertificate(peer);
  certificates.set(socket, read);
  return read;
}
