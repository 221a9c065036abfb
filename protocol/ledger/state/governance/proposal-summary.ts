/** Says in one line what a governance action does. */

import { currencyOf } from "../accounts/currencies.ts";
import { powerIn } from "../membership/site.ts";
import type { Action } from "./action.ts";
import { isExtensionAction, summarizeExtensionAction } from "./extension-actions.ts";
import { isPolicyAction, summarizePolicyAction } from "./policy-actions.ts";
import type { SeatChanges } from "./seat-changes.ts";
import { shortId } from "./transaction.ts";

function money({ amount, currency }: { readonly amount: number; readonly currency: string }): string {
  const { digits = 0 } = currencyOf(currency) ?? {};
  const text = String(amount).padStart(digits + 1, "0");
  return `${digits === 0 ? text : `${text.slice(0, -digits)}.${text.slice(-digits)}`} ${currency}`;
}

const accountOf = ({ institution, name }: { readonly institution: string; readonly name?: string | undefined }) =>
  name ? `${institution} (${name})` : institution;

const countSeats = ({ members, remove }: SeatChanges) => `add or change ${members.length}, remove ${remove.length}`;

function describeRoles({ roles }: Pick<Extract<Action, { kind: "set-members" }>, "roles">): string {
  if (roles === undefined) return "";
  return roles ? `; primary ${roles.primary}, secondary ${roles.secondary ?? "none"}` : "; no region has a role";
}

function summarizeShare({ bic, share }: Extract<Action, { kind: "set-share" }>): string {
  const whose = bic ? `the share of ${bic}` : "the default share";
  const limits = Object.entries(share).map(([name, limit]) => `${name} ${limit}`);
  return limits.length > 0 ? `Set ${whose}: ${limits.join(", ")}` : `Reset ${whose}`;
}

const changedFields = ({ kind: _, site: __, ...fields }: { kind: string; site: string }) =>
  Object.keys(fields).join(", ");

export function summarizeAction(action: Action): string {
  if (isExtensionAction(action)) return summarizeExtensionAction(action);
  if (isPolicyAction(action)) return summarizePolicyAction(action);
  switch (action.kind) {
    case "add-institution":
      return `Add the institution ${action.institution.bic}`;
    case "set-second-reference":
      return `Set the second reference of ${action.bic} to ${action.secondReference}`;
    case "set-lei":
      return `Set the LEI of ${action.bic} to ${action.lei}`;
    case "suspend-institution":
      return `Suspend ${action.bic}`;
    case "resume-institution":
      return `Resume ${action.bic}`;
    case "rotate-institution":
      return `Replace the key of ${action.bic}`;
    case "delegate-institution":
      return `${action.delegate ? "Name" : "Revoke"} the delegate of ${action.bic}`;
    case "route-parties":
      return action.through ? `Route parties through ${action.through}` : "Remove the routes of parties";
    case "open-account":
      return `Open an account for ${accountOf(action.account)} with ${money({ ...action.account, amount: action.account.openingBalance })}`;
    case "fund":
      return `Fund ${accountOf(action)} with ${money(action)}`;
    case "withdraw":
      return `Withdraw ${money(action)} from ${accountOf(action)}`;
    case "relimit":
      return `Change the ${action.currency} limits of ${accountOf(action)}`;
    case "configure-account":
      return `Change the settings of the ${action.currency} account of ${accountOf(action)}`;
    case "set-calendar":
      return `Set the calendar of ${action.currency}, whose days close at ${action.calendar.closes}`;
    case "set-duplicate-window":
      return `Set the duplicate window to ${action.days} days`;
    case "set-capacity":
      return `Set the capacity to ${action.paymentsPerDay} payments a day`;
    case "set-share":
      return summarizeShare(action);
    case "set-members":
      return `Change the validator set: ${countSeats(action)}${describeRoles(action)}`;
    case "rotate-seat":
      return `Replace the keys of seat ${action.seat}`;
    case "set-seats":
      return `Change the seats of site ${action.site}: ${countSeats(action)}${describeRoles(action)}`;
    case "set-site-profile":
      return `Replace the addresses and certificate authorities of site ${action.site}`;
    case "set-site-operator":
      return `${action.operator ? "Name" : "Revoke"} the operator of site ${action.site}`;
    case "approve-keys":
      return `Approve the keys of ${action.keys.length} validators of site ${action.site}`;
    case "admit-site":
      return `Admit site ${action.card.content.site.name} with weight ${powerIn(action.card.content.seats)}${action.accounts?.length ? ", and open accounts" : ""}`;
    case "expel-site":
      return `Expel site ${action.site}`;
    case "change-site":
      return `Change site ${action.site}: ${changedFields(action)}`;
    case "change-learners":
    case "set-learners":
      return "Change the validators that follow without a vote";
    case "set-parameters":
      return "Change consensus parameters";
    case "activate-protocol":
      return `Use protocol version ${action.version} once the sites know it`;
    case "require-second-keys":
      return action.required ? "Require second keys of all signers" : "Make second keys optional";
    case "cancel-proposal":
      return `Cancel proposal ${shortId(action.proposal)}`;
    case "withdraw-approval":
      return `Withdraw an approval of proposal ${shortId(action.proposal)}`;
    case "set-governance":
      return `Replace the governance set by ${action.threshold} of ${action.keys.length} keys`;
  }
}
