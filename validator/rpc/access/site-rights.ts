/** The rights of other sites' clients. They follow the key that signed a certificate, whatever its subject says. */
import type { X509Certificate } from "node:crypto";
import { leadsTo, parseCertificates, subjectOf } from "../../../lib/net/site-tls.ts";
import { readerEntry, type Site } from "../../../protocol/ledger/state/membership/site.ts";

export interface SiteRights {
  /** Name of the site; several joined by `+` if they publish the same authority and subject. */
  readonly name: string;
  /** BICs of the institutions that the caller acts for. */
  readonly institutions: ReadonlySet<string>;
  /** The only methods that it may call. */
  readonly methods: ReadonlySet<string>;
}

/** Each limits the caller to its institutions, or is public to members. */
const siteMethods: ReadonlySet<string> = new Set([
  "Submit",
  "WatchSettlements",
  "RequestBlocks",
  "GetMessage",
  "FindMessages",
  "GetPayment",
  "GetReceivedPayment",
  "FindPayments",
  "FindFollowUps",
  "FindPending",
  "ListPending",
  "GetProof",
  "RefreshProof",
  "GetSeal",
  "GetPrivate",
  "GetDirectory",
  "GetAccounts",
  "GetNetting",
  "SubmitOrder",
  "GetStatus",
  "WatchStatus",
  "GetIdentity",
  "GetChainReport",
  "GetFinalBlock",
  "SubmitGovernance",
]);

/** What a netting agent needs for a quorum when its own site has too little power. */
const readerMethods: ReadonlySet<string> = new Set(["GetDirectory", "GetNetting", "SubmitOrder"]);

const parsed = new WeakMap<readonly string[], readonly X509Certificate[]>();

function authoritiesOf({ profile: { authorities } }: Site): readonly X509Certificate[] {
  if (!parsed.has(authorities)) parsed.set(authorities, parseCertificates(authorities));
  return parsed.get(authorities)!;
}

/**
 * Returns the rights of a client's valid path, leaf first; undefined if no site vouches for it. Rights add up: a site
 * that copies another's authority gives its own rights away, and neither takes the other's nor shares its quotas.
 */
export function siteRightsOf(path: readonly X509Certificate[], sites: readonly Site[]): SiteRights | undefined {
  const subject = path[0] ? subjectOf(path[0]) : "";
  const vouchingFor = (entry: string) =>
    sites.filter((site) => site.profile.subjects.includes(entry) && leadsTo(path, authoritiesOf(site)));
  const granting = vouchingFor(subject);
  const issuers = [...new Set([...granting, ...vouchingFor(readerEntry(subject))])];
  if (issuers.length === 0) return undefined;
  return {
    name: issuers.map(({ name }) => name).join("+"),
    institutions: new Set(granting.flatMap(({ institutions }) => institutions)),
    methods: granting.length > 0 ? siteMethods : readerMethods,
  };
}
