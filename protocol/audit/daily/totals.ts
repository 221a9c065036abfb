/** Adds up what verified blocks settled. */

import { authorityOf, isEvidence } from "../../consensus/governance/transaction-header.ts";
import { settledPayments } from "../../ledger/bookings.ts";
import { canonicalJson } from "../../ledger/canonical-json.ts";
import type { RangeBlock } from "../../ledger/proofs/block-range-codec.ts";
import type { ProvenDirectory } from "../../ledger/proofs/proven-directory.ts";
import { currencyByNumber } from "../../ledger/state/accounts/currencies.ts";
import { parseTransaction } from "../../ledger/state/governance/transaction.ts";
import type { Day } from "./signed-day.ts";

export interface DailyTotals {
  addBlock(block: RangeBlock): void;
  result(): Pick<Day, "totals" | "accounts" | "zones" | "governance">;
}

/** The directory and the zones' names may be of any later height: both only grow. */
export function createDailyTotals(
  { institutions, owners }: ProvenDirectory,
  zoneNames: readonly string[],
): DailyTotals {
  const accounts = new Map<number, { currency: string; payments: number; paid: bigint; received: bigint }>();
  const zones = new Map<number, number>();
  const governance: Day["governance"] = [];

  function accountAt(index: number, numeric: number) {
    if (!accounts.has(index)) {
      const currency = currencyByNumber(numeric)?.code ?? String(numeric);
      accounts.set(index, { currency, payments: 0, paid: 0n, received: 0n });
    }
    return accounts.get(index)!;
  }

  return {
    addBlock(block) {
      const { height, time, governance: transactions } = block;
      for (const { record, zone } of settledPayments(block)) {
        const { debtor, creditor, currency, amount } = record;
        const payer = accountAt(debtor, currency);
        payer.payments += 1;
        payer.paid += BigInt(amount);
        accountAt(creditor, currency).received += BigInt(amount);
        zones.set(zone, (zones.get(zone) ?? 0) + 1);
      }
      for (const { transaction, granted } of transactions)
        if (granted && authorityOf(transaction) !== "approval")
          governance.push({ height, time, action: canonicalJson(actionOf(transaction)) });
    },
    result: () => ({
      totals: [...Map.groupBy(accounts.values(), ({ currency }) => currency)].map(([currency, own]) => ({
        currency,
        payments: own.reduce((sum, { payments }) => sum + payments, 0),
        paid: String(own.reduce((sum, { paid }) => sum + paid, 0n)),
      })),
      accounts: byIndex(accounts).map(([index, { currency, paid, received }]) => ({
        bic: institutions[owners[index]!]!.bic,
        currency,
        paid: String(paid),
        received: String(received),
      })),
      zones: byIndex(zones).map(([zone, payments]) => ({ zone: zoneNames[zone - 1] ?? "", payments })),
      governance,
    }),
  };
}

const byIndex = <T>(map: ReadonlyMap<number, T>) => [...map].sort(([a], [b]) => a - b);

function actionOf(transaction: Uint8Array): object {
  if (isEvidence(transaction)) return { kind: "evidence" };
  const parsed = parseTransaction(transaction);
  if (parsed.kind === "refused") throw new Error(`a granted transaction cannot be read: ${parsed.error.reason}`);
  return parsed.value.action;
}
