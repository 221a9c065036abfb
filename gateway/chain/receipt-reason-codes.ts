/** Translates the ledger's receipt codes into ISO reasons; the table is the ledger's. */
import { receiptOf } from "../../protocol/ledger/receipt-codes.ts";
import type { StatusReason } from "../iso20022/pacs002-status-writer.ts";

/** Returns the reason for a receipt code other than 0. */
export function reasonOf(code: number): StatusReason {
  const receipt = receiptOf(code);
  if (receipt === undefined || receipt.reason === "")
    return { code: "NARR", message: `the ledger rejected the payment with code ${code}` };
  return { code: receipt.reason, message: receipt.help };
}
