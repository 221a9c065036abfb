/** Translates the ledger's receipt codes into ISO reasons; the table is the ledger's. */
import { receiptOf } from "../../protocol/ledger/state/receipt-codes.ts";
import type { StatusReason } from "../iso20022/writers/pacs002-status.ts";

/** Returns the reason for a rejection. `given`: the ISO code of the bank that ended a pending payment. */
export function reasonOf(code: number, given = ""): StatusReason {
  const receipt = receiptOf(code);
  if (receipt === undefined || receipt.reason === "")
    return { code: "NARR", message: `the ledger rejected the payment with code ${code}` };
  // From a gateway these codes mean that an earlier attempt was executed, which another bank must not be able to claim.
  if (given === "DU01" || given === "DU03")
    return { code: receipt.reason, message: `${receipt.help} It takes it for a duplicate.` };
  return { code: given || receipt.reason, message: receipt.help };
}
