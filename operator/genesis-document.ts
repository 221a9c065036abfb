/** Converts a spec's accounts and delegate for a genesis document, and compares the two. */

import { isDeepStrictEqual } from "node:util";
import { currencyOf } from "../protocol/ledger/state/accounts/currencies.ts";
import { mapAmounts, mapFlags, mapLimits } from "../protocol/ledger/state/accounts/settings.ts";
import { accountSchema, delegateSchema, type GenesisDocument } from "../protocol/ledger/state/genesis.ts";
import { homeOf } from "../protocol/ledger/state/links/homes.ts";
import { dayMs } from "../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { amountsOfAccount, minorUnits } from "./api/spec/amounts.ts";
import type { Account } from "./api/spec/genesis.ts";
import { accountId } from "./api/spec/genesis.ts";
import type { ValidatorSwarmSpec } from "./api/validator-swarm.ts";
import { hasStatedControls } from "./first-controls.ts";
import { delegateKey } from "./objects/names.ts";

/** `reason`: sentences that say what to change. */
export interface Invalid {
  readonly kind: "invalid";
  readonly reason: string;
}

export const invalid = (reason: string): Invalid => ({ kind: "invalid", reason });

/**
 * Lists the fields in which a spec differs from its chain's genesis. A retained volume brings its chain back,
 * regardless of the spec of a later swarm with the same name.
 */
export function diffGenesis(document: Uint8Array, spec: ValidatorSwarmSpec): readonly string[] {
  const original: GenesisDocument = JSON.parse(Buffer.from(document).toString("utf8"));
  // A restored chain has the accounts of its predecessor, and a site those of the terms.
  if (original.restored || spec.site) return [];
  const { genesis, faultModel, restoreFrom, links } = spec;
  const { threshold, keys } = genesis.governance;
  const governs = isDeepStrictEqual(keys.toSorted(), original.governance.keys.toSorted());
  const institutions = diffEntries(
    genesis.institutions,
    original.institutions,
    ({ bic }) => bic,
    (wanted, was) =>
      (["key", "lei", "secondReference"] as const).every((field) => (wanted[field] ?? was[field]) === was[field]) &&
      hasStatedControls(genesis, wanted, was.controls) &&
      isDeepStrictEqual(wanted.access ?? trialAccess(was.access?.principals?.[0]?.keys?.[0]), was.access) &&
      homeOf(wanted) === homeOf(was) &&
      isDeepStrictEqual(wanted.reachableParties, was.reachableParties ?? []),
  );
  const accounts = diffEntries(genesis.accounts, original.accounts, accountId, (wanted, was) => {
    const made = convertAccount(wanted);
    return made.kind === "ok" && isDeepStrictEqual(accountSchema.safeParse(made.account).data, was);
  });
  const approver = original.governance.sites?.find(({ keyApproval }) => keyApproval)?.owner;
  const own = [
    ...(links?.[0]?.name === original.shard?.name ? [] : ["links"]),
    ...(faultModel === original.faultModel ? [] : ["faultModel"]),
    ...(restoreFrom === undefined ? [] : ["restoreFrom"]),
    ...(genesis.keyApproval?.owner === approver ? [] : ["keyApproval"]),
  ];
  // A shard has the rest from its hub.
  if (original.shard) return own;
  return [
    ...own,
    ...institutions.map((bic) => `institution ${bic}`),
    ...accounts.map((account) => `account ${account}`),
    ...(isDelegate(genesis.delegate, original) ? [] : ["delegate"]),
    ...(threshold === original.governance.threshold && governs ? [] : ["governance"]),
    ...(genesis.expiryWindowSeconds * 1_000 === original.expiryWindow ? [] : ["expiryWindowSeconds"]),
    ...(genesis.duplicateWindowDays * dayMs === original.duplicateWindow ? [] : ["duplicateWindowDays"]),
  ];
}

/** Returns the access of a bank that names none. `client`: the hash of the trial client's key, if there is one. */
export const trialAccess = (client: string | undefined) =>
  client ? { principals: [{ name: "trial", roles: ["read", "pay"], keys: [client] }] } : undefined;

/** Names of the entries that are missing on one side or differ. */
function diffEntries<Desired, Actual>(
  wanted: readonly Desired[],
  were: readonly Actual[] = [],
  nameOf: (entry: Desired | Actual) => string,
  isSame: (wanted: Desired, was: Actual) => boolean,
): readonly string[] {
  const former = new Map(were.map((each) => [nameOf(each), each]));
  const changed = wanted.filter((each) => {
    const was = former.get(nameOf(each));
    former.delete(nameOf(each));
    return was === undefined || !isSame(each, was);
  });
  return [...changed.map(nameOf), ...former.keys()];
}

type GenesisDelegate = NonNullable<NonNullable<GenesisDocument["institutions"]>[number]["delegate"]>;

export function delegateOf(
  delegate: ValidatorSwarmSpec["genesis"]["delegate"],
  keys: ReadonlyMap<string, string>,
): { readonly kind: "ok"; readonly delegate: GenesisDelegate } | Invalid | undefined {
  if (!delegate) return undefined;
  const limits: GenesisDelegate["limits"] = [];
  for (const { currency, payment, day } of delegate.limits) {
    const { digits = 0 } = currencyOf(currency) ?? {};
    const [maxPerPayment, maxPerDay] = [payment, day].map((amount) => amount && minorUnits(amount, digits));
    if (maxPerPayment === undefined || (day !== undefined && maxPerDay === undefined))
      return invalid(`spec.genesis.delegate has a limit with more digits than ${currency} has.`);
    limits.push({ currency, perPaymentLimit: maxPerPayment, ...(maxPerDay && { perDayLimit: maxPerDay }) });
  }
  return {
    kind: "ok",
    delegate: { key: delegate.key ?? keys.get(delegateKey) ?? "", limits, ...(delegate.decides && { decides: true }) },
  };
}

/** Whether a chain began with this delegate. A key that the spec leaves out is the one that was made for the swarm. */
function isDelegate(wanted: ValidatorSwarmSpec["genesis"]["delegate"], began: GenesisDocument): boolean {
  // All institutions begin with the same one.
  const was = began.institutions?.[0]?.delegate;
  if (!wanted || !was) return wanted === was;
  const made = delegateOf(wanted, new Map([[delegateKey, was.key]]));
  return made?.kind === "ok" && isDeepStrictEqual(delegateSchema.safeParse(made.delegate).data, was);
}

type GenesisAccount = NonNullable<GenesisDocument["accounts"]>[number];

type ConvertedAccount = { readonly kind: "ok"; readonly account: GenesisAccount } | Invalid;

export function convertAccount(account: Account): ConvertedAccount {
  const { institution, currency, name, iban } = account;
  const digits = currencyOf(currency)?.digits;
  if (digits === undefined)
    return invalid(`${institution} has an account in ${currency}, which is no ISO 4217 currency.`);
  const minor = (amount: string) => minorUnits(amount, digits);
  const amounts = amountsOfAccount.map((field) => account[field]);
  const wrong = amounts.find((amount) => amount !== undefined && minor(amount) === undefined);
  if (wrong !== undefined) return invalid(`${institution} ${currency}: ${wrong} has more than ${digits} decimals.`);
  const fields = {
    name: name || undefined,
    iban,
    ...mapFlags((flag) => account[flag] || undefined),
    openingBalance: minor(account.balance),
    ...mapAmounts((field) => minor(account[field])),
    ...mapLimits((field) => account[field] && minor(account[field])),
  };
  // `diffGenesis` compares this with a parsed document, which has no field for what is not set.
  const given = Object.entries(fields).filter(([, value]) => value !== undefined);
  return { kind: "ok", account: { institution, currency, ...Object.fromEntries(given) } };
}
