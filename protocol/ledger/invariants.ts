/** Checks what must hold after every block. A violation is a bug, and the process must sign nothing more. */
import type { BatchReference } from "../consensus/types.ts";
import type { MessageOutcome } from "./payments/message-outcome.ts";
import type { Accounts } from "./state/accounts/accounts.ts";
import { currencyByNumber } from "./state/accounts/currencies.ts";
import type { ChainState } from "./state/chain-state.ts";
import type { ReceiptSource } from "./trees/receipt-tree.ts";

const half = 2 ** 26;
/** ISO 4217 numeric codes are below this. */
const codes = 1_000;
const alphas = Array.from({ length: codes }, (_, code) => currencyByNumber(code)?.code ?? "");

/**
 * Throws if a currency's money does not add up, or a balance without its holds is below its debit cap. On a linked chain
 * it may be, because another chain can undo a receipt or lower the cap. 2 ns an account.
 */
export function checkInvariants(state: ChainState, accounts: Accounts): void {
  // Each sum is kept in two halves, so that it stays exact beyond 2^53.
  const high = new Float64Array(codes);
  const low = new Float64Array(codes);
  const { count } = accounts;
  const { currency, balance, debitCap, held: reserved } = accounts.columns;
  for (let i = 0; i < count; i++) {
    const units = balance[i] as number;
    if ((units - (reserved[i] as number) < -(debitCap[i] as number) && !state.links) || !Number.isSafeInteger(units))
      throw new Error(`account ${i} holds ${units}, below its cap of ${debitCap[i]}`);
    const code = currency[i] as number;
    const upper = Math.trunc(units / half);
    high[code] = (high[code] as number) + upper;
    low[code] = (low[code] as number) + (units - upper * half);
  }
  for (let code = 0; code < codes; code++) {
    const held = (high[code] as number) * half + (low[code] as number);
    const alpha = alphas[code] ?? "";
    const issued = alpha === "" ? 0 : (state.issued[alpha] ?? 0);
    if (held !== issued) throw new Error(`currency ${code} ${alpha}: accounts hold ${held}, issued were ${issued}`);
  }
}

/** Throws unless each ordered payment has one receipt, or its message was executed before. */
export function checkCounts(
  batches: readonly Pick<BatchReference, "payments">[],
  sources: readonly ReceiptSource[],
  outcomes: readonly MessageOutcome[],
): void {
  const ordered = batches.reduce((sum, { payments }) => sum + payments, 0);
  const receipts = sources.reduce((sum, { codes: each }) => sum + each.length, 0);
  const reported = outcomes.reduce((sum, { payments }) => sum + payments, 0);
  if (receipts !== reported || receipts > ordered)
    throw new Error(`${receipts} receipts, ${reported} reported outcomes, ${ordered} payments ordered`);
}
