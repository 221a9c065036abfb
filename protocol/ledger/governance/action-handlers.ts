/** Executes governance actions. Each is granted, or refused with a reason; both give a receipt. */

import { type ExtensionCrypto, extensionRules } from "../extension-rules.ts";
import { dayOf } from "../payments/open-days.ts";
import { type AccountFields, type Accounts, maxBalance } from "../state/accounts/accounts.ts";
import { currencyOf } from "../state/accounts/currencies.ts";
import { planDays } from "../state/business-days.ts";
import { type ChainState, type InstitutionState, labelsOf, type ValidatorSet } from "../state/chain-state.ts";
import { type Genesis, maxAccounts, maxInstitutions, maxReachableParties, parametersSchema } from "../state/genesis.ts";
import { isExtensionAction } from "../state/governance/extension-actions.ts";
import { type CardCrypto, checkCard } from "../state/governance/site-card.ts";
import type { Action, ActionOf, Authority, SiteRole } from "../state/governance/transaction.ts";
import { recordStop } from "../state/institutions/stops.ts";
import { findAccount, findInstitution } from "../state/lookup.ts";
import { approveVersion } from "../state/protocol-version.ts";
import { checkSecondKeys } from "../state/second-keys.ts";
import { checkReferenceUnused, recordReference } from "./funding-references.ts";
import { changeInstitutionKeys, type KeyChange } from "./institution-keys.ts";
import {
  type ActionResult,
  changeLearners,
  grant,
  refuse,
  rotateSeat,
  setLearners,
} from "./membership/validator-set-changes.ts";
import { changeShares } from "./share-changes.ts";
import { admitSite } from "./sites/admission.ts";
import { changeSite, expelSite, setMembersAndWeights, setSeats, updateSite } from "./sites/changes.ts";
import { approveKeys } from "./sites/key-approval.ts";
import { cancelProposal, withdrawApproval } from "./undo.ts";

/** The block's height and time (ms), and the authority that asks. */
export interface ActionContext {
  readonly chainName: string;
  readonly height: number;
  readonly time: number;
  readonly authority: Authority;
  /** Present if a site asks. */
  readonly role?: SiteRole | undefined;
}

/**
 * Executes an action whose signatures were verified. Changes `accounts` only if it grants an action that does not close
 * the epoch. `before` is the current epoch's validator set: all changes of one block together may move at most F power from it.
 */
export function applyGovernanceAction(
  state: ChainState,
  accounts: Accounts,
  action: Action,
  before: ValidatorSet,
  crypto: CardCrypto & ExtensionCrypto,
  now: ActionContext,
): ActionResult {
  if (isExtensionAction(action)) return extensionRules.apply(action, { state, accounts, crypto, ...now });
  switch (action.kind) {
    case "add-institution":
      return addInstitution(state, action.institution);
    case "route-parties":
      return routeParties(state, action);
    case "suspend-institution":
      return suspend(state, action.bic, now.time);
    case "resume-institution":
      return updateInstitution(state, action.bic, { suspended: false });
    case "set-lei":
      return updateInstitution(state, action.bic, { lei: action.lei });
    case "set-second-reference":
      return updateInstitution(state, action.bic, { secondReference: action.secondReference });
    case "rotate-institution":
    case "delegate-institution":
      return changeKeys(state, accounts, action, now);
    case "open-account":
      return openAccounts(state, accounts, [action.account]);
    case "fund":
    case "withdraw":
    case "relimit":
    case "configure-account":
      return changeAccount(state, accounts, action, now.time);
    case "set-calendar":
      return setCalendar(state, action, now.time);
    case "set-duplicate-window":
    case "set-capacity":
    case "set-share":
      return changeShares(state, action);
    case "set-members":
      return setMembersAndWeights(state, action, before, crypto.provesPossession);
    case "rotate-seat":
      return rotateSeat(state, action, before, crypto.provesPossession, now.authority);
    case "set-seats":
      return setSeats(state, action, before, crypto.provesPossession, now.authority);
    case "set-site-profile":
      return updateSite(state, action.site, { profile: action.profile });
    case "set-site-operator":
      return updateSite(state, action.site, { operator: action.operator });
    case "approve-keys":
      return approveKeys(state, action);
    case "admit-site": {
      const invalid = checkCard(action.card, now, crypto);
      return invalid === "" ? admitWithAccounts(state, accounts, action) : refuse(invalid);
    }
    case "expel-site":
      return expelSite(state, action, before);
    case "change-site":
      return changeSite(state, action);
    case "change-learners":
      return changeLearners(state, action);
    case "set-learners":
      return setLearners(state, action);
    case "set-parameters":
      return setParameters(state, action);
    case "activate-protocol": {
      const protocol = approveVersion(state, action);
      return typeof protocol === "string"
        ? refuse(protocol)
        : grant({ ...state, governance: { ...state.governance, protocol } });
    }
    case "require-second-keys":
      return grant({ ...state, governance: { ...state.governance, secondKeysRequired: action.required || undefined } });
    case "set-governance":
      return setGovernors(state, action);
    case "cancel-proposal":
      return cancelProposal(state, action, now.time);
    case "withdraw-approval":
      return withdrawApproval(state, action, now.time);
  }
}

function setParameters(state: ChainState, action: ActionOf<"set-parameters">): ActionResult {
  const parsed = parametersSchema(false).safeParse({ ...state.set.parameters, ...action.parameters });
  if (parsed.success) return grant({ ...state, set: { ...state.set, parameters: parsed.data } });
  const issues = parsed.error.issues.map(({ path, message }) => `${path.join(".")} ${message}`);
  return refuse(`parameters: ${issues.join("; ")}`);
}

function setGovernors(state: ChainState, action: ActionOf<"set-governance">): ActionResult {
  const { threshold, keys, withUnprovenKeys } = action;
  if (threshold > keys.length) return refuse("the threshold is above the number of keys");
  if (new Set(keys).size !== keys.length) return refuse("a key is named twice");
  // Not the decision's signers: a stolen key could then void its own removal by approving it.
  const kept = keys.filter((key) => state.governance.keys.includes(key)).length;
  if (kept < threshold && !withUnprovenKeys)
    return refuse(`it keeps ${kept} of the present keys and needs ${threshold}; only withUnprovenKeys overrides this`);
  return grant({ ...state, governance: { ...state.governance, threshold, keys } });
}

function updateInstitution(state: ChainState, bic: string, change: Partial<InstitutionState>): ActionResult {
  const index = findInstitution(state, bic);
  const institution = state.institutions[index];
  if (!institution) return refuse(`${bic} is not on the chain`);
  return grant({ ...state, institutions: state.institutions.with(index, { ...institution, ...change }) });
}

function suspend(state: ChainState, bic: string, time: number): ActionResult {
  const bank = state.institutions[findInstitution(state, bic)] ?? {};
  return updateInstitution(state, bic, { suspended: true, stoppedAt: recordStop(bank, "suspension", time) });
}

function addInstitution(
  state: ChainState,
  { reachableParties: parties = [], ...institution }: Genesis["institutions"][number],
): ActionResult {
  if (findInstitution(state, institution.bic) >= 0) return refuse(`${institution.bic} is already on the chain`);
  if (state.institutions.length >= maxInstitutions) return refuse("the chain's table of institutions is full");
  const rival = state.institutions.find(({ reachableParties }) =>
    reachableParties?.some((each) => parties.includes(each)),
  );
  if (rival) return refuse(`${institution.bic} names a party that is routed through ${rival.bic}`);
  // A bank that was reached through another institution now takes part itself.
  const others = withoutParties(state.institutions, new Set([institution.bic]));
  const next = { ...state, institutions: [...others, { ...institution, suspended: false }] };
  return parties.length > 0
    ? routeParties(next, { kind: "route-parties", parties, through: institution.bic })
    : grant(next);
}

function openAccounts(state: ChainState, accounts: Accounts, documents: Genesis["accounts"]): ActionResult {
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

/** An institution that is already on the chain keeps its key, whatever the card says. */
function admitWithAccounts(state: ChainState, accounts: Accounts, action: ActionOf<"admit-site">): ActionResult {
  let result = grant(state);
  for (const institution of action.card.content.institutions)
    if (result.kind === "granted" && findInstitution(state, institution.bic) < 0)
      result = addInstitution(result.state, institution);
  if (result.kind === "granted") result = admitSite(result.state, action);
  return result.kind === "granted" ? openAccounts(result.state, accounts, action.accounts ?? []) : result;
}

function changeKeys(state: ChainState, accounts: Accounts, action: KeyChange, now: ActionContext): ActionResult {
  const index = findInstitution(state, action.bic);
  const institution = state.institutions[index];
  if (!institution) return refuse(`${action.bic} is not on the chain`);
  // Pools hold such a request back, but a leader need not.
  if (now.authority === "institution" && now.time < (institution.notBefore ?? 0))
    return refuse(`${action.bic} has changed its keys too often: submit it again later`);
  const changed = changeInstitutionKeys(institution, action, now.authority, now.time);
  if (typeof changed === "string") return refuse(changed);
  // Checked before any account changes.
  const weak = checkSecondKeys({ ...state, institutions: [changed] });
  if (weak !== "") return refuse(weak);
  if (changed.delegate?.key !== institution.delegate?.key) resetDelegated(accounts, index);
  return grant({ ...state, institutions: state.institutions.with(index, changed) });
}

/** What one delegate paid today does not count against the next one's limit. */
export function resetDelegated(accounts: Accounts, institution: number): void {
  for (let i = 0; i < accounts.count; i++) {
    if (accounts.columns.institution[i] !== institution) continue;
    accounts.columns.dayDelegated[i] = 0;
    accounts.touch(i);
  }
}

function routeParties(
  state: ChainState,
  { parties, through }: Extract<Action, { readonly kind: "route-parties" }>,
): ActionResult {
  const moved = new Set(parties);
  const institutions = new Set(state.institutions.map(({ bic }) => bic));
  const own = parties.find((party) => institutions.has(party));
  if (own !== undefined) return refuse(`${own} is on the chain itself`);
  const others = withoutParties(state.institutions, moved);
  if (through === undefined) {
    const known = new Set(state.institutions.flatMap(({ reachableParties = [] }) => reachableParties));
    const unknown = parties.find((party) => !known.has(party));
    return unknown === undefined
      ? grant({ ...state, institutions: others })
      : refuse(`${unknown} is not routed through any institution`);
  }
  const index = findInstitution(state, through);
  const institution = others[index];
  if (!institution) return refuse(`${through} is not on the chain`);
  const count = others.reduce((sum, { reachableParties = [] }) => sum + reachableParties.length, moved.size);
  if (count > maxReachableParties) return refuse("the chain's table of reachable parties is full");
  const reachableParties = [...(institution.reachableParties ?? []), ...moved];
  return grant({ ...state, institutions: others.with(index, { ...institution, reachableParties }) });
}

function setCalendar(state: ChainState, { currency, days }: ActionOf<"set-calendar">, time: number): ActionResult {
  if (state.issued[currency] === undefined) return refuse(`no account is in ${currency}`);
  const calendar = planDays(state.calendars[currency] ?? [], days, time);
  if (typeof calendar === "string") return refuse(calendar);
  return grant({ ...state, calendars: { ...state.calendars, [currency]: calendar } });
}

function changeAccount(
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
  if (unreserved(accounts, index) + moved < -(accounts.columns.debitCap[index] ?? 0))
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
  { name, iban, confirmInstant, queue }: ActionOf<"configure-account">,
): ActionResult {
  const isNewIban = iban !== undefined && iban !== state.accountLabels[index]?.iban;
  if (isNewIban && isIbanTaken(Object.values(state.accountLabels), iban))
    return refuse("another account has this IBAN");
  if (confirmInstant !== undefined) accounts.columns.confirmInstant[index] = Number(confirmInstant);
  if (queue !== undefined) accounts.columns.queue[index] = Number(queue);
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
  if (action.debitCap !== undefined && unreserved(accounts, index) < -action.debitCap)
    return refuse("the balance is already below the new debit cap");
  if (action.exemptToday) {
    const { day, dayTotal, dayDelegated } = accounts.fields(index);
    const counted = (day === today ? dayTotal : 0) - action.exemptToday;
    if (counted < 0) return refuse("less than that counts against today's limit");
    accounts.columns.dayTotal[index] = counted;
    accounts.columns.dayDelegated[index] = Math.min(dayDelegated, counted);
  }
  if (action.debitCap !== undefined) accounts.columns.debitCap[index] = action.debitCap;
  if (action.perPaymentLimit !== undefined) accounts.columns.perPaymentLimit[index] = action.perPaymentLimit;
  if (action.perDayLimit !== undefined) accounts.columns.perDayLimit[index] = action.perDayLimit;
  accounts.touch(index);
  return grant(state);
}

/** Returns the institutions with these parties removed from all of them. */
function withoutParties(
  institutions: readonly InstitutionState[],
  parties: ReadonlySet<string>,
): readonly InstitutionState[] {
  return institutions.map((institution) => {
    const { reachableParties, ...rest } = institution;
    if (!reachableParties?.some((party) => parties.has(party))) return institution;
    const left = reachableParties.filter((party) => !parties.has(party));
    return left.length === 0 ? rest : { ...rest, reachableParties: left };
  });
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
    debitCap: account.debitCap,
    perPaymentLimit: account.perPaymentLimit ?? Number.POSITIVE_INFINITY,
    perDayLimit: account.perDayLimit ?? Number.POSITIVE_INFINITY,
    confirmInstant: account.confirmInstant,
    queue: account.queue,
    day: 0,
    dayTotal: 0,
    dayDelegated: 0,
  };
}
