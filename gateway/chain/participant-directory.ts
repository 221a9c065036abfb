/** The chain's directory, as agreed by more than F voting power. */

import { hash } from "node:crypto";
import { fromBinary } from "@bufbuild/protobuf";
import { readCalendar } from "../../client/read-calendar.ts";
import { believedReplies, isBelieved, statedTrust, type Trust } from "../../client/trust.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import type { LeaderSchedule } from "../../protocol/consensus/leader-election.ts";
import { type Digest, digest, epoch, seatIndex, power as toPower } from "../../protocol/consensus/types.ts";
import { currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { type FlagName, mapFlags } from "../../protocol/ledger/state/accounts/settings.ts";
import { businessDayAt, type Calendar, noCalendar } from "../../protocol/ledger/state/business-days.ts";
import { decodePolicy, type Policy } from "../../protocol/ledger/state/institutions/policy.ts";
import {
  type FormerReference,
  formerInForce,
  type SecondReference,
  secondReferences,
} from "../../protocol/ledger/state/institutions/second-reference.ts";
import { type Home, paysOn } from "../../protocol/ledger/state/links/homes.ts";
import { hasLinks, hubName } from "../../protocol/ledger/state/links/peer.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import {
  type GetDirectoryResponse,
  GetDirectoryResponseSchema,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import type { Participants } from "../iso20022/agent-routing.ts";
import type { Recipient } from "../iso20022/bank-profiles.ts";
import { normalizeBic } from "../iso20022/field-validation.ts";
import type { IdProfile } from "../iso20022/payment-ids.ts";
import { profileOf } from "../iso20022/rulebook.ts";
import { MAX_DAYS_AHEAD } from "../iso20022/settlement-times.ts";

interface DirectoryInstitution extends Home {
  readonly index: number;
  /** Eleven letters. */
  readonly bic: string;
  readonly key: Uint8Array;
  /** As validators have sent it. */
  readonly policyText: string;
  /** Undefined if this release cannot read it. Nothing may then be done for the bank. */
  readonly policy: Policy | undefined;
  readonly lei?: string | undefined;
  readonly secondReference: SecondReference;
  /** The value before its last change, and that block's time, ms since the Unix epoch. */
  readonly formerReferences?: readonly FormerReference[] | undefined;
  /** True if it has ever paid in a netting cycle. */
  readonly hasNetted: boolean;
  readonly suspended: boolean;
  /** The key that signs bundles for the institution, and the largest payment it may sign, in minor units by currency. */
  readonly delegate:
    | { readonly key: Uint8Array; readonly limits: ReadonlyMap<string, bigint>; readonly decides: boolean }
    | undefined;
  /** Agents that are paid through the institution: BICs, and members of clearing systems such as `USABA/021000021`. */
  readonly reachableParties: readonly string[];
}

interface DirectoryAccount extends Readonly<Partial<Record<FlagName, boolean>>> {
  readonly institution: number;
  /** ISO 4217 alphabetic code. */
  readonly currency: string;
  /** Empty for the main account in its currency. */
  readonly name: string;
  /** Empty if it has none. */
  readonly iban: string;
  /** At a hub: what the payments in retired shards have added to it, minor units. Absent: nothing. */
  readonly carried?: bigint;
}

export interface Directory extends Participants, Trust {
  readonly chainId: Uint8Array;
  /** The same in hexadecimal. */
  readonly chainDigest: Digest;
  readonly institutions: ReadonlyMap<number, DirectoryInstitution>;
  /** Hexadecimal. It changes with any institution's policy. */
  readonly policiesDigest: string;
  /** Grows with each new bank and each change of a policy, and never falls on one chain. */
  readonly revision: number;
  readonly accounts: ReadonlyMap<number, DirectoryAccount>;
  readonly hasFunders: boolean;
  readonly zones: readonly string[];
  /** How long a new message may be valid, ms: less than the chain allows, since block time is behind the clock. */
  readonly maxLifetime: number;
  /** How long the ledger remembers a settled payment at least, ms. */
  readonly duplicateWindow: number;
  /** Business days by ISO 4217 numeric code. */
  readonly calendars: ReadonlyMap<number, Calendar>;
  readonly regionOf: ReadonlyMap<string, string>;
  /** Of the epoch in which the directory was read. */
  readonly leaders: LeaderSchedule | undefined;
  /** Residency zones by seat: a payment of a zone goes to validators of that zone only. */
  readonly zonesOf: ReadonlyMap<string, readonly string[]>;
  /** BICs of the banks that have a netting writer. */
  readonly nettingMembers: readonly string[];
  /** `hub`, also without links, or the shard's name. */
  readonly name: string;
  /** At a hub: the names of its shards. */
  readonly shards: readonly string[];
  /** At a hub: its retired shards, each with the time until which banks paid there, ms since the Unix epoch. */
  readonly retiredShards: ReadonlyMap<string, number>;
  readonly isLinked: boolean;
  /** True while a shard takes no payments, because it has not heard from its hub since its restore, or for too long. */
  readonly awaitsHub: boolean;
  /** The chain that this one continues, and the newest block that both have; undefined if it began empty. */
  readonly restored: { readonly chainDigest: Digest; readonly height: number } | undefined;
}

/** Returns an error if the chain lacks the residency zone; undefined if it has it, or none is requested. */
export function missingZoneError({ zones }: Pick<Directory, "zones">, zone: string | undefined): string | undefined {
  if (zone === undefined || zones.includes(zone)) return undefined;
  return `the chain has no residency zone ${zone}, which the gateway's configuration names`;
}

/** True if the bank pays on another chain, or is moving. */
export const isAway = ({ name, institutions }: Directory, institution: number): boolean =>
  !paysOn({ links: { shard: name } }, institutions.get(institution) ?? {});

/** Returns the chain's name as answers show it; undefined without links. */
export const shardOf = ({ name, isLinked }: Directory): string | undefined => (isLinked ? name : undefined);

/** Where there are several chains, a message says which one it is about. */
export const inChain = ({ name, isLinked }: Directory, message: string): string =>
  isLinked ? `${name}: ${message}` : message;

/** `currency`: ISO 4217 numeric code. */
export const calendarIn = ({ calendars }: Pick<Directory, "calendars">, currency: number): Calendar =>
  calendars.get(currency) ?? noCalendar;

/** Returns what the ids of an institution's payments derive from at this time, ms since the Unix epoch. */
export function idProfileOf({ institutions }: Directory, institution: number, time = Date.now()): IdProfile {
  const bank = institutions.get(institution);
  const former = bank && formerInForce(bank, time);
  return { bic: bank?.bic ?? "", secondReference: former?.name ?? bank?.secondReference ?? "TxId" };
}

/** Returns the former second references by which the ledger may remember payments at this time, ms. Newest first. */
export function formerReferencesOf({ institutions, duplicateWindow }: Directory, institution: number, time: number) {
  const keptMs = duplicateWindow + (MAX_DAYS_AHEAD + 2) * dayMs;
  return institutions.get(institution)?.formerReferences?.filter(({ until }) => time < until + keptMs) ?? [];
}

/** Returns how a bank is addressed; undefined without a profile. Its own number is the first that is routed to it. */
export function recipientOf(bank: IdProfile | undefined, directory: Directory | undefined): Recipient | undefined {
  const profile = bank && profileOf(bank);
  if (bank === undefined || profile === undefined) return undefined;
  const parties = directory?.institutions.get(directory.institution(bank.bic) ?? -1)?.reachableParties;
  const number =
    profile.memberSystem && parties?.find((one) => one.startsWith(`${profile.memberSystem}/`) && !one.endsWith("*"));
  return { profile, agent: number ?? bank.bic };
}

interface DirectoryReply {
  readonly seat: string;
  /** A `GetDirectoryResponse`. */
  readonly encoded: Uint8Array;
  /** Its hash. */
  readonly identity: string;
}

export const directoryReply = (seat: string, encoded: Uint8Array): DirectoryReply => ({
  seat,
  encoded,
  identity: hash("sha256", encoded),
});

/**
 * Returns the newest directory on which more than F voting power agrees; undefined without a quorum. One that is older
 * than `before` has none: a lagging validator and a faulty one that echoes it could otherwise undo a revocation.
 */
export function agreeOnDirectory(
  answers: readonly DirectoryReply[],
  configured: Trust,
  before?: Directory,
): Directory | undefined {
  const groups = Map.groupBy(answers, ({ identity }) => identity);
  const replies = [...groups].flatMap(([identity, group]) => {
    const seats = group.map(({ seat }) => seat);
    // What only faulty seats have sent could fill the heap.
    const response = isBelieved(configured, seats) && decodeDirectory(group[0]!.encoded);
    if (!response) return [];
    const stated = statedTrust(response);
    const [chain, revision] = [toHex(response.chainId), revisionOf(response)];
    return seats.map((seat) => ({ seat, identity, stated, response, chain, revision }));
  });
  // Revisions of different chains cannot be compared, since a restore takes them back.
  const chain = believedReplies(configured, replies)[0]?.chain;
  const least = before && before.chainDigest === chain ? before.revision : 0;
  const current = replies.filter((reply) => reply.chain === chain && reply.revision >= least);
  const [agreed] = [...Map.groupBy(current, ({ revision }) => revision)]
    .sort(([a], [b]) => b - a)
    .flatMap(([, alike]) => believedReplies(configured, alike));
  return agreed && readDirectory(agreed.response, before);
}

const revisionOf = ({ institutions }: GetDirectoryResponse): number =>
  institutions.reduce((sum, { policyRevision }) => sum + 1 + Number(policyRevision), 0);

/** Reads a reply that was asked for the digest alone. A long one is not decoded, since it could fill the heap. */
export const readPoliciesDigest = (encoded: Uint8Array): string | undefined => {
  const response = encoded.length <= 4_096 ? decodeDirectory(encoded) : undefined;
  return response && toHex(response.policiesDigest);
};

function decodeDirectory(encoded: Uint8Array): GetDirectoryResponse | undefined {
  try {
    return fromBinary(GetDirectoryResponseSchema, encoded);
  } catch {
    // A configuration that lists fewer than three seats believes any one of them.
    return undefined;
  }
}

/** Converts one validator's reply, without verifying it. It keeps the policies of `before` that are unchanged. */
export function readDirectory(response: GetDirectoryResponse, before?: Directory): Directory {
  const institutions = new Map<number, DirectoryInstitution>();
  const byBic = new Map<string, number>();
  const byParty = new Map<string, number>();
  for (const institution of response.institutions) {
    const { index, bic, key, lei, policy, suspended, reachableParties, delegate: by } = institution;
    const normal = normalizeBic(bic) ?? bic;
    const known = before?.institutions.get(index);
    const delegate = by && {
      key: by.key,
      decides: by.decides,
      limits: new Map(by.limits.map(({ currency, payment }) => [currency, payment])),
    };
    institutions.set(index, {
      index,
      bic: normal,
      key,
      lei,
      secondReference: readSecondReference(institution.secondReference),
      formerReferences: institution.formerReferences.map(({ name, until }) => ({
        name: readSecondReference(name),
        until: Number(until),
      })),
      hasNetted: institution.hasNetted,
      policyText: policy,
      policy: known?.policyText === policy ? known.policy : decodePolicy(policy),
      suspended,
      reachableParties,
      delegate,
      ...readHome(institution),
    });
    byBic.set(normal, index);
    for (const party of [...reachableParties, normal]) byParty.set(party, index);
  }
  const accounts = new Map<number, DirectoryAccount>();
  const byOwner = new Map<string, number>();
  for (const { index, institution, currency, name, iban, carried, ...settings } of response.accounts) {
    accounts.set(index, {
      institution,
      currency,
      name,
      iban,
      ...(carried !== 0n && { carried }),
      ...mapFlags((flag) => settings[flag]),
    });
    for (const id of iban ? [name, iban] : [name]) {
      const key = `${institution}/${currency}/${id}`;
      if (!byOwner.has(key)) byOwner.set(key, index);
    }
  }
  const funding = [...accounts].filter(([, account]) => account.funding);
  const accountsOf = Map.groupBy(accounts.values(), ({ institution }) => institution);
  const calendars = new Map(
    response.calendars.map((each) => [currencyOf(each.currency)?.numeric ?? 0, readCalendar(each)]),
  );
  return {
    chainId: response.chainId,
    chainDigest: toHex(response.chainId) as Digest,
    institutions,
    policiesDigest: toHex(response.policiesDigest),
    revision: revisionOf(response),
    accounts,
    zones: response.zones,
    nettingMembers: response.nettingMembers,
    ...readLinks(response),
    maxLifetime: Math.floor(0.9 * Number(response.expiryWindow)),
    duplicateWindow: Number(response.duplicateWindow),
    calendars,
    ...statedTrust(response),
    regionOf: new Map(response.members.map(({ seat, region }) => [seat, region])),
    leaders: readSchedule(response),
    zonesOf: new Map(response.members.map(({ seat, zones }) => [seat, zones])),
    restored: response.restored && {
      chainDigest: toHex(response.restored.chainId) as Digest,
      height: Number(response.restored.height),
    },
    institution: (bic) => byBic.get(bic),
    agent: (name) => (name.includes("/") ? findMember(byParty, name) : findBank(byParty, name)),
    clearingSystems: [...new Set(byParty.keys().flatMap((party) => party.match(/^[^/]+(?=\/)/) ?? []))],
    account: (institution, currency, id = "") => byOwner.get(`${institution}/${currency}/${id}`),
    fundingAccounts: (institution, currency) =>
      funding.flatMap(([index, one]) => (one.institution === institution && one.currency === currency ? index : [])),
    hasFunders: funding.length > 0,
    currencies: (institution) => accountsOf.get(institution)?.map(({ currency }) => currency) ?? [],
    openDate(time, currency) {
      if (currency !== undefined) return businessDayAt(calendars.get(currency), time).date;
      let latest = 0;
      for (const calendar of calendars.values()) latest = Math.max(latest, businessDayAt(calendar, time).date);
      return latest;
    },
  };
}

const readSecondReference = (text: string | undefined) => secondReferences.find((name) => name === text) ?? "TxId";

function readSchedule({ leaders, members }: GetDirectoryResponse): LeaderSchedule | undefined {
  if (leaders?.beacon.length !== 32) return undefined;
  const { preferred, convicted, demoted } = leaders;
  return {
    epoch: epoch(Number(leaders.epoch)),
    beacon: digest(toHex(leaders.beacon)),
    drawn: Number(leaders.drawn),
    members: members.map(({ seat, power }) => ({ id: seat, power: toPower(Number(power)) })),
    ...(preferred.length > 0 && { preferred: preferred.map(seatIndex) }),
    ...(convicted.length > 0 && { convicted: convicted.map(seatIndex) }),
    ...(demoted.length > 0 && { demoted: demoted.map(seatIndex) }),
  };
}

const readHome = ({ home, moves, formerHomes }: GetDirectoryResponse["institutions"][number]): Home => ({
  home,
  moves,
  formerHomes: formerHomes.map(({ name, leftAt, height }) => ({
    name,
    leftAt: Number(leftAt),
    height: Number(height),
  })),
});

const readLinks = ({ shard, shards, retiredShards, awaitsHub }: GetDirectoryResponse) => ({
  name: shard || hubName,
  shards,
  retiredShards: new Map(retiredShards.map(({ name, paidUntil }) => [name, Number(paidUntil)])),
  isLinked: hasLinks({ shard, shards, retiredShards }),
  awaitsHub,
});

/** Finds a bank by BIC. A branch without an entry of its own belongs to its head office, whose BIC ends in `XXX`. */
function findBank(parties: ReadonlyMap<string, number>, name: string): number | undefined {
  const bic = normalizeBic(name);
  return bic === undefined ? undefined : (parties.get(bic) ?? parties.get(`${bic.slice(0, 8)}XXX`));
}

/** Finds a clearing system's member by its number, else by the longest entry that matches its beginning. */
function findMember(parties: ReadonlyMap<string, number>, name: string): number | undefined {
  const exact = parties.get(name);
  if (exact !== undefined) return exact;
  for (let length = name.length; length > name.indexOf("/") + 1; length--) {
    const found = parties.get(`${name.slice(0, length)}*`);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Returns the index of an institution's account. `currency`: ISO 4217 alphabetic code. `name`: absent for the main one. */
export function findOwnAccount({ accounts }: Directory, institution: number, currency: string, name?: string) {
  const isIt = ([, account]: [number, DirectoryAccount]) =>
    account.institution === institution && account.currency === currency && (account.name || undefined) === name;
  return accounts.entries().find(isIt)?.[0];
}
