/**
 * A document as read: fields for what settlement needs, XML for everything else, which is delivered unchanged. The
 * names are those of pacs.008; each module of `messages/` maps its elements to them.
 */
import type { Finding } from "./reason-codes.ts";

/** A message's name with its version, e.g. `pacs.008.001.08`. */
export type Version = string;

/** The fields of a business application header that matter here. */
export interface Header {
  /** `Fr`, named like an agent; undefined if it has neither a BIC nor a number in a clearing system. */
  sender: string | undefined;
  /** `BizMsgIdr`. */
  messageId: string | undefined;
  messageDefinition: string | undefined;
  creationTime: string | undefined;
  /** `COPY`, `CODU` or `DUPL`. */
  copy: string | undefined;
  /** `PssblDplct`, as written. */
  possibleDuplicate: string | undefined;
}

export const emptyHeader = (): Header => ({
  messageId: undefined,
  sender: undefined,
  messageDefinition: undefined,
  creationTime: undefined,
  copy: undefined,
  possibleDuplicate: undefined,
});

/** What a group or a transaction says about an earlier message. */
interface OriginalMessage {
  originalMessageId?: string | undefined;
  /** `OrgnlMsgNmId`, which is free text. */
  originalVersion?: string | undefined;
  originalCreationTime?: string | undefined;
  status?: string | undefined;
  reasonCode?: string | undefined;
}

/** The group header, as written. */
export interface GroupHeader extends OriginalMessage {
  /** `MsgId`; where that is `NONREF`, the header's `BizMsgIdr`. */
  messageId: string | undefined;
  creationTime: string | undefined;
  expiry: string | undefined;
  numberOfTransactions: string | undefined;
  controlSum: string | undefined;
  totalAmount: string | undefined;
  totalCurrency: string | undefined;
  settlementDate: string | undefined;
  settlementMethod: string | undefined;
  /** `ClrSys`, as a code or a proprietary name. */
  clearingSystem: string | undefined;
  /** Agents are given as a BIC, or as a clearing system's code, `/` and the member's number there. */
  instructingAgent: string | undefined;
  instructedAgent: string | undefined;
  /** XML of the group's `PmtTpInf`, whose children apply to every payment that lacks them. */
  paymentType: string;
  /** XML of other elements outside the transactions that are delivered, such as a case. */
  details?: string;
  /** XML of what the transactions of the open list share. */
  listDetails?: string | undefined;
  caseId?: string | undefined;
}

/** One transaction, as written. */
export interface Transaction extends OriginalMessage {
  originalUetr?: string | undefined;
  originalTransactionId?: string | undefined;
  originalInstructionId?: string | undefined;
  originalDate?: string | undefined;
  caseId?: string | undefined;
  /** Debtor and creditor where they are banks, named like agents. */
  debtorBank?: string | undefined;
  creditorBank?: string | undefined;
  debtorNumber?: string | undefined;
  /** `IntrmyAgt1` to `IntrmyAgt3`, in the order in which the payment passes them. */
  intermediary1?: string | undefined;
  intermediary2?: string | undefined;
  intermediary3?: string | undefined;
  /** The new priority in a camt.007, or its code for a new place. */
  change?: string | undefined;
  /** `SttlmPrty`. */
  priority: string | undefined;
  instructionId: string | undefined;
  endToEndId: string | undefined;
  transactionId: string | undefined;
  uetr: string | undefined;
  clearingSystemReference: string | undefined;
  amount: string | undefined;
  currency: string | undefined;
  settlementDate: string | undefined;
  /** Times of day on the settlement date before which the payment must not settle, and after which it is rejected. */
  earliestTime: string | undefined;
  rejectionTime: string | undefined;
  /** When the debtor's agent accepted the order of an instant payment. */
  acceptanceTime: string | undefined;
  expiry: string | undefined;
  instructedCurrency: string | undefined;
  chargeBearer: string | undefined;
  /** These two are the group's, unless the payment names its own. */
  instructingAgent: string | undefined;
  instructedAgent: string | undefined;
  debtorName: string | undefined;
  debtorIban: string | undefined;
  debtorAgent: string | undefined;
  creditorAgent: string | undefined;
  creditorName: string | undefined;
  creditorIban: string | undefined;
  /** Number of an account without an IBAN, and the name that stands for an account. */
  creditorNumber: string | undefined;
  creditorProxy: string | undefined;
  /** XML of the elements between the references and the amount, such as `PmtTpInf`, without namespace prefixes. */
  paymentType: string;
  /** XML of the elements between the settlement date and the instructing agent: priorities, instructed amount, charges. */
  terms: string;
  /** XML of the elements after the instructed agent: intermediaries, parties, accounts, purpose, remittance. */
  parties: string;
  /** Children that were given, as bits of `PRESENT`. */
  present: number;
  /** Violations of the schema. */
  findings: Finding[];
}

/** One bit for each child of `CdtTrfTxInf` that the rules of the message refer to. */
export const PRESENT: Readonly<Record<string, number>> = Object.fromEntries(
  [
    "InstdAmt",
    "XchgRate",
    "ChrgsInf",
    "PrvsInstgAgt",
    "PrvsInstgAgtAcct",
    "PrvsInstgAgt1",
    "PrvsInstgAgt1Acct",
    "PrvsInstgAgt2",
    "PrvsInstgAgt2Acct",
    "PrvsInstgAgt3",
    "PrvsInstgAgt3Acct",
    "IntrmyAgt1",
    "IntrmyAgt1Acct",
    "IntrmyAgt2",
    "IntrmyAgt2Acct",
    "IntrmyAgt3",
    "IntrmyAgt3Acct",
    "CdtrAgt",
    "CdtrAcct",
    "InstrForCdtrAgt",
  ].map((name, at) => [name, 1 << at]),
);

/** A file with well-formed XML. */
export interface ReadDocument {
  readonly version: Version;
  readonly header: Header;
  readonly group: GroupHeader;
  readonly transactions: readonly Transaction[];
  /** SHA-256 of the payments' references, parties and amounts, hexadecimal: independent of envelope and version. */
  readonly content: string;
  /** Violations of the schema in the headers, for which the whole file is refused. */
  readonly findings: readonly Finding[];
}

export const namespaceOf = (version: Version): string => `urn:iso:std:iso:20022:tech:xsd:${version}`;

/** Returns a version's name, e.g. `pacs.008.001.08` for `pacs.008` and 8. */
export const versionOf = (kind: string, number: number): Version => `${kind}.001.${String(number).padStart(2, "0")}`;

export function emptyGroup(): GroupHeader {
  return {
    messageId: undefined,
    creationTime: undefined,
    expiry: undefined,
    numberOfTransactions: undefined,
    controlSum: undefined,
    totalAmount: undefined,
    totalCurrency: undefined,
    settlementDate: undefined,
    settlementMethod: undefined,
    clearingSystem: undefined,
    instructingAgent: undefined,
    instructedAgent: undefined,
    paymentType: "",
  };
}

export function emptyTransaction(): Transaction {
  return {
    instructionId: undefined,
    endToEndId: undefined,
    transactionId: undefined,
    uetr: undefined,
    clearingSystemReference: undefined,
    amount: undefined,
    currency: undefined,
    settlementDate: undefined,
    priority: undefined,
    earliestTime: undefined,
    rejectionTime: undefined,
    acceptanceTime: undefined,
    expiry: undefined,
    instructedCurrency: undefined,
    chargeBearer: undefined,
    instructingAgent: undefined,
    instructedAgent: undefined,
    debtorName: undefined,
    debtorIban: undefined,
    debtorAgent: undefined,
    creditorAgent: undefined,
    creditorName: undefined,
    creditorIban: undefined,
    creditorNumber: undefined,
    creditorProxy: undefined,
    paymentType: "",
    terms: "",
    parties: "",
    present: 0,
    findings: [],
  };
}
