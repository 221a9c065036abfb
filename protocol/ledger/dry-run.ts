/** Predicts the result of payments with the rules that execute them, on accounts as known outside the ledger. */
import type { PaymentMessage } from "../codec/payment-message.ts";
import { recordLength } from "../codec/payment-message.ts";
import { type AccountFields, createAccounts } from "./accounts.ts";
import { dayMs, duplicateWindowDays, openDates } from "./duplicate-window.ts";
import { createMemoryKeys } from "./in-memory-executed-keys.ts";
import { dayOf, recordWords, transferAll, transferEach } from "./transfers.ts";

export { dayOf };

export interface DryRun {
  /**
   * Returns a receipt code for each payment of the next message, which runs on the accounts as earlier messages left
   * them. `isExecuted` returns whether the payment at a position was executed before, by either of its keys.
   */
  execute(message: PaymentMessage, isExecuted: (payment: number) => boolean): Uint8Array;
}

/** `accounts`: by index. `suspended`: 1 for each suspended institution, by index. `time`: the next block's, ms. */
export function createDryRun(
  accounts: readonly AccountFields[],
  suspended: Uint8Array,
  time: number,
  dates = openDates(time, duplicateWindowDays.default * dayMs, 0),
): DryRun {
  const keys = createMemoryKeys();
  const context = {
    accounts: createAccounts(accounts),
    keys,
    suspended,
    day: dayOf(time),
    dates,
    height: 0,
    credited: new Uint8Array(suspended.length),
  };
  return {
    execute(message, isExecuted) {
      const { kind, institution, count, atomic } = message.header;
      const codes = new Uint8Array(count);
      for (let at = 0; at < count; at++)
        if (isExecuted(at)) keys.add(kind, institution, message.records, at * recordLength, 0, 0);
      const transfer = atomic ? transferAll : transferEach;
      transfer(context, message, recordWords(message), 0, codes);
      return codes;
    },
  };
}
