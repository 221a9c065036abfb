/** Reads each bank's liquidity from the validators. */
import { formatDate } from "../../../gateway/iso20022/field-validation.ts";
import { formatMinorUnits } from "../../../gateway/iso20022/money.ts";
import { sleep } from "../../../lib/async/sleep.ts";
import { currencyOf } from "../../../protocol/ledger/state/accounts/currencies.ts";
import type { AccountState } from "../../../protocol/proto/validator/v1/validator_pb.js";
import type { LiveSwarm } from "../../live/observer.ts";
import type { ValidatorLink } from "../../live/validator-status-stream.ts";
import type { ConsoleAccount, ConsoleLiquidity } from "../data-source.ts";

const pollIntervalMs = 1_000;
const rpcTimeoutMs = 5_000;

/** Polls while a console is open, until the returned function is called. */
export function followLiquidity(
  view: Pick<LiveSwarm, "links">,
  isWatched: () => boolean,
  onRead: (liquidity: ConsoleLiquidity | null) => void,
): () => void {
  const closing = new AbortController();
  const { signal } = closing;
  void (async () => {
    for (; !signal.aborted; await sleep(pollIntervalMs, signal))
      onRead(isWatched() ? await readLiquidity(view.links, signal) : null);
  })();
  return () => closing.abort();
}

/** Asks the first validator that answers; `null` if none does. */
async function readLiquidity(links: readonly ValidatorLink[], signal: AbortSignal): Promise<ConsoleLiquidity | null> {
  const options = { timeoutMs: rpcTimeoutMs, signal };
  for (const { settlement } of links)
    try {
      const { institutions } = await settlement.getDirectory({}, options);
      const banks = await Promise.all(
        institutions.map(async ({ index, bic }) => ({
          bic,
          ...(await settlement.getAccounts({ institution: index }, options)),
        })),
      );
      return {
        height: Math.max(0, ...banks.map(({ height }) => Number(height))),
        accounts: banks.flatMap(({ bic, accounts }) => accounts.map((account) => describeAccount(bic, account))),
      };
    } catch {
      // The next validator may answer.
    }
  return null;
}

function describeAccount(bic: string, account: AccountState): ConsoleAccount {
  const { currency, name } = account;
  const money = (amount: bigint) => formatMinorUnits(amount, currencyOf(currency)?.digits ?? 0);
  return {
    bic,
    currency,
    name,
    balance: money(account.balance),
    held: money(account.held),
    queued: money(account.queued),
    available: money(account.available),
    businessDate: formatDate(account.businessDate),
  };
}
