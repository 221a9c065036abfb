/** Predicts the result of payments with the rules that execute them, on accounts as known outside the ledger. */
import type { PaymentMessage } from "../../codec/payment-message.ts";
import { messageHash, recordLength } from "../../codec/payment-message.ts";
import { type AccountFields, createAccounts } from "../state/accounts/accounts.ts";
import type { ChainState } from "../state/chain-state.ts";
import { LiquidityTable } from "../state/liquidity.ts";
import { PendingTable } from "../state/pending/table.ts";
import { dayMs, duplicateWindowDays, openDates } from "../state/remembered-ids/duplicate-window.ts";
import { createMemoryIds } from "../state/remembered-ids/in-memory.ts";
import { openDaysAt } from "./open-days.ts";
import type { Reserves } from "./reservations.ts";
import { recordWords, transferAll, transferEach } from "./transfers.ts";

export interface DryRun {
  /**
   * Returns a receipt code for each payment of the next message, which runs on the accounts as earlier messages left
   * them. `isExecuted` returns whether the payment at a position was executed before, by either of its ids.
   */
  execute(message: PaymentMessage, isExecuted: (payment: number) => boolean): Uint8Array;
}

/**
 * `fields`: the accounts by index, with held money taken off their balances, and with what remains of their
 * reservations. `suspended`: 1 for each suspended institution, by index, and `nextDay` likewise. `time`: the next
 * block's, ms. Payments that are pending on the chain are not known here.
 */
export function createDryRun(
  fields: readonly (AccountFields & Partial<Pick<Reserves, "urgent" | "instant">>)[],
  suspended: Uint8Array,
  time: number,
  dates = openDates(time, duplicateWindowDays.default * dayMs, 0),
  calendars: ChainState["calendars"] = {},
  nextDay: Uint8Array = new Uint8Array(0),
): DryRun {
  const ids = createMemoryIds();
  const accounts = createAccounts(fields);
  for (const [index, { urgent = 0, instant = 0 }] of fields.entries()) {
    accounts.columns.urgentLeft[index] = urgent;
    accounts.columns.instantLeft[index] = instant;
  }
  const liquidity = new LiquidityTable(accounts);
  const days = openDaysAt(calendars, time);
  const table = new PendingTable(accounts);
  const rules = {
    count: accounts.count,
    columns: accounts.columns,
    suspended,
    nextDay,
    time,
    days,
    dates,
    table,
    paysHere: () => true,
  };
  const credited = new Uint8Array(suspended.length);
  const context = {
    rules,
    accounts,
    liquidity,
    ids,
    height: 0,
    institutions: [],
    restoredHeight: 0,
    ended: [],
    credited,
  };
  let position = 0;
  return {
    execute(message, isExecuted) {
      const { kind, institution, count, atomic } = message.header;
      const codes = new Uint8Array(count);
      for (let at = 0; at < count; at++)
        if (isExecuted(at)) ids.add(kind, institution, message.records, at * recordLength, 0, 0);
      const transfer = atomic ? transferAll : transferEach;
      transfer({ ...context, messageHash: messageHash(message.bytes) }, message, recordWords(message), position, codes);
      position += count;
      return codes;
    },
  };
}
