/** Advice for each reason code: how the sender can still get the payment made. */
import type { ReasonCode } from "./reason-codes.ts";

const AGREE = "make it agree with the payments in the file";
const SCHEMA = "write the element as the message's schema defines it";

export const ADVICE: Readonly<Record<ReasonCode, string>> = {
  AB03: "send the payment again under a new message id",
  AC01: "correct the account number",
  AC02: "ask the operator to open the account",
  AC03: "ask the creditor's bank which account settles here",
  AG01: "ask the operator what the account is for",
  AG03: "name CLRG as the settlement method, and accounts in countries of the scheme",
  AG10: "ask the operator why the bank is suspended",
  AGNT: "name the sender as instructing agent, and a participant as instructed agent",
  AM01: "remove the payment, or enter its amount",
  AM02: "split the amount",
  AM03: "pay in a currency in which both banks have an account",
  AM04: "fund the account, or wait for incoming payments",
  AM05: "remove the repeated payment, and send the file again",
  AM09: AGREE,
  AM10: AGREE,
  AM12: "write the amount with a point and no separators, such as 1250.00",
  AM14: "split the amount, or ask the operator for a higher limit",
  AM18: `${AGREE}, or split the file`,
  AM21: "send the payment tomorrow (UTC), or ask the operator for a higher limit",
  CH16: SCHEMA,
  CH17: "remove the element, or put it where the schema of this version allows it",
  CH20: "round the amount to the currency's minor unit",
  CH21: "add the element",
  DS17: "ask the gateway's administrator which key it signs with",
  DS0G: "have the payment signed with the bank's own key, or split the amount",
  DS0H: "send the payment as the bank whose account pays",
  DT01: "use a date that exists",
  DT04: "send the payment when it may settle, with a time stamp that is not ahead",
  DT05: "ask whether the payment is still wanted, then use today's settlement date",
  DU01: "send the payments under a new message id",
  DU03: "remove the payment, which has settled; give a different payment a UETR and a TxId of its own",
  ED05: "correct the payment that failed; the others are fine",
  FF01: "send one well-formed pacs.008 in UTF-8 or UTF-16",
  NARR: "see the reason in words",
  RC01: "correct the BIC",
  TM01: "ask whether the payment is still wanted, then use a later time",
};
