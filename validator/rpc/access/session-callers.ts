/** Authenticates the connections of the RPC port, and keeps their rights current as the chain and revocations change. */
import type { X509Certificate } from "node:crypto";
import type { ServerHttp2Session } from "node:http2";
import type { TLSSocket } from "node:tls";
import { parseTrustStore } from "../../../lib/net/certificate-revocation.ts";
import {
  leadsTo,
  parsePemCertificates,
  presentedChain,
  subjectOf,
  validClientPath,
} from "../../../lib/net/site-tls.ts";
import { readClientCertificate } from "../../../protocol/bank-certificates.ts";
import type { Site } from "../../../protocol/ledger/state/membership/site.ts";
import { type Caller, grantsOf, type Subjects } from "./authorization.ts";
import { groupRightsOf, siteRightsOf } from "./site-rights.ts";

interface Authenticated {
  readonly caller: Caller;
  /** The certificates that the caller has shown, leaf first. */
  readonly chain?: readonly X509Certificate[];
  /** The certificates by which a site may vouch for the caller. */
  readonly path: readonly X509Certificate[];
}

export interface SessionCallersOptions {
  /** Returns the chain's sites: the same array until they change. Absent: only the own authority counts. */
  readonly sites?: () => readonly Site[] | undefined;
  /** Returns the chain's banks, whose access admits their own clients. Absent: none is admitted for that alone. */
  readonly banks?: () => Subjects | undefined;
  /** Subjects with a role in the configuration. From the own authority they have that role and no site's rights. */
  readonly hasRole?: (caller: Caller) => boolean;
  /** The subjects of gateways, from which those of their groups follow. */
  readonly gateways?: readonly string[];
}

/** Interval at which connections without new calls follow a change of sites or of a bank's access, ms. */
const sitesCheckMs = 250;

const isOfBank = (caller: Caller) => caller.kind === "certificate" && caller.bank !== undefined && !caller.site;

/** `ca`: the own authorities and their revocation lists, PEM. */
export function createSessionCallers({ sites, banks, hasRole, gateways = [] }: SessionCallersOptions, ca = "") {
  const open = new Map<ServerHttp2Session, Authenticated>();
  let ownAuthorities = parsePemCertificates(ca);
  let trusted = ca === "" ? undefined : parseTrustStore(ca);
  let known = sites?.();
  let isFollowing = false;

  /** Applies a change of sites to open connections, and ends those that have no rights left. */
  function refresh(): void {
    if (known === sites?.()) return;
    known = sites?.();
    for (const [session, { caller, path }] of open) {
      if (caller.kind === "local") continue;
      const hadRights = caller.site !== undefined;
      caller.site = siteRightsOf(path, known ?? []);
      if (hadRights && !caller.site) session.destroy();
    }
  }

  /** Refreshes for as long as a connection is open that a site or a bank may vouch for. */
  function follow(): void {
    if (isFollowing) return;
    isFollowing = true;
    setTimeout(() => {
      isFollowing = false;
      refresh();
      for (const [session, { caller }] of open)
        if (isOfBank(caller) && grantsOf(caller, banks?.()).length === 0) session.destroy();
      if (open.values().some(({ caller, path }) => path.length > 0 || isOfBank(caller))) follow();
    }, sitesCheckMs).unref();
  }

  /** Returns the caller, or the reason to end the connection. */
  function authenticate(session: ServerHttp2Session): Authenticated | string {
    const socket = session.socket as TLSSocket;
    if (socket.encrypted !== true) return { caller: { kind: "local" }, path: [] };
    refresh();
    const chain = presentedChain(socket);
    const [leaf] = chain;
    // Node calls a resumed session authorized even if it never had a certificate.
    if (!leaf) return "the client has no certificate";
    if (socket.authorized && trusted?.isRevoked(chain))
      return "the own authority no longer vouches for the client's certificate: it is revoked";
    const subject = socket.authorized ? subjectOf(leaf) : "";
    const group = socket.authorized ? groupRightsOf(leaf, gateways) : undefined;
    const own = { kind: "certificate", subject, group, address: socket.remoteAddress } as const;
    const valid = validClientPath(chain, Date.now());
    // The own authority is on the chain too, which must not bring back a certificate that the handshake has refused.
    const isDecided = socket.authorized ? hasRole?.(own) : leadsTo(valid, ownAuthorities);
    const path = isDecided ? [] : valid;
    const site = siteRightsOf(path, known ?? []);
    const caller = { ...own, site, certificate: isDecided ? undefined : readClientCertificate(leaf) };
    const directory = caller.certificate && banks?.();
    const [grant] = grantsOf(caller, directory);
    const bank = directory?.institutions[grant?.institution ?? -1]?.bic;
    if (path.length > 0 || bank) follow();
    if (socket.authorized || site || bank)
      return { caller: { ...caller, bank, principal: grant?.principal.name }, chain, path };
    return `neither the own authority (${socket.authorizationError}) nor a site or a bank vouches for the client's certificate`;
  }

  return {
    open,
    authenticate,
    refresh,
    /** Open connections were accepted under the previous revocation list. */
    renew(pem: string): void {
      ownAuthorities = parsePemCertificates(pem);
      trusted = parseTrustStore(pem);
      for (const [session, { caller, chain = [] }] of open)
        if (caller.kind === "certificate" && caller.subject !== "" && trusted.isRevoked(chain)) session.destroy();
    },
  };
}
