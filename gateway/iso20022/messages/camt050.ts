/** camt.050: a liquidity transfer between two accounts of one institution, or a request to its funder. */

import type { Participants } from "../agent-routing.ts";
import { agentXml, messageIdXml } from "../envelope.ts";
import { optionalXml } from "../escape.ts";
import { accountId, agent, group, PAYMENT_ID, text, UNSUPPORTED, within } from "../field-mapping.ts";
import { formatDate, formatTime } from "../field-validation.ts";
import type { OrderType } from "../message-type.ts";
import { idByReference, idOfStatedUetr } from "../payment-ids.ts";
import { type AccountName, amountXml, referencesXml, type SettledPayment } from "../writers/delivery.ts";

const kind = "camt.050";

/** A main account without an IBAN has no identifier, and is left out. */
function accountXml(element: string, account: AccountName | undefined): string {
  if (account?.iban) return `<${element}><Id>${optionalXml("IBAN", account.iban)}</Id></${element}>`;
  return account?.name ? `<${element}><Id><Othr>${optionalXml("Id", account.name)}</Othr></Id></${element}>` : "";
}

/** Returns the sender's own account or, if the agent is another institution, that one's funding account. */
function findAccount(participants: Participants, sender: number, currency: string, agent?: string, id?: string) {
  const owner = agent === undefined ? sender : participants.agent(agent);
  if (owner === sender) return { isOwn: true, account: participants.account(sender, currency, id) };
  const funding = participants.fundingAccounts(owner ?? -1, currency);
  const account = funding.find((one) => id === undefined || one === participants.account(owner!, currency, id));
  return { isOwn: false, account };
}

const route: OrderType["route"] = (participants, sender, transaction, currency = "") => {
  const { instructingAgent, instructedAgent, debtorIban, debtorNumber, creditorIban, creditorNumber } = transaction;
  const from = findAccount(participants, sender ?? -1, currency, instructingAgent, debtorIban ?? debtorNumber);
  const to = findAccount(participants, sender ?? -1, currency, instructedAgent, creditorIban ?? creditorNumber);
  const funder = `a funder's account in ${currency}`;
  if (sender === undefined || (!from.isOwn && (from.account === undefined || !to.isOwn)))
    return {
      code: "AGNT",
      element: "Dbtr",
      message: `liquidity comes from your own account, or from ${funder} to yours`,
    };
  if (!to.isOwn && to.account === undefined) {
    const message = `liquidity goes to your own account, or to ${funder}: pay another bank by pacs.009`;
    return { code: "AG03", element: "Cdtr", message };
  }
  const message = `you have no account in ${currency} with this name or IBAN`;
  if (from.account === undefined) return { code: "AC02", element: "DbtrAcct", message };
  if (to.account === undefined) return { code: "AC03", element: "CdtrAcct", message };
  if (from.account === to.account) return { code: "AG03", element: "CdtrAcct", message: "both accounts are the same" };
  return { debtor: from.account, creditor: to.account, currency };
};

/** Only a funding or defunding names the owners of its accounts. */
const ownerXml = (element: string, bic: string, { debtorAccount, creditorAccount }: SettledPayment): string =>
  debtorAccount?.institution === creditorAccount?.institution ? "" : agentXml(element, bic);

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
  route,
  write: ({ messageId, time, payments }, profile) =>
    payments.flatMap((one) => [
      `<LqdtyCdtTrf><MsgHdr><MsgId>${messageIdXml(messageId, profile)}</MsgId><CreDtTm>${formatTime(time)}</CreDtTm></MsgHdr>`,
      `<LqdtyCdtTrf><LqdtyTrfId>${referencesXml(one.fields, one.uetr)}</LqdtyTrfId>`,
      `${ownerXml("Cdtr", one.instructedAgent, one)}${accountXml("CdtrAcct", one.creditorAccount)}<TrfdAmt>${amountXml("AmtWthCcy", one)}</TrfdAmt>`,
      `${ownerXml("Dbtr", one.instructingAgent, one)}${accountXml("DbtrAcct", one.debtorAccount)}<SttlmDt>${formatDate(one.valueDate)}</SttlmDt></LqdtyCdtTrf></LqdtyCdtTrf>`,
    ]),
};
