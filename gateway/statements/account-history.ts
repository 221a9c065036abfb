/** One account's bookings and closing balances, from the archive, which has verified every block range that it serves. */

import { Code, ConnectError } from "@connectrpc/connect";
import { type BookAccount, type Booking, bookBlock } from "../../protocol/ledger/bookings.ts";
import { parseCanonicalJson } from "../../protocol/ledger/canonical-json.ts";
import { type BlockRange, decodeRange } from "../../protocol/ledger/proofs/block-range-codec.ts";
import { newestEpoch } from "../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { businessDayAt, type Calendar } from "../../protocol/ledger/state/business-days.ts";
import { genesisSchema } from "../../protocol/ledger/state/genesis.ts";
import { unwrapTotal } from "../../protocol/ledger/state/links/totals.ts";
import { archiveScope, type LookupScope } from "../chain/message-lookup.ts";
import { calendarIn } from "../chain/participant-directory.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";

/** Why there is no statement. `status` is that of HTTP. */
export class StatementError extends Error {
  readonly status: 400 | 404 | 409 | 410 | 500 | 501 | 503;
  constructor(status: StatementError["status"], message: string) {
    super(message);
    this.status = status;
  }
}

/** What a block means for the account. `time`: ms since the Unix epoch. */
export interface AccountBlock {
  readonly height: number;
  readonly time: number;
  /** The balance before its bookings, without all sweeps so far, minor units, if the block closed a business day. */
  readonly closingBalance: bigint | undefined;
  readonly bookings: readonly Booking[];
}

export interface HistoryPage {
  /** Ascending. The genesis is at height 0, and closes with the account's first balance. */
  readonly blocks: readonly AccountBlock[];
  /** The last height covered. */
  readonly last: number;
}

/** Yields pages from a height up to the newest archived block. Throws `StatementError`. */
export type ReadHistory = (from: number) => AsyncIterable<HistoryPage>;

export function openAccountHistory(scope: LookupScope, account: number, signal: AbortSignal): ReadHistory {
  const { directory, timeoutMs } = scope;
  const client = archiveScope(scope)?.validators[0]?.client;
  const where = directory.isLinked ? ` for ${directory.name}` : "";
  if (!client)
    throw new StatementError(501, `statements are read from the archive, and this site has no spec.archive${where}`);
  const accounts = [...directory.accounts.values()].map((each) => ({
    ...each,
    institution: directory.institutions.get(each.institution)?.bic ?? "",
  }));
  const calendar = calendarIn(directory, currencyOf(accounts[account]!.currency)?.numeric ?? 0);
  return async function* (from) {
    for (let height = Math.max(1, from); ;) {
      // After a restore, the first balances are in the genesis of an earlier chain.
      const request = { fromHeight: BigInt(height), fromEpoch: BigInt(newestEpoch), withEarlierGeneses: height === 1 };
      const answer = await client.getBlockRange(request, { timeoutMs, signal }).catch(explainFailure(height));
      if (answer.range.length === 0) return;
      const range = decodeRange(answer.range);
      if (range.kind === "refused" || range.value.first !== height)
        throw new StatementError(500, `the archive's range from block ${height} is invalid`);
      const blocks = await runCooperatively(selectBlocks(range.value, accounts, account, calendar));
      yield { blocks: blocks.filter((block) => block.height >= from), last: range.value.last };
      height = range.value.last + 1;
    }
  };
}

const explainFailure = (height: number) => (error: unknown) => {
  const { code, rawMessage } = ConnectError.from(error);
  if (code === Code.OutOfRange) throw new StatementError(410, `this site's archive does not keep block ${height}`);
  throw new StatementError(503, `the archive does not serve block ${height}: ${rawMessage}`);
};

function* selectBlocks(
  range: BlockRange,
  accounts: BookAccount[],
  account: number,
  calendar: Calendar,
): Generator<void, readonly AccountBlock[]> {
  const { currency } = accounts[account]!;
  const selected: AccountBlock[] = [];
  if (range.first === 1) {
    const genesis = genesisSchema.parse(parseCanonicalJson(range.genesis));
    const closingBalance = BigInt(genesis.accounts[account]?.openingBalance ?? 0);
    selected.push({ height: 0, time: genesis.time, closingBalance, bookings: [] });
  }
  for (const block of range.blocks) {
    const closing = block.closings.find((each) => each.currency === currency);
    // An account that was opened later had nothing.
    const at = closing?.balances.findIndex(([index]) => index === account) ?? -1;
    const closingBalance = closing && unwrapTotal(BigInt(closing.balances[at]?.[1] ?? 0) - (closing.swept?.[at] ?? 0n));
    const dates = { [currency]: businessDayAt(calendar, block.time).date };
    const bookings = bookBlock({ accounts, dates }, block).filter(
      ({ kind, debit, credit, amount }) => kind !== "sweep" && amount > 0 && (debit === account || credit === account),
    );
    selected.push({ height: block.height, time: block.time, closingBalance, bookings });
    yield;
  }
  return selected;
}
