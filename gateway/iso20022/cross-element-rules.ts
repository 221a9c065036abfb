/**
 * Cross-element rules of the message definition (ISO 20022, pacs.008), which a schema cannot express. Payments must
 * satisfy them so that deliveries do too.
 */
import { PRESENT, type Transaction } from "./document.ts";
import type { Finding } from "./reason-codes.ts";

/** Pairs of elements: a payment with the first must have the second. */
const DEPENDENCIES = [
  ["ChrgsInf", "InstdAmt"],
  ["XchgRate", "InstdAmt"],
  ["IntrmyAgt1Acct", "IntrmyAgt1"],
  ["IntrmyAgt2Acct", "IntrmyAgt2"],
  ["IntrmyAgt2", "IntrmyAgt1"],
  ["IntrmyAgt3Acct", "IntrmyAgt3"],
  ["IntrmyAgt3", "IntrmyAgt2"],
  ["PrvsInstgAgtAcct", "PrvsInstgAgt"],
  ["PrvsInstgAgt1Acct", "PrvsInstgAgt1"],
  ["PrvsInstgAgt2Acct", "PrvsInstgAgt2"],
  ["PrvsInstgAgt2", "PrvsInstgAgt1"],
  ["PrvsInstgAgt3Acct", "PrvsInstgAgt3"],
  ["PrvsInstgAgt3", "PrvsInstgAgt2"],
].map(([element = "", needed = ""]) => ({ element, needed, has: PRESENT[element]!, needs: PRESENT[needed]! }));

const { InstdAmt = 0, XchgRate = 0, ChrgsInf = 0, InstrForCdtrAgt = 0, CdtrAgt = 0, CdtrAcct = 0 } = PRESENT;
const UNUSUAL = ~(CdtrAgt | CdtrAcct);

const missing = (element: string, message: string): Finding => ({ code: "CH21", element, message });
const forbidden = (element: string, message: string): Finding => ({ code: "CH17", element, message });

/** Returns the first rule that a payment breaks. */
export function checkCrossElementRules(transaction: Transaction): Finding | undefined {
  const { present, currency, instructedCurrency, chargeBearer, parties } = transaction;
  // Shortcut: most payments have none of these elements except the creditor's agent and account.
  if ((present & UNUSUAL) === 0 && chargeBearer !== "CRED") return undefined;
  for (const { element, needed, has, needs } of DEPENDENCIES)
    if ((present & has) !== 0 && (present & needs) === 0)
      return missing(needed, `the element is missing beside ${element}`);
  if (chargeBearer === "CRED" && (present & ChrgsInf) === 0)
    return missing("ChrgsInf", "the element is missing, though the creditor bears the charges");
  const isExchanged = instructedCurrency !== currency;
  if ((present & InstdAmt) !== 0 && isExchanged !== ((present & XchgRate) !== 0))
    return isExchanged
      ? missing("XchgRate", "the element is missing, though the instructed amount has another currency")
      : forbidden("XchgRate", "the element is not admitted beside an instructed amount of the same currency");
  const isCheque = (present & InstrForCdtrAgt) !== 0 && parties.includes("<InstrForCdtrAgt><Cd>CHQB</Cd>");
  if (isCheque && (present & CdtrAcct) !== 0)
    return forbidden("CdtrAcct", "the element is not admitted: the creditor is to be paid by cheque");
  return undefined;
}
