/** Executes governance actions. Each is granted, or refused with a reason; both give a receipt. */
import { type Accounts, maxBalance } from "./accounts.ts";
import type { ChainState, InstitutionState, ValidatorSet } from "./chain-state.ts";
import { currencyOf } from "./currencies.ts";
import { dayMs } from "./duplicate-window.ts";
import { type Genesis, maxAccounts, maxInstitutions, maxReachableParties, parametersSchema } from "./genesis.ts";
import type { Action, Authority } from "./governance-transaction.ts";
import { changeInstitutionKeys, type KeyChange } from "./institution-keys.ts";
import { checkDeclared } from "./protocol-version.ts";
import { dayOf } from "./transfers.ts";
import {
  type ActionResult,
  changeLearners,
  delegateSeat,
  grant,
  type ProvesPossession,
  refuse,
  rotateSeat,
  setLearners,
  setMembers,
  setSeatOwner,
} from "./validator-set-changes.ts";

/** Minimum blocks between granting a version and its first block. Releases without its rules warn meanwhile. */
export const minActivationDelayBlocks = 64;

/** The block's height and time (ms), and the authority that asks. */
interface ActionContext {
  readonly height: number;
  readonly time: number;
  readonly authority: Authority;
}

/**
 * Executes an action whose signatures were verified. Changes `accounts` only if it grants the action. `before` is the
 * current epoch's validator set: all changes of one block together may move at most F power from it.
 */
export function applyGovernanceAction(
  state: ChainState,
  accounts: Accounts,
  action: Action,
  before: ValidatorSet,
  possesses: ProvesPossession,
  now: ActionContext,
): ActionResult {
  switch (action.kind) {
    case "add-institution": {
      if (findInstitution(state, action.institution.bic) >= 0)
        return refuse(`${action.institution.bic} is already on the chain`);
      if (state.institutions.length >= maxInstitutions) return refuse("the chain's table of institutions is full");
      // A bank that was reached through another institution now takes part itself.
      const others = withoutParties(state.institutions, new Set([action.institution.bic]));
      return grant({ ...state, institutions: [...others, { ...action.institution, suspended: false }] });
    }
    case "route-parties":
      return routeParties(state, action);
    case "suspend-institution":
    case "resume-institution": {
      const index = findInstitution(state, action.bic);
      const institution = state.institutions[index];
      if (!institution) return refuse(`${action.bic} is not on the chain`);
      const suspended = action.kind === "suspend-institution";
      return grant({ ...state, institutions: state.institutions.with(index, { ...institution, suspended }) });
    }
    case "rotate-institution":
    case "delegate-institution":
      return changeKeys(state, accounts, action, now);
    case "open-account": {
      const { account } = action;
      const institution = findInstitution(state, account.institution);
      const currency = currencyOf(account.currency);
      if (institution < 0 || !currency) return refuse(`${account.institution} is not on the chain`);
      if (findAccount(state, accounts, account.institution, account.currency) >= 0)
        return refuse("the institution has an account in this currency");
      if (accounts.count >= maxAccounts) return refuse("the chain's table of accounts is full");
      const funded = adjustIssued(state, account.currency, account.openingBalance);
      if (!funded) return refuse("the money in this currency would not fit");
      accounts.open(buildAccountFields(account, institution, currency.numeric));
      return grant(funded);
    }
    case "fund":
    case "withdraw": {
      const index = findAccount(state, accounts, action.institution, action.currency);
      if (index < 0) return refuse(`${action.institution} has no account in ${action.currency}`);
      const moved = action.kind === "fund" ? action.amount : -action.amount;
      const balance = (accounts.columns.balance[index] ?? 0) + moved;
      if (balance > maxBalance) return refuse("the balance would not fit");
      if (balance < -(accounts.columns.debitCap[index] ?? 0))
        return refuse("the balance would fall below its debit cap");
      const next = adjustIssued(state, action.currency, moved);
      if (!next) return refuse("the money in this currency would not fit");
      accounts.columns.balance[index] = balance;
      accounts.touch(index);
      return grant(next);
    }
    case "relimit":
      return relimit(state, accounts, action, dayOf(now.time));
    case "set-duplicate-window":
      return grant({ ...state, duplicateWindow: action.days * dayMs });
    case "set-members":
      return setMembers(state, action, before, possesses);
    case "rotate-seat":
      return rotateSeat(state, action, before, possesses, now.authority);
    case "delegate-seat":
      return delegateSeat(state, action);
    case "set-seat-owner":
      return setSeatOwner(state, action);
    case "change-learners":
      return changeLearners(state, action);
    case "set-learners":
      return setLearners(state, action.learners);
    case "set-parameters": {
      const parsed = parametersSchema(false).safeParse({ ...state.set.parameters, ...action.parameters });
      if (parsed.success) return grant({ ...state, set: { ...state.set, parameters: parsed.data } });
      const issues = parsed.error.issues.map(({ path, message }) => `${path.join(".")} ${message}`);
      return refuse(`parameters: ${issues.join("; ")}`);
    }
    case "activate-protocol": {
      const protocol = state.governance.protocol;
      const { version } = protocol;
      if (action.version !== version + 1) return refuse(`version ${version} is in force, and ${version + 1} the next`);
      const earliest = now.height + minActivationDelayBlocks;
      if (action.height < earliest) return refuse(`at height ${now.height} the first possible one is ${earliest}`);
      const undeclared = checkDeclared(protocol, state.set);
      if (undeclared !== "") return refuse(undeclared);
      const next = { version: action.version, height: action.height };
      return grant({ ...state, governance: { ...state.governance, protocol: { ...protocol, next } } });
    }
    case "set-governance": {
      if (action.threshold > action.keys.length) return refuse("the threshold is above the number of keys");
      const { threshold, keys, operators = state.governance.operators } = action;
      if ([keys, operators ?? []].some((all) => new Set(all).size !== all.length))
        return refuse("a key is named twice");
      return grant({ ...state, governance: { ...state.governance, threshold, keys, operators } });
    }
  }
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
  // What one delegate paid today does not count against the next one's limit.
  if (changed.delegate?.key !== institution.delegate?.key)
    for (let i = 0; i < accounts.count; i++) {
      if (accounts.columns.institution[i] !== index) continue;
      accounts.columns.dayDelegated[i] = 0;
      accounts.touch(i);
    }
  return grant({ ...state, institutions: state.institutions.with(index, changed) });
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

function relimit(
  state: ChainState,
  accounts: Accounts,
  action: Extract<Action, { readonly kind: "relimit" }>,
  today: number,
): ActionResult {
  const index = findAccount(state, accounts, action.institution, action.currency);
  if (index < 0) return refuse(`${action.institution} has no account in ${action.currency}`);
  if (action.debitCap !== undefined && (accounts.columns.balance[index] ?? 0) < -action.debitCap)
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
    day: 0,
    dayTotal: 0,
    dayDelegated: 0,
  };
}

function findInstitution(state: ChainState, bic: string): number {
  return state.institutions.findIndex((institution) => institution.bic === bic);
}

function findAccount(state: ChainState, accounts: Accounts, bic: string, alpha: string): number {
  const institution = findInstitution(state, bic);
  const numeric = currencyOf(alpha)?.numeric;
  for (let i = 0; i < accounts.count; i++)
    if (accounts.columns.institution[i] === institution && accounts.columns.currency[i] === numeric) return i;
  return -1;
}
