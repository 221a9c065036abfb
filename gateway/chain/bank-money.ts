/** A bank's money on linked chains: what it can spend, from its home alone, and what is on its way there. */
import { unwrapTotal } from "../../protocol/ledger/state/links/totals.ts";
import type { AccountState, GetAccountsResponse } from "../../protocol/proto/validator/v1/validator_pb.js";
import { readAccounts } from "./account-lookup.ts";
import { type Chains, type Followed, isUnavailable } from "./chains.ts";
import type { LookupScope } from "./message-lookup.ts";
import type { RecentBlocks } from "./recent-blocks.ts";

export interface MoneyChain extends Followed {
  readonly chains: Pick<Chains<MoneyChain>, "directory" | "names" | "named">;
  readonly scopeOf: (institution: number) => LookupScope;
  readonly recent: Pick<RecentBlocks, "height">;
}

/** Minor units. The sums are undefined while a chain is silent. */
export interface AccountMoney {
  /** As its home has it. */
  readonly account: AccountState;
  readonly inTransit: bigint | undefined;
  /** Payments to it that are held for its bank's decision, each at its sender's home. */
  readonly dueIncoming: bigint | undefined;
}

export interface BankMoney {
  readonly atHome: GetAccountsResponse;
  readonly accounts: readonly AccountMoney[];
  /** Names of the chains that are down, slow, or not followed by this gateway. */
  readonly silentChains: readonly string[];
}

/**
 * Reads the bank's accounts on every chain; undefined if too few validators of its home agree. No payment that this
 * gateway has seen on another chain is left out. `patienceMs`: how long the other chains have to answer.
 */
export async function readBankMoney(
  home: MoneyChain,
  institution: number,
  patienceMs = 3_000,
): Promise<BankMoney | undefined> {
  const { chains } = home;
  const names = chains.names().filter((name) => name !== home.name);
  // It has to be the directory that names these chains, because it carries the parts of retired ones.
  const directory = chains.directory();
  const late = Promise.withResolvers<undefined>();
  const timer = setTimeout(late.resolve, patienceMs);
  function readElsewhere(name: string) {
    const chain = chains.named(name);
    if (isUnavailable(chain)) return undefined;
    return Promise.race([readAccounts(chain.scopeOf(institution), chain.recent.height), late.promise]);
  }
  const [atHome, ...others] = await Promise.all([readAccounts(home.scopeOf(institution)), ...names.map(readElsewhere)]);
  clearTimeout(timer);
  if (atHome === undefined) return undefined;
  const silentChains = names.filter((_, at) => others[at] === undefined);
  const elsewhere = others.flatMap((reply) => reply?.accounts ?? []);
  const accounts = atHome.accounts.map((account) => {
    if (silentChains.length > 0) return { account, inTransit: undefined, dueIncoming: undefined };
    const parts = [
      account,
      ...elsewhere.filter((one) => one.currency === account.currency && one.name === account.name),
    ];
    const { carried = 0n } = directory?.accounts.get(account.index) ?? {};
    const total = unwrapTotal(parts.reduce((sum, one) => sum + one.balance - one.swept, carried));
    const dueIncoming = parts.reduce((sum, one) => sum + one.dueIncoming, 0n);
    return { account, inTransit: total - account.balance, dueIncoming };
  });
  return { atHome, accounts, silentChains };
}
