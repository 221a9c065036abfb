/** What the spans of several stages say about a payment. */
import type { Attributes } from "@opentelemetry/api";
import { isRejection, receiptOf } from "../../protocol/ledger/state/receipt-codes.ts";
import { REFUSED } from "../chain/message-outcome.ts";
import { reasonOf } from "../chain/receipt-reason-codes.ts";

/** What a block did with a payment. `code`: its receipt. `reasonCode`: the ISO code of the bank that ended it. */
export interface Booked {
  readonly height: number;
  readonly code: number;
  readonly reasonCode?: string;
}

export const bookingAttributes = ({ height, code, reasonCode }: Booked): Attributes => ({
  "block.height": height,
  "payment.outcome": receiptOf(code)?.name ?? "unknown",
  // The ledger does not know why a gateway refused a payment: `gateway.payment` has that reason.
  "payment.reason": isRejection(code) && code !== REFUSED ? reasonOf(code, reasonCode).code : undefined,
});
