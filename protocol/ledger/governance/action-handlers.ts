/** Executes governance actions. Each is granted, or refused with a reason; both give a receipt. */

import type { Accounts } from "../state/accounts/accounts.ts";
import { checkDayLengths, noCalendar, withRule } from "../state/business-days.ts";
import type { ChainState, ValidatorSet } from "../state/chain-state.ts";
import { parametersSchema } from "../state/genesis.ts";
import type { Action, ActionOf } from "../state/governance/action.ts";
import type { ExtensionAction } from "../state/governance/extension-actions.ts";
import { type CardCrypto, checkCard } from "../state/governance/site-card.ts";
import { findInstitution } from "../state/lookup.ts";
import { approveVersion } from "../state/protocol-version.ts";
import { type ActionContext, type ActionResult, grant, refuse } from "./action-result.ts";
import { changeAccount, openAccounts } from "./banks/accounts.ts";
import {
  addInstitution,
  changeKeys,
  changePolicyInTurn,
  routeParties,
  setSecondReference,
  suspend,
  updateInstitution,
} from "./banks/institutions.ts";
import { changeShares } from "./banks/share-changes.ts";
import { changeLearners, rotateSeat, setLearners } from "./membership/validator-set-changes.ts";
import { admitSite } from "./sites/admission.ts";
import { changeSite, expelSite, setMembersAndWeights, setSeats, updateSite } from "./sites/changes.ts";
import { approveKeys } from "./sites/key-approval.ts";
import { cancelProposal, withdrawApproval } from "./undo.ts";

/**
 * Executes an action whose signatures were verified. Changes `accounts` only if it grants an action that does not close
 * the epoch. `before` is the current epoch's validator set: all changes of one block together may move at most F power from it.
 */
export function applyGovernanceAction(
  state: ChainState,
  accounts: Accounts,
  action: Exclude<Action, ExtensionAction>,
  before: ValidatorSet,
  crypto: CardCrypto,
  now: ActionContext,
): ActionResult {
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
      return setSecondReference(state, action, now.time);
    case "rotate-institution":
    case "delegate-institution":
      return changeKeys(state, accounts, action, now);
    case "grant-access":
    case "revoke-access":
    case "set-controls":
    case "cancel-changes":
      return changePolicyInTurn(state, action, now);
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
      return grant({ ...state, governance: { ...state.governance, threshold: action.threshold, keys: action.keys } });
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

/** An institution that is already on the chain keeps its key, whatever the card says. */
function admitWithAccounts(state: ChainState, accounts: Accounts, action: ActionOf<"admit-site">): ActionResult {
  let result = grant(state);
  for (const institution of action.card.content.institutions)
    if (result.kind === "granted" && findInstitution(state, institution.bic) < 0)
      result = addInstitution(result.state, institution);
  if (result.kind === "granted") result = admitSite(result.state, action);
  return result.kind === "granted" ? openAccounts(result.state, accounts, action.accounts ?? []) : result;
}

function setCalendar(state: ChainState, action: ActionOf<"set-calendar">, time: number): ActionResult {
  const { currency } = action;
  if (state.issued[currency] === undefined) return refuse(`no account is in ${currency}`);
  const calendar = withRule(state.calendars[currency] ?? noCalendar, action.calendar, time);
  const fault = checkDayLengths(calendar, time);
  if (fault !== "") return refuse(fault);
  return grant({ ...state, calendars: { ...state.calendars, [currency]: calendar } });
}
