/**
 * Reasons for refusing a file or a payment: the codes of ISO 20022's `ExternalStatusReason1Code` that this gateway
 * gives out, including those that the ledger's receipts map to. `docs/integration/gateway.md` shows this table.
 */
export const REASONS = {
  AB03: "no netting cycle settled the payment",
  AB04: "payment was pending when the chain was restored",
  AB05: "creditor's bank did not answer in time",
  AC01: "account number is missing or its checksum is wrong",
  AC02: "debtor account is unknown",
  AC03: "creditor account is unknown",
  AG01: "transaction is forbidden on this account",
  AG03: "transaction is not supported on these accounts",
  AG09: "original of a return is unknown, still pending or rejected, an answer has no open recall, or a decision names no pending payment",
  AG10: "agent is suspended",
  AGNT: "agent may not instruct this payment, or is not the one to get it",
  AM01: "amount is zero",
  AM02: "amount is above what is allowed",
  AM03: "currency is unknown, or the agent has no account in it",
  AM04: "funds are insufficient",
  AM05: "an all-or-none file has the same UETR or second reference twice",
  AM09: "total interbank settlement amount differs from the sum of the payments, or returns exceed their original",
  AM10: "control sum differs from the sum of the payments",
  AM12: "amount is malformed",
  AM14: "amount is above the account's limit for one payment",
  AM18: "number of transactions differs from the payments in the file, or is above what is allowed",
  AM21: "limit is exceeded",
  BE09: "country code is not one of ISO 3166",
  BE15: "LEI is wrong",
  CH16: "element's content is formally incorrect",
  CH17: "element is not admitted",
  CH20: "amount has more decimals than its currency",
  CH21: "compulsory element is missing",
  CNOR: "receiving bank is not a participant, and is not paid through one",
  DNOR: "sending bank is not a participant",
  DS02: "payment was withdrawn, or cancelled while it waited",
  DS0A: "header has no signature",
  DS0B: "header's signature is not valid, or not in the registered form",
  DS0D: "certificate of the header's signature is not valid now, or a pending payment's signing key was revoked",
  DS17: "signature is not genuine",
  DS0H: "signer is not allowed to sign for this account",
  DT01: "date is invalid",
  DT03: "settlement date is no business day",
  DT04: "settlement date or time is too far in the future",
  DT05: "business day has closed, or its cut-off has passed",
  DU01: "message id was used before with other content",
  DU03: "transaction is a duplicate",
  DUPL: "transaction repeated a payment that was pending",
  ED05: "another payment of the same all-or-none message failed",
  FF01: "file format is invalid",
  MS03: "a bank refused the payment without a reason; a creditor's bank may give any other code instead",
  NARR: "reason is given in words",
  RC01: "bank identifier is malformed",
  RR04: "sender's screening refused the payment",
  TM01: "message came outside its time window",
} as const;

export type ReasonCode = keyof typeof REASONS;

/** How the gateway resolves a recall itself: cancelled, already returned, or no original. These are no status reasons. */
export type ResolutionCode = "CNCL" | "ARDT" | "NOOR";

/** A fault in a file or one of its payments. */
export interface Finding {
  readonly code: ReasonCode | ResolutionCode;
  /** Path of the element at fault below `Document`, e.g. `CdtTrfTxInf[3]/PmtId/UETR`; empty when the whole file is. */
  readonly element: string;
  /** A human-readable message, which quotes nothing private. */
  readonly message: string;
}

/** True for a code of the table. Validators may send others, which become `NARR`. */
export function isReasonCode(code: string): code is ReasonCode {
  return Object.hasOwn(REASONS, code);
}

/** Puts the element first, which is what a reader searches for. */
export function reasonOfFinding({ code, element, message }: Finding): Omit<Finding, "element"> {
  return { code, message: element === "" ? message : `${element}: ${message}` };
}
