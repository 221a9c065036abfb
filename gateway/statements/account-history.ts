/** One account's bookings and closing balances, from its bank's list in the archive, which has verified the blocks. */

import { Code, ConnectError } from "@connectrpc/connect";
import { readRecord } from "../../protocol/codec/payment-message.ts";
import { accountName, type ListedBlock, type ListPart, readListPart } from "../../protocol/ledger/bank-list.ts";
import { type Booking, type Movement, paymentMovement } from "../../protocol/ledger/bookings.ts";
import { parseCanonicalJson } from "../../protocol/ledger/canonical-json.ts";
import { currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { businessDayAt, type Calendar } from "../../protocol/ledger/state/business-days.ts";
import { genesisSchema } from "../../protocol/ledger/state/genesis.ts";
import { unwrapTotal } from "../../protocol/ledger/state/links/totals.ts";
import type { ReadBankListResponse } from "../../protocol/proto/validator/v1/validator_pb.js";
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

export interface AccountBooking extends Booking {
  /**
   * The running number of its entry among all entries of the account on this chain, from 1. If it both debits and
   * credits the account, the credit has the next one.
   */
  readonly number: number;
}

/** What a block means for the account. `time`: ms since the Unix epoch. */
export interface AccountBlock {
  readonly height: number;
  readonly time: number;
  /** The balance before its bookings, without all sweeps so far, minor units, if the block closed a business day. */
  readonly closingBalance: bigint | undefined;
  /** How many business days of the currency have closed with it; absent unless it closed one of any currency. */
  readonly closedDays?: number | undefined;
  readonly bookings: readonly AccountBooking[];
}

export interface HistoryPage {
  /** Those with a booking or a close, ascending. The genesis is at height 0, and closes with the account's first balance. */
  readonly blocks: readonly AccountBlock[];
  /** The last height covered. */
  readonly last: number;
  /** If that is the newest archived height: a block time that the chain has reached by then, ms. */
  readonly time?: number | undefined;
}

/** Yields pages from a height up to the newest archived block. Throws `StatementError`. */
export type ReadHistory = (from: number) => AsyncIterable<HistoryPage>;

/** A document reads its period twice. Pages with up to this many blocks and bookings in all are fetched only once. */
const MAX_KEPT = 20_000;

/** Returns a function that fetches the page of a bank's list from a height, or undefined if that is not archived yet. */
function openBankList(scope: LookupScope, institution: number, signal: AbortSignal) {
  const { directory, timeoutMs } = scope;
  const client = archiveScope(scope)?.validators[0]?.client;
  const where = directory.isLinked ? ` for ${directory.name}` : "";
  if (!client)
    throw new StatementError(501, `statements are read from the archive, and this site has no spec.archive${where}`);
  return async (height: number) => {
    const request = { institution, fromHeight: BigInt(height) };
    const page = await client.readBankList(request, { timeoutMs, signal }).catch(explainFailure(Math.max(1, height)));
    return page.lastHeight < Math.max(1, height) ? undefined : page;
  };
}

function ownAccountOf({ directory }: LookupScope, index: number): OwnAccount {
  const { currency, name } = directory.accounts.get(index)!;
  const calendar = calendarIn(directory, currencyOf(currency)?.numeric ?? 0);
  return { index, name: accountName({ currency, name }), currency, calendar };
}

/**
 * Returns the bookings of one block for each account of the scope's bank, or undefined if the block is not archived yet.
 * Throws `StatementError`.
 */
export async function readBookingsAt(scope: LookupScope, height: number) {
  const page = await openBankList(scope, scope.institution, AbortSignal.timeout(scope.timeoutMs))(height);
  if (!page) return undefined;
  const byAccount = new Map<number, readonly AccountBooking[]>();
  for (const [account, { institution }] of scope.directory.accounts) {
    if (institution !== scope.institution) continue;
    const blocks = await runCooperatively(selectBlocks(page, ownAccountOf(scope, account)));
    byAccount.set(account, blocks.find((block) => block.height === height)?.bookings ?? []);
  }
  return byAccount;
}

/** Serves one request: a page that is read again may be the same, but the pages after it are new. */
export function openAccountHistory(scope: LookupScope, account: number, signal: AbortSignal): ReadHistory {
  const readList = openBankList(scope, scope.directory.accounts.get(account)!.institution, signal);
  const own = ownAccountOf(scope, account);
  const kept = new Map<number, HistoryPage>();
  let room = MAX_KEPT;

  /** Returns undefined if the height is not archived yet. */
  async function fetchPage(height: number): Promise<HistoryPage | undefined> {
    const page = await readList(height);
    if (!page) return undefined;
    const last = Number(page.lastHeight);
    const blocks = await runCooperatively(selectBlocks(page, own));
    const wanted = blocks.filter((block) => block.height >= height && block.height <= last);
    const read = { blocks: wanted, last, time: Number(page.time) || undefined };
    room -= wanted.reduce((sum, { bookings }) => sum + 1 + bookings.length, 1);
    if (room >= 0) kept.set(height, read);
    return read;
  }

  return async function* (from) {
    for (let height = from; ;) {
      const page = kept.get(height) ?? (await fetchPage(height));
      if (!page) return;
      yield page;
      height = page.last + 1;
    }
  };
}

const explainFailure = (height: number) => (error: unknown) => {
  const { code, rawMessage } = ConnectError.from(error);
  if (code === Code.OutOfRange) throw new StatementError(410, `this site's archive does not keep block ${height}`);
  throw new StatementError(503, `the archive does not serve block ${height}: ${rawMessage}`);
};

/** `name`: as `accountName` gives it. */
interface OwnAccount {
  readonly index: number;
  readonly name: string;
  readonly currency: string;
  readonly calendar: Calendar;
}

function* selectBlocks(page: ReadBankListResponse, account: OwnAccount): Generator<void, readonly AccountBlock[]> {
  const selected = new Map<number, AccountBlock>();
  if (page.genesis.length > 0) {
    const { time, accounts } = genesisSchema.parse(parseCanonicalJson(page.genesis));
    const closingBalance = BigInt(accounts[account.index]?.openingBalance ?? 0);
    selected.set(0, { height: 0, time, closingBalance, closedDays: 0, bookings: [] });
  }
  for (const part of page.commonParts)
    for (const block of closesIn(readListPart(part), account)) selected.set(block.height, block);
  for (const part of page.parts) {
    const { counters, blocks } = readListPart(part);
    let entries = (counters[account.index] ?? 0) + (counters[account.name] ?? 0);
    for (const block of blocks) {
      const { height, time } = block;
      const close = selected.get(height);
      const where = { height, time, currency: account.currency, date: businessDayAt(account.calendar, time).date };
      const bookings = movementsOf(block, account).map(([index, movement]): AccountBooking => {
        const number = entries + 1;
        entries += movement.debit === movement.credit ? 2 : 1;
        return { ...movement, ...where, index, number };
      });
      const closingBalance = closingBalanceIn(block, account) ?? close?.closingBalance;
      if (close || bookings.length > 0)
        selected.set(height, { height, time, closingBalance, closedDays: close?.closedDays, bookings });
      yield;
    }
  }
  return [...selected.values()].sort((a, b) => a.height - b.height);
}

/** An account that was opened after a close had nothing then, and its bank's list has no balance for it. */
function* closesIn({ counters, blocks }: ListPart, { currency }: OwnAccount): Generator<AccountBlock> {
  let closedDays = counters[currency] ?? 0;
  for (const { height, time, receipts } of blocks) {
    const closesOwn = receipts.closings.some((closing) => closing.currency === currency);
    if (closesOwn) closedDays += 1;
    yield { height, time, closingBalance: closesOwn ? 0n : undefined, closedDays, bookings: [] };
  }
}

function closingBalanceIn({ receipts }: ListedBlock, account: OwnAccount): bigint | undefined {
  const closing = receipts.closings.find(({ currency }) => currency === account.currency);
  const at = closing?.balances.findIndex(([index]) => index === account.index) ?? -1;
  return closing && unwrapTotal(BigInt(closing.balances[at]?.[1] ?? 0) - (closing.swept?.[at] ?? 0n));
}

/** Returns what moved money on the account, each with its `Booking.index`, ascending. */
function movementsOf({ height, messages, receipts }: ListedBlock, account: OwnAccount) {
  const all: (readonly [index: number, Movement])[] = [];
  for (const { name: message, records } of messages)
    for (const { code, booking, index, record } of records)
      if (code === 0)
        all.push([booking, paymentMovement({ record: readRecord(record, 0), origin: { height, message, index } })]);
  for (const [at, { code, payment }] of receipts.resolutions.entries())
    if (code === 0) all.push([receipts.resolutionBookings[at]!, paymentMovement(payment)]);
  for (const { account: name, isCredit, index, ...movement } of receipts.movements) {
    const [debit, credit] = isCredit ? (["outside", account.index] as const) : ([account.index, "outside"] as const);
    if (name === account.name) all.push([index, { ...movement, debit, credit }]);
  }
  return all.filter(([, { debit, credit, amount }]) => amount > 0 && [debit, credit].includes(account.index));
}
