/** Tells a bank when a block leaves its balance below the floor that it has set, or above the ceiling. */
import { nextRequestTime } from "./governance/request-rate-limit.ts";
import type { Accounts } from "./state/accounts/accounts.ts";
import type { ChainState } from "./state/chain-state.ts";
import { homeOf, nameOf } from "./state/links/homes.ts";
import type { LiquidityTable, Threshold } from "./state/liquidity.ts";
import type { Notification } from "./trees/notifications.ts";

/** Notices of one floor or ceiling. A balance that swings across it gets the burst, and then one in each interval. */
export const noticePace = { intervalMs: 60_000, burst: 8 } as const;

/** Returns the threshold after a block of this time, ms. A notice that the pace holds back is due once it allows one. */
function follow(threshold: Threshold, isBeyond: boolean, time: number): Threshold {
  if (isBeyond === threshold.isTold) return threshold;
  if (!isBeyond) return { ...threshold, isTold: false };
  if (time < threshold.notBefore) return threshold;
  return { ...threshold, isTold: true, notBefore: nextRequestTime(noticePace, time, threshold.notBefore) };
}

/** Runs after the block's last booking, whose state this is. `time`: the block's, ms. */
export function notifyCrossings(
  state: ChainState,
  { columns }: Accounts,
  liquidity: LiquidityTable,
  time: number,
): Notification[] {
  const notifications: Notification[] = [];
  for (const account of liquidity.listAccounts()) {
    const institution = columns.institution[account]!;
    // The money of a bank that has left follows it, so its balance here says nothing any more.
    if (homeOf(state.institutions[institution]!) !== nameOf(state)) {
      liquidity.delete(account);
      continue;
    }
    const balance = columns.balance[account]!;
    for (const kind of ["floor", "ceiling"] as const) {
      const row = liquidity.get(account);
      const { amount } = row[kind];
      if (amount === undefined) continue;
      const next = follow(row[kind], kind === "floor" ? balance < amount : balance > amount, time);
      if (next === row[kind]) continue;
      liquidity.set({ ...row, [kind]: next });
      if (next.isTold) notifications.push({ kind, institution, account, amount: balance, reference: String(amount) });
    }
  }
  return notifications;
}
