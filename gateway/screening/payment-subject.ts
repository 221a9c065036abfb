import { hash } from "node:crypto";
import { statedUetrOf } from "../../protocol/codec/stated-uetr.ts";
import { currencyByNumber } from "../../protocol/ledger/state/accounts/currencies.ts";
import type { Directory } from "../chain/participant-directory.ts";
import type { Transaction } from "../iso20022/document.ts";
import type { Payment } from "../iso20022/file-validation.ts";
import { formatMinorUnits } from "../iso20022/money.ts";
import type { PrivateFields } from "../iso20022/private-fields.ts";
import { isUetr, uuidFromBytes, uuidToBytes } from "../iso20022/uetr.ts";
import type { Subject } from "./schema.ts";

const uetrBehind = (id: Uint8Array) => uuidFromBytes(statedUetrOf(id));
const ownUetr = (id: string) => (isUetr(id) ? id : uetrBehind(uuidToBytes(id)));

/** Describes a payment to the service, alike from its document and from the chain. */
export function paymentSubject(
  { accounts, institutions }: Directory,
  payment: Pick<Payment, "uetr" | "amount" | "currency" | "debtorAccount" | "creditorAccount" | "tie">,
  fields: Pick<
    PrivateFields,
    "endToEndId" | "instructingAgent" | "instructedAgent" | "terms" | "parties" | "statedUetr"
  > &
    Partial<Pick<Transaction, "originalUetr">>,
  { version: message, groupDetails = "" }: Pick<PrivateFields, "version" | "groupDetails">,
  scheme?: string,
): Subject & { readonly kind: "payment" } {
  const ownerOf = (account: number) => institutions.get(accounts.get(account)?.institution ?? -1)?.bic ?? "";
  const { code: currency = "XXX", digits = 0 } = currencyByNumber(payment.currency) ?? {};
  const { tie } = payment;
  const uetr = tie
    ? uetrBehind(tie.sequence.original)
    : (fields.originalUetr ?? fields.statedUetr ?? ownUetr(payment.uetr));
  const originalDetails = tie?.fields && tie.fields.terms + tie.fields.parties;
  const { endToEndId, instructingAgent, instructedAgent } = fields;
  const amount = formatMinorUnits(payment.amount, digits);
  const from = ownerOf(payment.debtorAccount);
  const to = ownerOf(payment.creditorAccount);
  // A return may name its originator once for the whole document.
  const details = groupDetails + fields.terms + fields.parties;
  // XML cannot contain the separator.
  const id = hash(
    "sha256",
    `${payment.uetr}${amount}${currency}${from}${to}${endToEndId}\0${instructingAgent}\0${instructedAgent}\0${details}`,
    "base64url",
  );
  return {
    kind: "payment",
    id,
    uetr,
    message,
    scheme,
    endToEndId,
    amount,
    currency,
    from,
    to,
    instructingAgent,
    instructedAgent,
    details,
    originalDetails,
  };
}
