/** Amounts for people. */

import { formatMinorUnits } from "../../gateway/iso20022/money.ts";
import { currencyOf } from "../../protocol/ledger/currencies.ts";
import { thousands } from "../client/terminal.ts";

/** `minor` are minor units; the result is like `1,250.00 EUR`. */
export const money = (minor: number | bigint, currency: string): string =>
  `${thousands(formatMinorUnits(BigInt(minor), currencyOf(currency)?.digits ?? 0))} ${currency}`;
