/** Carries suspensions, limits and revocations into the netting groups. */
import { aboveDayLimit } from "../../netting/cycle-settlement.ts";
import { renewed, stopMember, stopped } from "../../netting/generations.ts";
import type { NettingGroup, NettingMember } from "../../netting/group.ts";
import type { AccountOf } from "../../netting/notices.ts";
import { checkControls, noLimit, spentOn } from "../payments/controls.ts";
import { type Accounts, maxBalance } from "../state/accounts/accounts.ts";
import type { ChainState } from "../state/chain-state.ts";
import { isStoppedBetween } from "../state/institutions/stops.ts";
import { findAccount, findInstitution } from "../state/lookup.ts";
import { receiptCode } from "../state/receipt-codes.ts";

function paymentLimitAt({ columns }: Accounts, account: number): number | undefined {
  const limit = columns.perPaymentLimit[account];
  return limit === noLimit ? undefined : limit;
}

/** Keeps a member's `paidTotal` while its account has a day limit. A limit cannot be removed, so the largest is none. */
function paidTotalAt({ columns }: Accounts, account: number, paidTotal = 0): number | undefined {
  return columns.perDayLimit[account]! >= maxBalance ? undefined : paidTotal;
}

/** The account is −1 if the bank has none. */
export const mainAccounts =
  (state: ChainState, accounts: Accounts): AccountOf =>
  (institution, currency) => {
    const account = findAccount(state, accounts, { institution, currency });
    const suspended = state.institutions[findInstitution(state, institution)]?.suspended || undefined;
    const accountLimit = paymentLimitAt(accounts, account);
    return { account, accountLimit, paidTotal: paidTotalAt(accounts, account), suspended };
  };

/** Judges a member's debit on a business day like a payment. Only the proof or the agent can judge single amounts. */
export function checkDebit({ columns }: Accounts, today: number, member: NettingMember, debit: number): string {
  const { account, bic, suspended = false } = member;
  const leftToday = Math.min(columns.perDayLimit[account]!, maxBalance) - spentOn(columns, account, today);
  const code = checkControls(suspended, debit, noLimit, Math.max(0, leftToday));
  if (code === 0) return "";
  return code === receiptCode("suspended") ? `${bic} is suspended` : aboveDayLimit(bic);
}

/** Returns the state after a governance action, with the action's effects on all groups. */
export function followControls(before: ChainState, after: ChainState, accounts: Accounts): ChainState {
  function follow(group: NettingGroup, index: number): NettingGroup {
    const member = group.members[index]!;
    const replace = (next: NettingMember) => ({ ...group, members: group.members.with(index, next) });
    const bank = accounts.columns.institution[member.account]!;
    const institution = after.institutions[bank]!;
    if (isStoppedBetween(before.institutions[bank]!, institution, "key")) {
      const revoked = {
        ...member,
        writer: undefined,
        writerRevoked: member.writer ? true : member.writerRevoked,
      } as const;
      // By rotating its own key, a bank must neither lift the rate limit of its orders nor void the others' signatures.
      return institution.selfRotated ? replace(stopped(revoked)) : stopMember(group, { ...revoked, notBefore: 0 });
    }
    if (institution.suspended && !member.suspended) return stopMember(group, { ...member, suspended: true });
    if (!institution.suspended && member.suspended) return replace({ ...member, suspended: undefined });
    const accountLimit = paymentLimitAt(accounts, member.account);
    const paidTotal = paidTotalAt(accounts, member.account, member.paidTotal);
    if (accountLimit === member.accountLimit && paidTotal === member.paidTotal) return group;
    return replace(renewed({ ...member, accountLimit, paidTotal }));
  }
  const netting = after.netting?.map((group) => group.members.keys().reduce(follow, group));
  return netting?.some((group, index) => group !== after.netting![index]) ? { ...after, netting } : after;
}
