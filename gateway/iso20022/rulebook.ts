/** Finds the rules that a scheme has on a date, from the built-in releases and those of the configuration. */
import {
  type MarketName,
  marketNames,
  type PaymentRules,
  type ProfileName,
  profileNames,
  type SchemeReleases,
} from "../../protocol/schemes/releases.ts";
import { type BankProfile, createProfile } from "./bank-profiles.ts";
import { BUILT_IN_RELEASES } from "./built-in-releases.ts";
import type { GroupHeader, Transaction } from "./document.ts";
import { createMarket, findMarketName, type Market } from "./market-profiles.ts";

/** Each period lasts from its date, YYYY-MM-DD, until the next one's. The first has the date "". */
type Periods<Value> = readonly { readonly from: string; readonly value: Value }[];

export interface Rulebook {
  readonly markets: ReadonlyMap<MarketName, Periods<Market>>;
  readonly profiles: ReadonlyMap<ProfileName, Periods<BankProfile>>;
}

interface Release<Rules> {
  readonly from?: string | undefined;
  readonly rules: Rules;
}

const byDate = (a: Release<unknown>, b: Release<unknown>) => (a.from ?? "").localeCompare(b.from ?? "");

/** Of the releases in force, a later one in the list overrides an earlier one. */
function rulesOn<Rules>(releases: readonly Release<Rules>[], date: string): Rules {
  const inForce = releases.filter(({ from = "" }) => from <= date);
  return Object.assign({}, ...inForce.map(({ rules }) => rules));
}

function periodsOf<Value>(releases: readonly Release<unknown>[], create: (from: string) => Value): Periods<Value> {
  const dates = new Set(["", ...releases.map(({ from = "" }) => from).sort()]);
  return Array.from(dates, (from) => ({ from, value: create(from) }));
}

/** A scheme demands its own elements beside the inherited ones. Its other rules replace those that it inherits. */
function inherit(inherited: PaymentRules, own: PaymentRules): PaymentRules {
  const requiredElements = [inherited, own].flatMap((rules) => rules.requiredElements ?? []);
  return { ...inherited, ...own, requiredElements };
}

/** A release of `own` overrides a built-in one of the same date, or of an earlier one. */
export function createRulebook(own: SchemeReleases = {}): Rulebook {
  const { payments: builtInPayments = [], profiles: builtInProfiles = [] }: SchemeReleases = BUILT_IN_RELEASES;
  const payments = [...builtInPayments, ...(own.payments ?? [])].sort(byDate);
  const profiles = [...builtInProfiles, ...(own.profiles ?? [])].sort(byDate);
  const releasesOf = (name: MarketName) => payments.filter(({ scheme }) => scheme === name);
  function marketPeriods(name: MarketName): Periods<Market> {
    const inherited = name === "SCTInst" ? releasesOf("SCT") : [];
    const releases = releasesOf(name);
    const marketOn = (date: string) => createMarket(name, inherit(rulesOn(inherited, date), rulesOn(releases, date)));
    return periodsOf([...inherited, ...releases], marketOn);
  }
  function profilePeriods(name: ProfileName): Periods<BankProfile> {
    const releases = profiles.filter(({ scheme }) => scheme === name);
    return periodsOf(releases, (date) => createProfile(name, rulesOn(releases, date)));
  }
  return {
    markets: new Map(marketNames.map((name) => [name, marketPeriods(name)])),
    profiles: new Map(profileNames.map((name) => [name, profilePeriods(name)])),
  };
}

const BUILT_IN = createRulebook();

/** Without a rulebook, the built-in releases apply. */
type Bank = { readonly rulebook?: Rulebook | undefined };

const valueOn = <Value>(periods: Periods<Value>, date: string): Value =>
  periods.findLast(({ from }) => from <= date)!.value;

/** Returns the market that a payment names, with the rules for its settlement date, so that all gateways agree. */
export function marketOf(
  { rulebook = BUILT_IN }: Bank,
  { type, group }: { readonly type: { readonly hasMarkets?: true }; readonly group: GroupHeader },
  transaction: Transaction,
): Market | undefined {
  const name = type.hasMarkets && findMarketName(group, transaction);
  return name && valueOn(rulebook.markets.get(name)!, transaction.settlementDate ?? group.settlementDate ?? "");
}

/** Returns today's forms, also for an old entry of a feed: the bank's adapter changes on the release's day. */
export function profileOf({ rulebook = BUILT_IN, profile }: Bank & { readonly profile?: ProfileName | undefined }) {
  return profile && valueOn(rulebook.profiles.get(profile)!, new Date().toISOString());
}
