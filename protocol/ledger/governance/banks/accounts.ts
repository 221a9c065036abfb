/** Executes the actions on accounts: opening and funding them, and changing their limits and settings. */

import { dayOf } from "../../payments/open-days.ts";
import { type AccountFields, type Accounts, changeSettings, maxBalance } from "../../state/accounts/accounts.ts";
import { currencyOf } from "../../state/accounts/currencies.ts";
import { mapAmounts, mapFlags, mapLimits } from "../../state/accounts/settings.ts";
import { type ChainState, labelsOf } from "../../state/chain-state.ts";
import { type Genesis, maxAccounts } from "../../state/genesis.ts";
import type { ActionOf } from "../../state/governance/action.ts";
import { findAccount, findInstitution } from "../../state/lookup.ts";
import { type ActionResult, grant, refuse } from "../action-result.ts";
import { checkReferenceUnused, recordReference } from "./funding-references.ts";

export function openAccounts(state: ChainState, accounts: Accounts, documents: Genesis["accounts"]): ActionResult {
  if (accounts.count + documents.length > maxAccounts) return refuse("the chain's table of accounts is full");
  const opened: AccountFields[] = [];
  let funded: ChainState | undefined = state;
  for (const [i, account] of documents.entries()) {
    const institution = findInstitution(state, account.institution);
    const currency = currencyOf(account.currency)?.numeric;
    if (institution < 0 || currency === undefined) return refuse(`${account.institution} is not on the chain`);
    const isRepeated = opened.some(
      (each, at) =>
        each.institution === institution && each.currency === currency && documents[at]?.name === account.name,
    );
    if (isRepeated || findAccount(state, accounts, account) >= 0)
      return refuse("the institution has an account in this currency");
    if (isIbanTaken([...Object.values(state.accountLabels), ...documents.slice(0, i)], account.iban))
      return refuse("another account has this IBAN");
    funded = adjustIssued(funded, account.currency, account.openingBalance);
    if (!funded) return refuse("the money in this currency would not fit");
    opened.push(buildAccountFields(account, institution, currency));
  }
  const accountLabels = { ...state.accountLabels, ...labelsOf(documents, accounts.count) };
  return { kind: "granted", state: { ...funded, accountLabels }, opened };
}

export function changeAccount(
  state: ChainState,
  accounts: Accounts,
  action: ActionOf<"fund" | "withdraw" | "relimit" | "configure-account">,
  time: number,
): ActionResult {
  const { institution, currency, name } = action;
  const index = findAccount(state, accounts, action);
  if (index < 0) return refuse(`${institution} has no account ${name ? `${name} ` : ""}in ${currency}`);
  if (action.kind === "relimit") return relimit(state, accounts, index, action, dayOf(time, state.calendars[currency]));
  if (action.kind === "configure-account") return configureAccount(state, accounts, index, action);
  const repeated = checkReferenceUnused(state, action);
  if (repeated !== "") return refuse(repeated);
  const moved = action.kind === "fund" ? action.amount : -action.amount;
  const balance = (accounts.columns.balance[index] ?? 0) + moved;
  if (balance > maxBalance) return refuse("the balance would not fit");
  if (moved < 0 && unreserved(accounts, index) + moved < -(accounts.columns.debitCap[index] ?? 0))
    return refuse("the balance would fall below its debit cap");
  const next = adjustIssued(state, currency, moved);
  if (!next) return refuse("the money in this currency would not fit");
  accounts.columns.balance[index] = balance;
  accounts.touch(index);
  return grant(recordReference(next, action.reference, time));
}

/** Returns the balance without held money, which has been promised to creditors' banks. */
const unreserved = ({ columns }: Accounts, index: number) => (columns.balance[index] ?? 0) - (columns.held[index] ?? 0);

const isIbanTaken = (labels: readonly ChainState["accountLabels"][string][], iban: string | undefined) =>
  iban !== undefined && labels.some((label) => label.iban === iban);

function configureAccount(
  state: ChainState,
  accounts: Accounts,
  index: number,
  action: ActionOf<"configure-account">,
): ActionResult {
  const { name, iban } = action;
  const isNewIban = iban !== undefined && iban !== state.accountLabels[index]?.iban;
  if (isNewIban && isIbanTaken(Object.values(state.accountLabels), iban))
    return refuse("another account has this IBAN");
  changeSettings(accounts.columns, index, action);
  accounts.touch(index);
  return grant(isNewIban ? { ...state, accountLabels: { ...state.accountLabels, [index]: { name, iban } } } : state);
}

function relimit(
  state: ChainState,
  accounts: Accounts,
  index: number,
  action: ActionOf<"relimit">,
  today: number,
): ActionResult {
  // On a linked chain a debt can exceed the cap, which may then still be raised.
  const isLowered = action.debitCap !== undefined && action.debitCap < accounts.columns.debitCap[index]!;
  if (isLowered && unreserved(accounts, index) < -action.debitCap!)
    return refuse("the balance is already below the new debit cap");
  if (action.exemptToday) {
    const { day, dayTotal, dayDelegated } = accounts.fields(index);
    const counted = (day === today ? dayTotal : 0) - action.exemptToday;
    if (counted < 0) return refuse("less than that counts against today's limit");
    accounts.columns.dayTotal[index] = counted;
    accounts.columns.dayDelegated[index] = Math.min(dayDelegated, counted);
  }
  changeSettings(accounts.columns, index, action);
  accounts.touch(index);
  return grant(state);
}

/** Records money put in or taken out, by currency. The total in all accounts must stay a safe integer. */
function adjustIssued(state: ChainState, currency: string, amount: number): ChainState | undefined {
  const total = (state.issued[currency] ?? 0) + amount;
  return Number.isSafeInteger(total) ? { ...state, issued: { ...state.issued, [currency]: total } } : undefined;
}

/** Returns the fields of a new account. `institution`: its owner's index. `currency`: ISO 4217 numeric code. */
export function buildAccountFields(account: Genesis["accounts"][number], institution: number, currency: number) {
  return {
    institution,
    currency,
    balance: account.openingBalance,
    ...mapAmounts((name) => account[name]),
    ...mapLimits((name) => account[name] ?? Number.POSITIVE_INFINITY),
    ...mapFlags((name) => account[name] ?? false),
    day: 0,
    dayTotal: 0,
    dayDelegated: 0,
  };
}
