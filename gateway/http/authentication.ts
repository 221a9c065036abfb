/** Authenticates the institution that sends a request: by client certificate, or in development by a header. */
import type { IncomingMessage } from "node:http";
import type { TLSSocket } from "node:tls";
import { normalizeBic } from "../iso20022/field-validation.ts";
import { outsideZoneError } from "../runtime/config.ts";
import type { ClientInstitution } from "../submission/pre-signing-checks.ts";
import type { GatewayContext } from "./handler-context.ts";

export type Caller =
  | { readonly kind: "institution"; readonly institution: ClientInstitution; readonly index: number }
  | { readonly kind: "refused"; readonly status: 401 | 403 | 503; readonly reason: string };

const AMBIGUOUS_CERTIFICATE =
  "this certificate speaks for several institutions: name one by its BIC, in the header x-institution";

const refuse = (status: 401 | 403 | 503, reason: string): Caller => ({ kind: "refused", status, reason });

/** `feedBic`: the institution whose feed is requested. It selects the caller as the header does. */
export function authenticateCaller(
  gateway: GatewayContext,
  request: IncomingMessage,
  feedBic: string | undefined,
): Caller {
  const directory = gateway.directory();
  if (directory === undefined) return refuse(503, gateway.notReady() ?? "");
  const subject = certificateSubject(request);
  const named = request.headers["x-institution"] ?? (subject === undefined ? undefined : feedBic);
  const bic = typeof named === "string" ? normalizeBic(named) : undefined;
  if (subject === undefined && !gateway.config.allowInsecureInstitutionHeader)
    return refuse(401, "a client certificate is needed");
  if (subject === undefined && bic === undefined) return refuse(401, "the header x-institution does not contain a BIC");
  let caller: Caller | undefined;
  let unserved: string | undefined;
  for (const { index, bic: one, certificateSubject: registered } of directory.institutions.values()) {
    // A certificate registered for several institutions authenticates the one that the header names.
    const matches =
      subject === undefined
        ? one === bic
        : registered !== "" && registered === subject && (bic === undefined || bic === one);
    if (!matches) continue;
    const institution = gateway.institutions.get(one);
    if (institution === undefined) unserved = one;
    else if (caller === undefined) caller = { kind: "institution", institution, index };
    // Choosing one arbitrarily could make the caller mistake one institution's data for another's.
    else return refuse(401, AMBIGUOUS_CERTIFICATE);
  }
  const outside = caller?.kind === "institution" && outsideZoneError(gateway.config, caller.institution.zone);
  if (caller !== undefined) return outside ? refuse(403, outside) : caller;
  // 503 rather than 403: while gateways are replaced to serve a new bank, another one may have its key already.
  if (unserved !== undefined)
    return refuse(503, `this gateway does not have the key of ${unserved}; another gateway may have it`);
  return refuse(403, "this gateway does not serve this institution");
}

/** Returns the subject of the verified client certificate in RFC 4514 form; undefined without one. */
export function certificateSubject(request: IncomingMessage): string | undefined {
  const socket = request.socket as Partial<TLSSocket>;
  if (socket.encrypted !== true || socket.authorized !== true) return undefined;
  return socket.getPeerX509Certificate?.()?.subject.split("\n").reverse().join(",");
}
