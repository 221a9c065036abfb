/** Formats amounts for display. */

import { formatMinorUnits } from "../../gateway/iso20022/money.ts";
import { currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { groupThousands } from "./terminal-formatting.ts";

/** `minor` are minor units; the result is like `1,250.00 EUR`. */
export const money = (minor: number | bigint, currency: string): string =>
  `${groupThousands(formatMinorUnits(BigInt(minor), currencyOf(currency)?.digits ?? 0))} ${currency}`;
