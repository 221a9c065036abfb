/** Finds the indexes of what actions name; -1 if it is not on the chain. */

import type { Accounts } from "./accounts/accounts.ts";
import { currencyOf } from "./accounts/currencies.ts";
import type { ChainState } from "./chain-state.ts";
import type { ActionOf } from "./governance/action.ts";

export function findInstitution(state: ChainState, bic: string): number {
  return state.institutions.findIndex((institution) => institution.bic === bic);
}

export function findAccount(
  state: ChainState,
  accounts: Accounts,
  { institution: bic, currency, name }: Pick<ActionOf<"fund">, "institution" | "currency" | "name">,
): number {
  const institution = findInstitution(state, bic);
  const numeric = currencyOf(currency)?.numeric;
  for (let i = 0; i < accounts.count; i++)
    if (
      accounts.columns.institution[i] === institution &&
      accounts.columns.currency[i] === numeric &&
      state.accountLabels[i]?.name === name
    )
      return i;
  return -1;
}
