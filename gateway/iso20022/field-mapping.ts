/** How a message type says which elements are read to which fields, and the mappings that types share. */
import type { GroupHeader, Header, Transaction } from "./document.ts";

type TextKey<T> = { [K in keyof T]-?: T[K] extends string | undefined ? K : never }[keyof T];
/** The field of a transaction that keeps the XML of one of its children. */
export type Part = "paymentType" | "terms" | "parties";
type TransactionField = Exclude<TextKey<Transaction>, Part>;
type GroupField = Exclude<TextKey<GroupHeader>, "paymentType" | "details" | "listDetails">;

type Role =
  | "other"
  | "transaction"
  /** Kept as XML in the group's `paymentType` and `details`. */
  | "group-payment-type"
  | "group-details"
  /** Holds transactions, and before them what only these share, which is kept as XML in `listDetails`. */
  | "list"
  | "list-details"
  | "clearing-system"
  | "clearing-member"
  /** Valid, but neither executed nor delivered here: refused, so that it is not lost silently. */
  | "unsupported"
  /** Repeats in the schema, but only one is supported. */
  | "single"
  /** Empty in the signed form of a header. */
  | "signature";

/** The fields that an element is read to, and its role. */
export interface ElementUsage {
  readonly role: Role;
  readonly headerField: keyof Header | undefined;
  readonly groupField: GroupField | undefined;
  readonly transactionField: TransactionField | undefined;
  /** Fields that store the attribute `Ccy`. */
  readonly groupCurrency: GroupField | undefined;
  readonly transactionCurrency: TransactionField | undefined;
  readonly part: Part | undefined;
  /** The element's bit of `PRESENT`. */
  readonly present: number;
}

export type Mappings = Readonly<Record<string, FieldMapping>>;

export interface FieldMapping extends Partial<ElementUsage> {
  readonly children?: Mappings;
  /** For a transaction: returns the part that keeps the child at a position among all children's names. */
  readonly partOf?: (names: readonly string[], at: number) => Part | undefined;
}

export const within = (children: Mappings): FieldMapping => ({ children });
export const UNSUPPORTED: FieldMapping = { role: "unsupported" };
export const group = (groupField: GroupField, more: FieldMapping = {}): FieldMapping => ({ groupField, ...more });
export const text = (transactionField: TransactionField, more: FieldMapping = {}): FieldMapping => ({
  transactionField,
  ...more,
});
const clearingSystem: FieldMapping = { children: { Cd: { role: "clearing-system" } } };
export const agent = (field: FieldMapping): FieldMapping => {
  const member = { children: { ClrSysId: clearingSystem, MmbId: { ...field, role: "clearing-member" } } } as const;
  return { children: { FinInstnId: { children: { BICFI: field, BIC: field, ClrSysMmbId: member } } } };
};

/** Reads the code in a list of reasons. */
export const reason = (field: typeof group | typeof text) => within({ Rsn: within({ Cd: field("reasonCode") }) });

/** Reads an account's IBAN or other number. */
export const accountId = (iban: TransactionField, other: TransactionField): FieldMapping =>
  within({ IBAN: text(iban), Othr: within({ Id: text(other) }) });

export const originalMessage = (field: typeof group | typeof text): Mappings => ({
  OrgnlMsgId: field("originalMessageId"),
  OrgnlMsgNmId: field("originalVersion"),
  OrgnlCreDtTm: field("originalCreationTime"),
});

/** The children by which a transaction refers to an earlier payment. */
export const ORIGINAL_PAYMENT: Mappings = {
  OrgnlGrpInf: within(originalMessage(text)),
  OrgnlInstrId: text("originalInstructionId"),
  OrgnlEndToEndId: text("endToEndId"),
  OrgnlTxId: text("originalTransactionId"),
  OrgnlUETR: text("originalUetr"),
  OrgnlIntrBkSttlmDt: text("originalDate"),
};

export const AGENTS: Mappings = {
  DbtrAgt: agent(text("debtorAgent")),
  IntrmyAgt1: agent(text("intermediary1")),
  IntrmyAgt2: agent(text("intermediary2")),
  IntrmyAgt3: agent(text("intermediary3")),
  CdtrAgt: agent(text("creditorAgent")),
};
/** The original's agents in a message that travels back to its sender. */
export const REVERSED_AGENTS: Mappings = { DbtrAgt: agent(text("creditorAgent")), CdtrAgt: agent(text("debtorAgent")) };

export const PAYMENT_ID = within({
  InstrId: text("instructionId"),
  EndToEndId: text("endToEndId"),
  TxId: text("transactionId"),
  UETR: text("uetr"),
  ClrSysRef: text("clearingSystemReference"),
});

/** The `GrpHdr` of all pacs messages. */
export const GROUP_HEADER = within({
  MsgId: group("messageId"),
  CreDtTm: group("creationTime"),
  XpryDtTm: group("expiry"),
  NbOfTxs: group("numberOfTransactions"),
  CtrlSum: group("controlSum"),
  TtlIntrBkSttlmAmt: group("totalAmount", { groupCurrency: "totalCurrency" }),
  TtlRtrdIntrBkSttlmAmt: group("totalAmount", { groupCurrency: "totalCurrency" }),
  IntrBkSttlmDt: group("settlementDate"),
  SttlmInf: {
    children: {
      SttlmMtd: group("settlementMethod"),
      ClrSys: { children: { Cd: group("clearingSystem"), Prtry: group("clearingSystem") } },
    },
  },
  PmtTpInf: { role: "group-payment-type" },
  InstgAgt: agent(group("instructingAgent")),
  InstdAgt: agent(group("instructedAgent")),
});

/**
 * Maps a transaction that moves money between banks. All is kept as XML but what a delivery writes itself: the first
 * child, which identifies it, the element `amount`, the date, and the instructing and instructed agents.
 */
export const payment = (amount: string, children: Mappings): FieldMapping => ({
  role: "transaction",
  partOf(names, at) {
    if (at === 0 || [amount, "IntrBkSttlmDt", "InstgAgt", "InstdAgt"].includes(names[at]!)) return undefined;
    if (at < names.indexOf(amount)) return "paymentType";
    return at < names.indexOf("InstdAgt") ? "terms" : "parties";
  },
  children: {
    [amount]: text("amount", { transactionCurrency: "currency" }),
    IntrBkSttlmDt: text("settlementDate"),
    SttlmPrty: text("priority"),
    SttlmTmReq: within({ FrTm: text("earliestTime"), RjctTm: text("rejectionTime") }),
    XpryDtTm: text("expiry"),
    InstgAgt: agent(text("instructingAgent")),
    InstdAgt: agent(text("instructedAgent")),
    ...children,
  },
});
