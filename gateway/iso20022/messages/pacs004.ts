/** pacs.004: returns. Each is a payment of the returning bank, so its debtor agent is the original's creditor agent. */
import { routePayment } from "../agent-routing.ts";
import type { Transaction } from "../document.ts";
import { optionalXml } from "../escape.ts";
import {
  AGENTS,
  agent,
  GROUP_HEADER,
  group,
  ORIGINAL_PAYMENT,
  originalMessage,
  payment,
  REVERSED_AGENTS,
  reason,
  text,
  within,
} from "../field-mapping.ts";
import { agentName, parseDate } from "../field-validation.ts";
import type { OrderType } from "../message-type.ts";
import { parseDecimal } from "../money.ts";
import { checkOriginalIsNamed, withOriginalUetr } from "../original-payment.ts";
import { type IdProfile, subjectOf, typedId, withoutPlaceholder } from "../payment-ids.ts";
import { deriveUetr, withVersion } from "../uetr.ts";
import { paymentType, type SettledPayment } from "../writers/delivery.ts";

const kind = "pacs.004";

const layout = {
  root: "PmtRtr",
  transaction: "TxInf",
  identifier: "RtrId",
  amount: "RtrdIntrBkSttlmAmt",
  identify: ({ fields }: SettledPayment) => optionalXml("RtrId", fields?.transactionId),
  placeholders: () => ({ terms: "", parties: "" }),
};

/** The UUID version of the id of a return without an `RtrId`. */
const NO_ID_VERSION = 8;

/** Returns the id of a return with this `RtrId`. Each agent has its own `RtrId`s, but only the second half depends on it. */
export function idOfRtrId({ bic }: IdProfile, rtrId: string, agent: string | undefined): string {
  const idFor = (one: string | undefined) => typedId(kind, deriveUetr(bic, rtrId, one));
  return idFor(undefined).slice(0, 19) + idFor(agent).slice(19);
}

/** These take an id's 16 bytes, which is all that the chain shows of an `RtrId`. */
export const hasReturnId = (id: Uint8Array): boolean => id[6]! >> 4 !== NO_ID_VERSION;
export const returnIdIn = (id: Uint8Array): Uint8Array => id.subarray(0, 8);

/** Without an `RtrId`, what it says about its original and its amount identify it, whatever its MsgId. */
function idOfReturn(bank: IdProfile, transaction: Transaction): string {
  const { transactionId, debtorAgent, originalMessageId, originalVersion, instructedAgent, creditorAgent } =
    transaction;
  const id = withoutPlaceholder(transactionId);
  if (id !== undefined) return idOfRtrId(bank, id, debtorAgent);
  const payee = agentName(instructedAgent ?? creditorAgent ?? "");
  const terms = [
    payee,
    originalMessageId,
    originalVersion,
    parseDate(transaction.originalDate ?? ""),
    parseDecimal(transaction.amount ?? ""),
    transaction.currency,
  ];
  return withVersion(typedId(kind, `${subjectOf(transaction)}${terms.join("\0")}`), NO_ID_VERSION);
}

const { write, ...common } = paymentType(layout);

function withOriginal(payment: SettledPayment): SettledPayment {
  const { fields, originalUetr } = payment;
  return {
    ...payment,
    fields: fields && { ...fields, paymentType: withOriginalUetr(fields.paymentType, originalUetr) },
  };
}

export const pacs004: OrderType = {
  ...common,
  write: (delivery, profile) => write({ ...delivery, payments: delivery.payments.map(withOriginal) }, profile),
  followsUp: "return",
  kind,
  versions: [9, 10, 11, 12, 13],
  usualVersion: 10,
  // The gateway asks validators for each original.
  maxTransactions: 1_000,
  recordType: "return",
  mapping: {
    GrpHdr: GROUP_HEADER,
    OrgnlGrpInf: { role: "group-details", children: { ...originalMessage(group), RtrRsnInf: reason(group) } },
    TxInf: payment(layout.amount, {
      ...ORIGINAL_PAYMENT,
      RtrId: text("transactionId"),
      RtrChain: within({ ...AGENTS, Cdtr: within({ Agt: agent(text("creditorBank")) }) }),
      RtrRsnInf: reason(text),
      OrgnlTxRef: within(REVERSED_AGENTS),
    }),
  },
  complete(transaction, { originalMessageId, originalVersion, reasonCode }) {
    transaction.creditorAgent ??= transaction.creditorBank;
    transaction.originalMessageId ??= originalMessageId;
    transaction.originalVersion ??= originalVersion;
    transaction.reasonCode ??= reasonCode;
  },
  check: checkOriginalIsNamed,
  ids: (bank, transaction) => ({ uetr: idOfReturn(bank, transaction) }),
  route(...args) {
    const route = routePayment(...args);
    if (!("code" in route) || !route.element.startsWith("CdtrAgt")) return route;
    return {
      code: "CNOR",
      element: "InstdAgt",
      message: "neither this agent nor the original's DbtrAgt is a participant or paid through one",
    };
  },
};
