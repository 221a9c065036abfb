/** Authenticates the institution that sends a request: by client certificate, or in development by a header. */

import type { TLSSocket } from "node:tls";
import { isUnavailable } from "../chain/chains.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { normalizeBic } from "../iso20022/field-validation.ts";
import { outsideZoneError } from "../runtime/config.ts";
import type { ClientInstitution } from "../submission/attempt.ts";
import type { GatewayContext } from "./handler-context.ts";

/** A verified client certificate. */
interface ClientCertificate {
  /** In RFC 4514 form. */
  readonly subject: string;
  /** Milliseconds since the Unix epoch. */
  readonly expires: number;
}

export interface Caller {
  readonly kind: "institution";
  readonly institution: ClientInstitution;
  readonly index: number;
  readonly certificate: ClientCertificate | undefined;
}

/** Why a request is not served, or a stream is ended. */
export interface Refusal {
  readonly kind: "refused";
  readonly status: 400 | 401 | 403 | 429 | 503;
  readonly reason: string;
}

const AMBIGUOUS_CERTIFICATE =
  "this certificate speaks for several institutions: name one by its BIC, in the header x-institution";

export const refuse = (status: Refusal["status"], reason: string): Refusal => ({ kind: "refused", status, reason });

/** The transport closes such a connection, so that its client presents the renewed certificate. */
export const EXPIRED = refuse(401, "the client certificate has expired");

/** Refuses an expired certificate, and a missing one unless the gateway trusts the header. */
function checkCertificate({ config }: GatewayContext, certificate: ClientCertificate | undefined): Refusal | undefined {
  if (certificate) return Date.now() > certificate.expires ? EXPIRED : undefined;
  return config.allowInsecureInstitutionHeader ? undefined : refuse(401, "a client certificate is needed");
}

/** `named`: the value of `x-institution`. */
export function authenticateCaller(
  gateway: GatewayContext,
  certificate: ClientCertificate | undefined,
  named: unknown,
): Caller | Refusal {
  const directory = gateway.chains.directory();
  if (directory === undefined) return refuse(503, gateway.notReady() ?? "");
  const bic = typeof named === "string" ? normalizeBic(named) : undefined;
  const refusal = checkCertificate(gateway, certificate);
  if (refusal) return refusal;
  if (certificate === undefined && bic === undefined)
    return refuse(401, "the header x-institution does not contain a BIC");
  let caller: Caller | undefined;
  let unserved: string | undefined;
  const candidates = certificate
    ? registeredFor(directory, certificate.subject)
    : [directory.institutions.get(directory.institution(bic!) ?? -1)];
  for (const one of candidates) {
    // A certificate registered for several institutions authenticates the one that the header names.
    if (one === undefined || (bic !== undefined && bic !== one.bic)) continue;
    const institution = gateway.institutions.get(one.bic);
    if (institution === undefined) unserved = one.bic;
    else if (caller === undefined) caller = { kind: "institution", institution, index: one.index, certificate };
    // Choosing one arbitrarily could make the caller mistake one institution's data for another's.
    else return refuse(401, AMBIGUOUS_CERTIFICATE);
  }
  if (caller && isRevokedAtHome(gateway, caller)) return refuse(503, "the chains disagree on this certificate");
  const outside = caller && outsideZoneError(gateway.config, caller.institution.zone);
  if (caller !== undefined) return outside ? refuse(403, outside) : caller;
  // 503 rather than 403: while gateways are replaced to serve a new bank, another one may have its key already.
  if (unserved !== undefined)
    return refuse(503, `this gateway does not have the key of ${unserved}; another gateway may have it`);
  return refuse(403, "this gateway does not serve this institution");
}

/** A gateway that is cut off from the hub still takes payments, and hears of a revocation from the bank's home alone. */
function isRevokedAtHome(hub: GatewayContext, { index, certificate }: Caller): boolean {
  if (certificate === undefined || hub.notReady() === undefined) return false;
  const home = hub.chains.homeOf(index);
  return !isUnavailable(home) && home.directory()?.institutions.get(index)?.certificateSubject !== certificate.subject;
}

/** A member of an institution's compliance desk. `officer`: the subject of their certificate. */
export type Officer = Caller & { readonly officer: string };

/** Like `authenticateCaller`, for the desk. A certificate that may submit payments never decides on them. */
export function authenticateOfficer(
  gateway: GatewayContext,
  certificate: ClientCertificate | undefined,
  named: unknown,
): Officer | Refusal {
  const directory = gateway.chains.directory();
  if (directory === undefined) return refuse(503, gateway.notReady() ?? "");
  const refusal = checkCertificate(gateway, certificate);
  if (refusal) return refusal;
  if (certificate && registeredFor(directory, certificate.subject).length > 0)
    return refuse(403, "this certificate submits payments, so it cannot act for a compliance desk");
  const [institution, other] = gateway.institutions
    .values()
    .filter(({ bic }) => typeof named !== "string" || bic === normalizeBic(named))
    .filter(({ screening }) => screening && (!certificate || screening.config.desk.includes(certificate.subject)));
  if (other) return refuse(401, "there are several desks: name one by its BIC, in the header x-institution");
  const index = institution && directory.institution(institution.bic);
  if (!institution || index === undefined)
    return refuse(403, "the institution has no screening, or the caller is not in its `screening.desk`");
  const outside = outsideZoneError(gateway.config, institution.zone);
  const officer = certificate?.subject ?? "unauthenticated";
  return outside ? refuse(403, outside) : { kind: "institution", institution, index, certificate, officer };
}

/** Interval at which an idle stream calls `reauthenticate`, ms. A busy one also does before each batch. */
export const REAUTHENTICATE_MS = 1_000;

/** Returns why the caller of an open stream may no longer act for its institution; undefined while it may. */
export function reauthenticate(gateway: GatewayContext, { certificate, institution }: Caller): Refusal | undefined {
  const now = authenticateCaller(gateway, certificate, institution.bic);
  return now.kind === "refused" ? now : undefined;
}

const subjectIndexes = new WeakMap<Directory, Map<string, { readonly index: number; readonly bic: string }[]>>();

/** `subject`: of the client's certificate; empty without one. */
export function mayBeBank({ config, chains }: GatewayContext, subject: string): boolean {
  const directory = chains.directory();
  if (subject === "") return config.allowInsecureInstitutionHeader;
  return directory !== undefined && registeredFor(directory, subject).length > 0;
}

function registeredFor(directory: Directory, subject: string) {
  let bySubject = subjectIndexes.get(directory);
  if (bySubject === undefined) {
    bySubject = Map.groupBy(directory.institutions.values(), (one) => one.certificateSubject);
    bySubject.delete("");
    subjectIndexes.set(directory, bySubject);
  }
  return bySubject.get(subject) ?? [];
}

const certificates = new WeakMap<object, ClientCertificate>();

/** Returns the connection's verified certificate, if any. It is read once: TLS 1.3 has no renegotiation. */
export function certificateOf(socket: object): ClientCertificate | undefined {
  const known = certificates.get(socket);
  if (known !== undefined) return known;
  const secure = socket as Partial<TLSSocket>;
  const peer = secure.authorized === true ? secure.getPeerX509Certificate?.() : undefined;
  if (peer === undefined) return undefined;
  // A certificate with only alternative names has no subject.
  const read = { subject: (peer.subject ?? "").split("\n").reverse().join(","), expires: peer.validToDate.getTime() };
  certificates.set(socket, read);
  return read;
}
