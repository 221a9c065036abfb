/** The small part of chain state: institutions, validator set, governance, coverage, beacon. */

import { hexToBytes } from "@noble/hashes/utils.js";
import type { z } from "zod";
import type { CoverageChange, CoverageState, Digest, FaultModel, Member, Parameters } from "../../consensus/types.ts";
import type { Calendar } from "./business-days.ts";
import { initialSections, type Sections } from "./extension-sections.ts";
import type { delegateSchema, Genesis } from "./genesis.ts";
import type { Memory } from "./governance/memory.ts";
import { cardId } from "./governance/site-card.ts";
import type { Governance } from "./governance/state.ts";
import type { Access } from "./institutions/access.ts";
import type { Announcement, SomeControls } from "./institutions/controls.ts";
import type { FormerReference, SecondReference } from "./institutions/second-reference.ts";
import type { Stops } from "./institutions/stops.ts";
import type { Home } from "./links/homes.ts";
import { type BeaconState, firstBeacon } from "./membership/leader-election-beacon.ts";
import { initialReputation, type Reputation, type Standing } from "./membership/leader-reputation.ts";
import type { Attendance, Roles } from "./membership/region-roles.ts";
import { sortSites } from "./membership/site.ts";
import { initialShareTerms, type ShareTerms } from "./shares/allocation.ts";
import { type IdCounts, noIdCounts } from "./shares/id-counts.ts";

export interface InstitutionState extends Home {
  readonly bic: string;
  readonly key: string;
  readonly suspended: boolean;
  /** Who acts for it at gateways. Absent: nobody. */
  readonly access?: Access | undefined;
  /** Read them with `controlsOf`, which adds the defaults. */
  readonly controls?: SomeControls | undefined;
  /** Changes of controls that wait. Absent if there are none. */
  readonly announced?: readonly Announcement[] | undefined;
  /** Time of the last change of its access or controls, ms. Orders signed earlier are void. */
  readonly policyAt?: number | undefined;
  /** Grows with every change of its access, controls or announcements, and never falls on one chain. Absent: 0. */
  readonly policyRevision?: number | undefined;
  readonly lei?: string | undefined;
  readonly secondReference?: SecondReference | undefined;
  /** Newest first, and each name once. Absent if it has never changed. */
  readonly formerReferences?: readonly FormerReference[] | undefined;
  /** Agents for which the institution sends and receives payments (`partySchema`). Absent if there are none. */
  readonly reachableParties?: readonly string[] | undefined;
  /** Recent keys, oldest first. Each is valid until block time `until`, ms, and never used again. Absent if none. */
  readonly retired?: readonly { readonly key: string; readonly until: number }[] | undefined;
  /** The delegate that may also sign payments for the institution. Absent if there is none. */
  readonly delegate?: z.output<typeof delegateSchema> | undefined;
  /** Time of the last change of delegate, ms. Orders signed earlier are void. Absent: unchanged since genesis. */
  readonly delegatedAt?: number | undefined;
  /** Present if the previous key named `key`, and not the governance set. */
  readonly selfRotated?: true | undefined;
  /** Present once it has paid in a netting cycle. No archive has those payments, so this outlasts the group. */
  readonly hasNetted?: true | undefined;
  /** Earliest time of a block that grants the institution's next request, ms. */
  readonly notBefore?: number | undefined;
  /** Absent if it has never been suspended, and no key of it revoked. */
  readonly stoppedAt?: Stops | undefined;
  /** The share that governance had set in the home that it left last (`packShare`). Absent if there was none. */
  readonly movedShare?: number[] | undefined;
}

/** What the chain remembers of a site's owner or operator (`requester-roles.ts`). */
export interface Requester {
  /** Requests that name an earlier epoch are void. */
  readonly minEpoch: number;
  /** Earliest time of a block with its next request, ms. */
  readonly notBefore: number;
  /** Peer keys of the current learners that it admitted. */
  readonly admitted: readonly string[];
}

/**
 * A process that follows the chain without a vote, with its name and its ed25519 peer key (hexadecimal). `seat`: the
 * seat that it may take over.
 */
export interface Learner {
  readonly id: string;
  readonly peerKey: string;
  readonly seat?: string | undefined;
  /** The site of that seat. */
  readonly site?: string | undefined;
}

/**
 * Keys (hexadecimal) that have left the set or lost power, and for which their site still answers (`accountability.ts`).
 * `id`: their seat, or the one that took its place.
 */
export interface Liability extends Pick<Member, "id" | "blsKey" | "peerKey"> {
  readonly site?: string | undefined;
  /** The most that they held. */
  readonly power: number;
  /** Block time at which the liability ends, ms. */
  readonly until: number;
}

export interface ValidatorSet {
  readonly members: readonly Member[];
  /** Each member's proof of possession, in order, so that readers of proofs can check a set new to them. */
  readonly possession: readonly string[];
  readonly faultModel: FaultModel;
  readonly requiredRegions: Readonly<Record<string, number>>;
  readonly parameters: Parameters;
  readonly epoch: number;
  /** Seats proven to have equivocated that still have power (`slashOffenders`). They lead no view. */
  readonly offenders: readonly string[];
  /** Leader reputation when the epoch began. Absent if every seat had the full score. */
  readonly standings?: readonly Standing[] | undefined;
  /** The regions that lead most views. Absent: none. */
  readonly roles?: Roles | undefined;
  /** Seats of those regions that were missing their turns when the epoch began. Absent if there were none. */
  readonly absent?: readonly string[] | undefined;
  /** Processes without a vote that may connect to the members. */
  readonly learners: readonly Learner[];
  /** Sites' names by seat name. Only the governance set acts for a seat without a site. */
  readonly siteOf: Readonly<Record<string, string>>;
  /** By `owner SITE` or `operator SITE`. A role is absent until it acts or gets another key. */
  readonly requesters?: Readonly<Record<string, Requester>> | undefined;
}

/** The set as the ledger keeps it. Proofs and seals leave its former keys out, so that they do not grow with history. */
export interface LedgerSet extends ValidatorSet {
  /** The newest BLS and peer keys that were in a set. None may return, except to a seat's predecessor. */
  readonly usedKeys: readonly string[];
  /** Keys that each seat had before its last rotation, to which a rollback may return. */
  readonly predecessors: Readonly<Record<string, { readonly blsKey: string; readonly peerKey: string }>>;
  /** Each site's oldest first. Absent if there are none. */
  readonly liabilities?: readonly Liability[] | undefined;
}

export function withoutFormerKeys({
  usedKeys: _,
  predecessors: __,
  liabilities: ___,
  ...set
}: LedgerSet): ValidatorSet {
  return set;
}

/** Returns the keys that evidence may name: the members', and those for which a site still answers. */
export const accountableKeys = ({ members, liabilities = [] }: Pick<LedgerSet, "members" | "liabilities">) => [
  ...members,
  ...liabilities,
];

export interface ChainState extends Sections {
  readonly chainId: Digest;
  readonly zones: readonly string[];
  readonly expiryWindow: number;
  readonly duplicateWindow: number;
  readonly institutions: readonly InstitutionState[];
  readonly set: LedgerSet;
  readonly governance: Governance;
  /** Absent until the first decision. */
  readonly memory?: Memory | undefined;
  readonly coverage: CoverageState;
  readonly beacon: BeaconState;
  readonly reputation: Reputation;
  /** Absent until a preferred seat misses a turn. */
  readonly attendance?: Attendance | undefined;
  /** Money put in minus money taken out, in minor units, by currency. */
  readonly issued: Readonly<Record<string, number>>;
  /** Payments settled since genesis. */
  readonly settledPayments: number;
  /** Names and IBANs by the index of the accounts that have any. */
  readonly accountLabels: Readonly<Record<string, Pick<Genesis["accounts"][number], "name" | "iban">>>;
  /** By currency. One is absent until its first day closes or is planned. */
  readonly calendars: Readonly<Record<string, Calendar>>;
  /** Rounds in which queued payments were examined since genesis (`queue-release.ts`). */
  readonly queueRounds: number;
  readonly shares: ShareTerms;
  readonly idCounts: IdCounts;
  /** Until a restored chain's first block: the time of its checkpoint, ms, whose business days are still open. */
  readonly restoredTime?: number | undefined;
}

/** The state as readers of proofs know it. */
export type ProvableState = Omit<ChainState, "set"> & { readonly set: ValidatorSet };

/** Returns the labels of new accounts, the first of which has this index. */
export const labelsOf = (accounts: Genesis["accounts"], first: number): ChainState["accountLabels"] =>
  Object.fromEntries(accounts.flatMap(({ name, iban }, i) => (name || iban ? [[first + i, { name, iban }]] : [])));

type MemberDocument = Genesis["members"][number];

export function memberOf({ proofOfPossession: _, peerProof: __, site: ___, ...member }: MemberDocument): Member {
  return member;
}

/** Returns the sites of the seats. */
export function sitesBySeat(members: readonly MemberDocument[]): ValidatorSet["siteOf"] {
  return Object.fromEntries(members.flatMap(({ id, site }) => (site ? [[id, site]] : [])));
}

function foundingSites({ governance: { sites }, members }: Genesis): Pick<Governance, "sites" | "usedCards"> {
  if (!sites) return {};
  const usedCards = sites.map(({ name }) =>
    cardId(
      name,
      members.filter(({ site }) => site === name),
    ),
  );
  return { sites: sortSites(sites), usedCards };
}

export function initialChainState(genesis: Genesis, chainId: Digest): ChainState {
  const members = genesis.members.map(memberOf);
  const issued: Record<string, number> = {};
  for (const account of genesis.accounts)
    issued[account.currency] = (issued[account.currency] ?? 0) + account.openingBalance;
  return {
    chainId,
    zones: genesis.zones,
    expiryWindow: genesis.expiryWindow,
    duplicateWindow: genesis.duplicateWindow,
    institutions: genesis.institutions.map((institution) => ({ ...institution, suspended: false })),
    set: {
      members,
      possession: genesis.members.map((member) => member.proofOfPossession),
      faultModel: genesis.faultModel,
      requiredRegions: genesis.requiredRegions ?? Object.fromEntries(members.map((member) => [member.region, 1])),
      ...(genesis.roles && { roles: genesis.roles }),
      parameters: genesis.parameters,
      epoch: 0,
      siteOf: sitesBySeat(genesis.members),
      usedKeys: members.flatMap((member) => [member.blsKey, member.peerKey]),
      offenders: [],
      learners: (genesis.learners ?? []).map((learner) => ({
        ...learner,
        site: genesis.members.find(({ id }) => id === learner.seat)?.site,
      })),
      predecessors: {},
    },
    governance: {
      ...genesis.governance,
      ...foundingSites(genesis),
      protocol: { version: genesis.protocolVersion },
    },
    coverage: { modeSeq: 0, degraded: [] },
    beacon: firstBeacon(chainId),
    reputation: initialReputation,
    issued,
    settledPayments: 0,
    accountLabels: labelsOf(genesis.accounts, 0),
    calendars: {},
    queueRounds: 0,
    shares: initialShareTerms(genesis.paymentsPerDay, genesis.defaultShare),
    idCounts: noIdCounts,
    ...initialSections(genesis.shard),
  };
}

/** Applies a proven change of regions' mode. Returns undefined if it names another mode or changes nothing. */
export function changeCoverage(
  state: ChainState,
  { kind, regions, certificate }: CoverageChange,
): CoverageState | undefined {
  const { modeSeq, degraded } = state.coverage;
  const required = regions.filter((region) => state.set.requiredRegions[region] !== undefined);
  const others = degraded.filter((region) => !required.includes(region));
  const next = kind === "degrade-region" ? [...others, ...required].sort() : others;
  if (certificate.modeSeq !== modeSeq || next.length === degraded.length) return undefined;
  return { modeSeq: modeSeq + 1, degraded: next };
}

/** Returns each member's seal key, hexadecimal, which ends its proof of possession; "" if it has none. */
export const sealKeysOf = ({ possession }: ValidatorSet): string[] => possession.map((proof) => proof.slice(192));

export type ProvesPossession = (blsKey: Uint8Array, peerKey: Uint8Array, proof: Uint8Array) => boolean;

/** Returns whether the member's proof of possession (hexadecimal) is valid. */
export function possessionHolds(member: Member, proof: string, possesses: ProvesPossession): boolean {
  return possesses(hexToBytes(member.blsKey), hexToBytes(member.peerKey), hexToBytes(proof));
}
