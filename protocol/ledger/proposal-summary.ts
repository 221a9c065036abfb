/** Says in one line what a governance action does. */
import { currencyOf } from "./currencies.ts";
import type { Action } from "./governance-transaction.ts";
import { powerIn } from "./site.ts";

function money({ amount, currency }: { readonly amount: number; readonly currency: string }): string {
  const { digits = 0 } = currencyOf(currency) ?? {};
  const text = String(amount).padStart(digits + 1, "0");
  return `${digits === 0 ? text : `${text.slice(0, -digits)}.${text.slice(-digits)}`} ${currency}`;
}

export function summarizeAction(action: Action): string {
  switch (action.kind) {
    case "add-institution":
      return `Add the institution ${action.institution.bic}`;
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
      return `Open an account for ${action.account.institution} with ${money({ ...action.account, amount: action.account.openingBalance })}`;
    case "fund":
      return `Fund ${action.institution} with ${money(action)}`;
    case "withdraw":
      return `Withdraw ${money(action)} from ${action.institution}`;
    case "relimit":
      return `Change the ${action.currency} limits of ${action.institution}`;
    case "set-duplicate-window":
      return `Set the duplicate window to ${action.days} days`;
    case "set-members":
      return "Replace the whole validator set";
    case "rotate-seat":
      return `Replace the keys of seat ${action.seat}`;
    case "set-seats":
      return `Replace the seats of site ${action.site}`;
    case "set-site-profile":
      return `Replace the addresses and certificate authorities of site ${action.site}`;
    case "set-site-operator":
      return `${action.operator ? "Name" : "Revoke"} the operator of site ${action.site}`;
    case "admit-site":
      return `Admit site ${action.card.content.site.name} with weight ${powerIn(action.card.content.seats)}${action.accounts?.length ? ", and open accounts" : ""}`;
    case "expel-site":
      return `Expel site ${action.site}`;
    case "change-site":
      return `Change site ${action.site}: ${Object.keys(action)
        .filter((field) => field !== "kind" && field !== "site")
        .join(", ")}`;
    case "change-learners":
    case "set-learners":
      return "Change the validators that follow without a vote";
    case "set-parameters":
      return "Change consensus parameters";
    case "activate-protocol":
      return `Use protocol version ${action.version} once the sites know it`;
    case "set-governance":
      return `Replace the governance set by ${action.threshold} of ${action.keys.length} keys`;
  }
}
