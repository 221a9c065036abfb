/**
 * The rights of clients that act for some banks only: other sites' clients, and groups of gateways. A site's follow the
 * key that signed a certificate, whatever its subject says.
 */
import type { X509Certificate } from "node:crypto";
import { leadsTo, parseCertificates, subjectOf } from "../../../lib/net/site-tls.ts";
import { readGroup } from "../../../protocol/gateway-groups.ts";
import { type Site, type SubjectRole, subjectEntry } from "../../../protocol/ledger/state/membership/site.ts";

export interface SiteRights {
  /**
   * Name of the own group, or of the site; several joined by `+` if they publish the same authority and subject. Another
   * site's group adds its first bank, as in `paris for QSWADEFFXXX`.
   */
  readonly name: string;
  /** Whether the caller is a group of gateways, of this site or another. */
  readonly isGroup: boolean;
  /** BICs of the institutions that the caller acts for. */
  readonly institutions: ReadonlySet<string>;
  /** The only methods that it may call. */
  readonly methods: ReadonlySet<string>;
}

/** Each limits the caller to its institutions, or is public to members. */
const gatewayMethods = [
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
];

/** A group of the own gateways also reads the archive. It does not govern, as the others of them cannot. */
const groupMethods: ReadonlySet<string> = new Set([
  ...gatewayMethods.filter((method) => !["SubmitGovernance", "GetFinalBlock"].includes(method)),
  "ListRecalls",
  "ReadBankList",
  "ReadExcerpts",
  "FileSecurityLog",
]);

/** Returns the rights of a certificate of the own authority; undefined unless it is of a group of these gateways. */
export function groupRightsOf(leaf: X509Certificate, gateways: readonly string[]): SiteRights | undefined {
  const group = readGroup(subjectOf(leaf), leaf.subjectAltName);
  if (!group || !gateways.includes(group.gateways)) return undefined;
  return { name: group.name, isGroup: true, institutions: group.bics, methods: groupMethods };
}

/** What each kind of another site's clients may call. Its seats call nothing here, so `server` is not among them. */
const clientRoles: readonly { role: SubjectRole; methods: readonly string[]; actsForInstitutions: boolean }[] = [
  { role: "gateway", methods: gatewayMethods, actsForInstitutions: true },
  { role: "archiver", methods: ["GetPrivate", "GetSeal"], actsForInstitutions: true },
  // An agent needs these for a quorum when its own site has too little power.
  { role: "agent", methods: ["GetDirectory", "GetNetting", "SubmitOrder"], actsForInstitutions: false },
  {
    role: "operator",
    methods: ["GetStatus", "GetIdentity", "GetChainReport", "GetFinalBlock", "SubmitGovernance"],
    actsForInstitutions: false,
  },
];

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
  const group = readGroup(subject, path[0]?.subjectAltName);
  const entryOf = (role: SubjectRole) => subjectEntry(role, (role === "gateway" && group?.gateways) || subject);
  const grants = sites.flatMap((site) =>
    clientRoles
      .filter(({ role }) => site.profile.subjects.includes(entryOf(role)))
      .filter(() => leadsTo(path, authoritiesOf(site)))
      .map((grant) => ({ ...grant, site })),
  );
  if (grants.length === 0) return undefined;
  const bics = new Set(grants.flatMap((grant) => (grant.actsForInstitutions ? grant.site.institutions : [])));
  const name = [...new Set(grants.map(({ site }) => site.name))].join("+");
  const methods = new Set(grants.flatMap((grant) => grant.methods));
  if (!group) return { name, isGroup: false, institutions: bics, methods };
  const institutions = bics.intersection(group.bics);
  // Quotas follow the name. A site can invent any number of groups, but only the chain gives it banks.
  const [first] = [...institutions].sort();
  return {
    name: first ? `${name} for ${first}` : name,
    isGroup: true,
    institutions,
    methods: methods.intersection(groupMethods),
  };
}
