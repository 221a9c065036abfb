/** pacs.008: customer credit transfers. */
import { routePayment } from "../agent-routing.ts";
import { checkCrossElementRules } from "../cross-element-rules.ts";
import { agentXml } from "../envelope.ts";
import { AGENTS, accountId, GROUP_HEADER, PAYMENT_ID, payment, text, within } from "../field-mapping.ts";
import type { OrderType } from "../message-type.ts";
import { idsOf } from "../payment-ids.ts";
import { debtorAgentIn } from "../private-fields.ts";
import { paymentType, referencesXml, type SettledPayment } from "../writers/delivery.ts";

const FIRST_VERSION_WITH_UETR = "pacs.008.001.08";

const layout = {
  root: "FIToFICstmrCdtTrf",
  transaction: "CdtTrfTxInf",
  identifier: "PmtId",
  amount: "IntrBkSttlmAmt",
  identify: ({ fields, version, uetr }: SettledPayment) =>
    `<PmtId>${referencesXml(fields, version >= FIRST_VERSION_WITH_UETR ? uetr : undefined)}</PmtId>`,
  placeholders: ({ instructingAgent, instructedAgent }: SettledPayment) => ({
    terms: "<ChrgBr>SHAR</ChrgBr>",
    parties: `<Dbtr/>${agentXml("DbtrAgt", instructingAgent)}${agentXml("CdtrAgt", instructedAgent)}<Cdtr/>`,
  }),
};

export const pacs008: OrderType = {
  ...paymentType(layout),
  kind: "pacs.008",
  versions: [2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13],
  usualVersion: 8,
  recordType: "customer-transfer",
  mapping: {
    GrpHdr: GROUP_HEADER,
    CdtTrfTxInf: payment(layout.amount, {
      ...AGENTS,
      PmtId: PAYMENT_ID,
      AccptncDtTm: text("acceptanceTime"),
      AddtlDtTm: within({ AccptncDtTm: text("acceptanceTime"), XpryDtTm: text("expiry") }),
      InstdAmt: { transactionCurrency: "instructedCurrency" },
      ChrgBr: text("chargeBearer"),
      Dbtr: within({ Nm: text("debtorName") }),
      DbtrAcct: within({ Id: within({ IBAN: text("debtorIban") }) }),
      Cdtr: within({ Nm: text("creditorName") }),
      CdtrAcct: within({
        Id: accountId("creditorIban", "creditorNumber"),
        Prxy: within({ Id: text("creditorProxy") }),
      }),
    }),
  },
  complete(transaction) {
    transaction.debtorAgent ??= debtorAgentIn(transaction);
  },
  hasMarkets: true,
  check: checkCrossElementRules,
  ids: idsOf,
  route: routePayment,
};
