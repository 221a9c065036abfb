/** camt.050: a liquidity transfer between two accounts of one institution. */

import { messageIdXml } from "../envelope.ts";
import { optionalXml } from "../escape.ts";
import { accountId, agent, group, PAYMENT_ID, text, UNSUPPORTED, within } from "../field-mapping.ts";
import { formatDate, formatTime } from "../field-validation.ts";
import type { OrderType } from "../message-type.ts";
import { idByReference, idOfStatedUetr } from "../payment-ids.ts";
import { type AccountName, amountXml, referencesXml } from "../writers/delivery.ts";

const kind = "camt.050";

/** A main account without an IBAN has no identifier, and is left out. */
function accountXml(element: string, account: AccountName | undefined): string {
  if (account?.iban) return `<${element}><Id>${optionalXml("IBAN", account.iban)}</Id></${element}>`;
  return account?.name ? `<${element}><Id><Othr>${optionalXml("Id", account.name)}</Othr></Id></${element}>` : "";
}

export const camt050: OrderType = {
  kind,
  versions: [5, 7],
  usualVersion: 5,
  maxTransactions: 1,
  recordType: "liquidity-transfer",
  answer: "camt.025",
  paths: {
    messageId: "MsgHdr/MsgId",
    transaction: "LqdtyCdtTrf",
    identifier: "LqdtyTrfId",
    amount: "TrfdAmt/AmtWthCcy",
    date: "SttlmDt",
  },
  mapping: {
    MsgHdr: within({ MsgId: group("messageId"), CreDtTm: group("creationTime") }),
    LqdtyCdtTrf: {
      role: "transaction",
      children: {
        LqdtyTrfId: PAYMENT_ID,
        Cdtr: agent(text("instructedAgent")),
        CdtrAcct: within({ Id: accountId("creditorIban", "creditorNumber") }),
        TrfdAmt: within({ AmtWthCcy: text("amount", { transactionCurrency: "currency" }), AmtWthtCcy: UNSUPPORTED }),
        Dbtr: agent(text("instructingAgent")),
        DbtrAcct: within({ Id: accountId("debtorIban", "debtorNumber") }),
        SttlmDt: text("settlementDate"),
      },
    },
  },
  complete(transaction, { creationTime }, header) {
    transaction.settlementDate ??= (creationTime ?? header.creationTime)?.slice(0, 10);
  },
  ids(bank, transaction, place) {
    const reference = idByReference(kind, bank, transaction, place);
    return { uetr: transaction.uetr ? idOfStatedUetr(kind, transaction.uetr) : reference, reference };
  },
  route(participants, sender, transaction, currency = "") {
    const isOther = (name: string | undefined) => name !== undefined && participants.agent(name) !== sender;
    if (sender === undefined || isOther(transaction.instructingAgent))
      return { code: "AGNT", element: "Dbtr", message: "the debtor is not the institution that sent the file" };
    if (isOther(transaction.instructedAgent))
      return {
        code: "AG03",
        element: "Cdtr",
        message: "liquidity moves between your own accounts: pay another bank by pacs.009",
      };
    const debtor = participants.account(sender, currency, transaction.debtorIban ?? transaction.debtorNumber);
    const creditor = participants.account(sender, currency, transaction.creditorIban ?? transaction.creditorNumber);
    const message = `you have no account in ${currency} with this name or IBAN`;
    if (debtor === undefined) return { code: "AC02", element: "DbtrAcct", message };
    if (creditor === undefined) return { code: "AC03", element: "CdtrAcct", message };
    if (debtor === creditor) return { code: "AG03", element: "CdtrAcct", message: "both accounts are the same" };
    return { debtor, creditor, currency };
  },
  write: ({ messageId, time, payments }, profile) =>
    payments.flatMap((one) => [
      `<LqdtyCdtTrf><MsgHdr><MsgId>${messageIdXml(messageId, profile)}</MsgId><CreDtTm>${formatTime(time)}</CreDtTm></MsgHdr>`,
      `<LqdtyCdtTrf><LqdtyTrfId>${referencesXml(one.fields, one.uetr)}</LqdtyTrfId>`,
      `${accountXml("CdtrAcct", one.creditorAccount)}<TrfdAmt>${amountXml("AmtWthCcy", one)}</TrfdAmt>`,
      `${accountXml("DbtrAcct", one.debtorAccount)}<SttlmDt>${formatDate(one.valueDate)}</SttlmDt></LqdtyCdtTrf></LqdtyCdtTrf>`,
    ]),
};
