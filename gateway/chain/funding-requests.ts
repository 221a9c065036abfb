/** Recognises a request to a funder. Its bank is the sender and its funder the receiver, whichever way the money goes. */
import type { PaymentRecord } from "../../protocol/codec/payment-message.ts";
import type { Directory } from "./participant-directory.ts";

/** Returns the direction, and the funder's index; undefined for any other record of this sender. */
export function requestIn(
  { accounts }: Pick<Directory, "accounts">,
  sender: number,
  { type, debtor, creditor }: Pick<PaymentRecord, "type" | "debtor" | "creditor">,
): { readonly direction: "fund" | "defund"; readonly funder: number } | undefined {
  if (type !== "liquidity-transfer") return undefined;
  const [from = sender, to = sender] = [debtor, creditor].map((account) => accounts.get(account)?.institution);
  if (from !== sender) return { direction: "fund", funder: from };
  return to === sender ? undefined : { direction: "defund", funder: to };
}
