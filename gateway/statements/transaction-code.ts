/** Chooses a booking's family and subfamily among ISO 20022's bank transaction codes, in the domain PMNT. */
import type { PaymentRecord } from "../../protocol/codec/payment-message.ts";
import type { RecordType } from "../../protocol/codec/record-types.ts";
import { isSepa } from "../iso20022/market-profiles.ts";
import { contentOf, type StatementEntry } from "../iso20022/statement/writer.ts";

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
  const ends = ["DbtrAgt", "CdtrAgt"].flatMap((name) => countryOf(contentOf(fields.parties, name)) ?? []);
  return new Set([...agents.map((bic) => bic.slice(4, 6)), ...ends]).size > 1 ? "XBCT" : "DMCT";
}

/** In a BIC, at the start of a clearing system's code such as `INFSC`, or in an address: whichever comes first. */
const COUNTRY = /<(?:BIC(?:FI)?>\w{4}|ClrSysId><Cd>|Ctry>)([A-Z]{2})/;

const countryOf = (agent: string): string | undefined => COUNTRY.exec(agent)?.[1];
