/** pacs.009: transfers between banks, on their own account or as the cover of a customer's transfer. */
import { routePayment } from "../agent-routing.ts";
import { checkCrossElementRules } from "../cross-element-rules.ts";
import { PRESENT } from "../document.ts";
import { agentXml } from "../envelope.ts";
import { AGENTS, accountId, agent, GROUP_HEADER, PAYMENT_ID, payment, text, within } from "../field-mapping.ts";
import type { OrderType } from "../message-type.ts";
import {
  type IdProfile,
  idOfStatedUetr,
  idsOf,
  type PaymentIds,
  type PaymentReferences,
  typedId,
} from "../payment-ids.ts";
import { paymentType, referencesXml, type SettledPayment } from "../writers/delivery.ts";

const kind = "pacs.009";

const layout = {
  root: "FICdtTrf",
  transaction: "CdtTrfTxInf",
  identifier: "PmtId",
  amount: "IntrBkSttlmAmt",
  identify: ({ fields, uetr }: SettledPayment) => `<PmtId>${referencesXml(fields, uetr)}</PmtId>`,
  placeholders: ({ instructingAgent, instructedAgent }: SettledPayment) => ({
    terms: "",
    parties: agentXml("Dbtr", instructingAgent) + agentXml("Cdtr", instructedAgent),
  }),
};

export function institutionTransferIds(bank: IdProfile, references: PaymentReferences): PaymentIds {
  const { uetr, reference } = idsOf(bank, references);
  return { uetr: uetr && idOfStatedUetr(kind, uetr), reference: reference && typedId(kind, reference) };
}

export const pacs009: OrderType = {
  ...paymentType(layout),
  kind,
  versions: [8, 9, 10, 11, 12],
  usualVersion: 8,
  recordType: "institution-transfer",
  mapping: {
    GrpHdr: GROUP_HEADER,
    CdtTrfTxInf: payment(layout.amount, {
      ...AGENTS,
      PmtId: PAYMENT_ID,
      Dbtr: agent(text("debtorBank")),
      Cdtr: agent(text("creditorBank")),
      CdtrAcct: within({ Id: accountId("creditorIban", "creditorNumber") }),
      UndrlygCstmrCdtTrf: within({ Cdtr: within({ Nm: text("creditorName") }) }),
    }),
  },
  complete(transaction) {
    transaction.debtorAgent ??= transaction.debtorBank;
    // An agent that gives only its name is not passed over.
    if ((transaction.present & PRESENT["CdtrAgt"]!) === 0) transaction.creditorAgent = transaction.creditorBank;
  },
  check: checkCrossElementRules,
  ids: institutionTransferIds,
  route: routePayment,
};
