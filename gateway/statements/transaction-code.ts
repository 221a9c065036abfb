/** Chooses a booking's family and subfamily among ISO 20022's bank transaction codes, in the domain PMNT. */
import type { PaymentRecord } from "../../protocol/codec/payment-message.ts";
import type { RecordType } from "../../protocol/codec/record-types.ts";
import { isSepa } from "../iso20022/market-profiles.ts";
import type { StatementEntry } from "../iso20022/writers/statement.ts";

type Details = Pick<StatementEntry, "fields" | "agents">;

const SUBFAMILIES: Partial<Record<RecordType, string>> = {
  "institution-transfer": "FICT",
  return: "RRTN",
  "liquidity-transfer": "BOOK",
};

/** `record` is undefined for a booking that is no payment. */
export function transactionCodeOf(
  record: Pick<PaymentRecord, "type" | "instant"> | undefined,
  details: Details,
  isCredit: boolean,
): StatementEntry["code"] {
  if (!record) return [isCredit ? "MCOP" : "MDOP", "OTHR"];
  // A return has the family of the transfer that it undoes: the credit belongs to an issued one.
  const isReceived = isCredit !== (record.type === "return");
  const family = (isReceived ? "R" : "I") + (record.instant ? "RCT" : "CDT");
  return [family, SUBFAMILIES[record.type ?? "customer-transfer"] ?? kindOfTransfer(details)];
}

/** Only the private fields say which scheme a customer's transfer is of, and where its agents are. */
function kindOfTransfer({ fields, agents }: Details): string {
  if (fields === undefined || agents === undefined) return "OTHR";
  if (isSepa(fields.paymentType)) return "ESCT";
  const bics = [...agents, ...fields.parties.matchAll(AGENT_BIC).map(([, bic]) => bic!)];
  return new Set(bics.map((bic) => bic.slice(4, 6))).size > 1 ? "XBCT" : "DMCT";
}

const AGENT_BIC = /<(?:Dbtr|Cdtr)Agt><FinInstnId><BIC(?:FI)?>(\w+)</g;
