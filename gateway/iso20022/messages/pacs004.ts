/** pacs.004: returns. Each is a payment of the returning bank, so its debtor agent is the original's creditor agent. */
import { routePayment } from "../agent-routing.ts";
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
  text,
  within,
} from "../field-mapping.ts";
import { agentName } from "../field-validation.ts";
import type { OrderType } from "../message-type.ts";
import { parseDecimal } from "../money.ts";
import { checkOriginalIsNamed } from "../original-payment.ts";
import type { Transaction } from "../pacs008/types.ts";
import { type KeyProfile, keyByIdentifier, typedKey, withoutPlaceholder } from "../payment-keys.ts";
import { profileOf } from "../rulebook.ts";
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

function isOnlyReturn(bank: KeyProfile, { amount = "", originalAmount }: Transaction): boolean {
  const isWhole = originalAmount !== undefined && parseDecimal(originalAmount) === parseDecimal(amount);
  return isWhole || profileOf(bank)?.returns === "One";
}

/** A return that no other may follow uses up this key of its original, so the ledger rejects a second one. */
export function keyOfOriginal(transaction: Transaction): string | undefined {
  const { originalUetr, originalTransactionId, originalVersion, endToEndId } = transaction;
  // An EndToEndId alone is the customer's, and repeats.
  const original =
    originalUetr ??
    (withoutPlaceholder(originalTransactionId) && `${originalTransactionId}\0${withoutPlaceholder(endToEndId)}`);
  const payee = agentName(transaction.creditorAgent ?? transaction.instructedAgent ?? "");
  const isCover = /^pacs\.009/i.test(originalVersion ?? "");
  return original && typedKey(kind, `${payee}\0${isCover}\0${original}`);
}

export const pacs004: OrderType = {
  ...paymentType(layout),
  kind,
  versions: [9, 10, 11, 12, 13],
  usualVersion: 10,
  // The gateway asks validators for each original.
  maxTransactions: 1_000,
  recordType: "return",
  mapping: {
    GrpHdr: GROUP_HEADER,
    OrgnlGrpInf: { role: "group-details", children: originalMessage(group) },
    TxInf: payment(layout.amount, {
      ...ORIGINAL_PAYMENT,
      RtrId: text("transactionId"),
      OrgnlIntrBkSttlmAmt: text("originalAmount"),
      RtrChain: within({ ...AGENTS, Cdtr: within({ Agt: agent(text("creditorBank")) }) }),
      OrgnlTxRef: within(REVERSED_AGENTS),
    }),
  },
  complete(transaction, { originalVersion }) {
    transaction.creditorAgent ??= transaction.creditorBank;
    transaction.originalVersion ??= originalVersion;
  },
  check: checkOriginalIsNamed,
  keys: (bank, transaction, place) => ({
    uetr: keyByIdentifier(kind, bank, transaction, place),
    reference: isOnlyReturn(bank, transaction) ? keyOfOriginal(transaction) : undefined,
  }),
  route(...args) {
    const route = routePayment(...args);
    if (!("code" in route) || !route.element.startsWith("CdtrAgt")) return route;
    return {
      code: "AGNT",
      element: "InstdAgt",
      message: "neither this agent nor the original's DbtrAgt is a participant or paid through one",
    };
  },
};
