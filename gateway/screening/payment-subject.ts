/**
 * Describes a payment or notice to the service. Its private fields are all that another bank ever gets of a document,
 * and the schemas decide what the reader keeps in them. So the description is made of those fields, and of all of them.
 */

import { hash } from "node:crypto";
import { currencyByNumber } from "../../protocol/ledger/state/accounts/currencies.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { optionalXml } from "../iso20022/escape.ts";
import type { Payment } from "../iso20022/file-validation.ts";
import { formatMinorUnits } from "../iso20022/money.ts";
import type { DocumentFields } from "../iso20022/private-fields.ts";
import { shownIds } from "../iso20022/shown-ids.ts";
import { uuidFromBytes } from "../iso20022/uetr.ts";
import type { PaymentSubject } from "./schema.ts";

/** Returns every text of the sender as XML. A new field does not compile until it has its place here. */
function detailsOf(fields: DocumentFields): string {
  const { messageId, instructionId, endToEndId, transactionId, clearingSystemReference, ...notReferences } = fields;
  const { groupDetails = "", paymentType, terms, parties, ...others } = notReferences;
  // The subject has the agents beside the XML, `recalled` repeats parts of both, and the rest is no free text.
  const { instructingAgent, instructedAgent, recalled, version, statedUetr, creationTime, ...forgotten } = others;
  forgotten satisfies Record<string, never>;
  return (
    optionalXml("MsgId", messageId) +
    groupDetails +
    optionalXml("InstrId", instructionId) +
    optionalXml("EndToEndId", endToEndId) +
    optionalXml("TxId", transactionId) +
    optionalXml("ClrSysRef", clearingSystemReference) +
    paymentType +
    terms +
    parties
  );
}

type Terms = Pick<
  Payment,
  "uetr" | "type" | "amount" | "currency" | "debtorAccount" | "creditorAccount" | "tie" | "scheme"
>;

/** Gives the same `id` for a payment's document and for its record on the chain. */
export function paymentSubject(
  { accounts, institutions }: Directory,
  payment: Terms,
  fields: DocumentFields,
): PaymentSubject {
  const ownerOf = (account: number) => institutions.get(accounts.get(account)?.institution ?? -1)?.bic ?? "";
  const { code: currency = "XXX", digits = 0 } = currencyByNumber(payment.currency) ?? {};
  const { tie, scheme } = payment;
  const { uetr } = tie ? shownIds(uuidFromBytes(tie.sequence.original)) : shownIds(payment.uetr, fields.statedUetr);
  const { version: message, endToEndId, instructingAgent, instructedAgent } = fields;
  const amount = formatMinorUnits(payment.type === "notice" ? 0n : payment.amount, digits);
  const from = ownerOf(payment.debtorAccount);
  const to = ownerOf(payment.creditorAccount);
  const details = detailsOf(fields);
  // A service may remember its verdict by the id, so every text changes it. XML cannot contain the separator.
  const id = hash(
    "sha256",
    `${payment.uetr}${amount}${currency}${from}${to}\0${instructingAgent}\0${instructedAgent}\0${details}`,
    "base64url",
  );
  return {
    kind: payment.type === "notice" ? "notice" : "payment",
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
    originalDetails: tie?.fields && detailsOf(tie.fields),
  };
}
