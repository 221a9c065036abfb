/**
 * The elements of a message as a tree, with the rules of the official schema and the fields that this gateway reads. A
 * tree is built when its version is first seen; parts of which nothing is read are shared between versions.
 */
import type { GroupHeader, Header, Transaction } from "./pacs008-types.ts";
import { PRESENT } from "./pacs008-types.ts";
import type { ReasonCode } from "./reason-codes.ts";
import type { ValueType } from "./schema/simple-type-validation.ts";
import { type Particle, rootOf, typeAt } from "./schema/xsd-type-lookup.ts";

type TextKey<T> = { [K in keyof T]: T[K] extends string | undefined ? K : never }[keyof T];
/** The field of a transaction that keeps the XML of a child of `CdtTrfTxInf`. */
export type Part = "paymentType" | "terms" | "parties";
type TransactionField = Exclude<TextKey<Transaction>, Part>;
type GroupField = Exclude<TextKey<GroupHeader>, "paymentType">;

/** The fields that an element is read to, and its role. */
interface ElementUsage {
  readonly role: "other" | "group" | "transaction" | "group-payment-type" | "clearing-system" | "clearing-member";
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

/** The schema's rules for the inside of an element. */
interface Content {
  /** Type of the element's text; undefined for an element with children. */
  readonly value: ValueType | undefined;
  readonly currency: ValueType | undefined;
  readonly children: ReadonlyMap<string, Element>;
  readonly inOrder: readonly Element[];
  /** True when exactly one of the children must be given. */
  readonly isChoice: boolean;
  /** True when any element of any namespace is allowed; it is kept unchanged. */
  readonly isOpen: boolean;
  /** By position: the next required child from there on, or the number of children when there is none. */
  readonly required: readonly number[];
}

/** An element at its place in the message. */
export interface Element {
  readonly name: string;
  /** The tags as deliveries write them. */
  readonly start: string;
  readonly end: string;
  readonly order: number;
  readonly maxOccurs: number;
  readonly content: Content;
  readonly use: ElementUsage;
  /** Reason code for invalid text in the element. */
  readonly code: ReasonCode;
}

interface FieldMapping extends Partial<ElementUsage> {
  readonly children?: Readonly<Record<string, FieldMapping>>;
}

const UNUSED: ElementUsage = {
  role: "other",
  headerField: undefined,
  groupField: undefined,
  transactionField: undefined,
  groupCurrency: undefined,
  transactionCurrency: undefined,
  part: undefined,
  present: 0,
};

const group = (groupField: GroupField, more: FieldMapping = {}): FieldMapping => ({ groupField, ...more });
const text = (transactionField: TransactionField, more: FieldMapping = {}): FieldMapping => ({
  transactionField,
  ...more,
});
const clearingSystem: FieldMapping = { children: { Cd: { role: "clearing-system" } } };
const agent = (field: FieldMapping): FieldMapping => {
  const member = { children: { ClrSysId: clearingSystem, MmbId: { ...field, role: "clearing-member" } } } as const;
  return { children: { FinInstnId: { children: { BICFI: field, BIC: field, ClrSysMmbId: member } } } };
};
const party = (field: TransactionField): FieldMapping => ({ children: { Nm: text(field) } });
const account = (field: TransactionField): FieldMapping => ({ children: { Id: { children: { IBAN: text(field) } } } });

const CREDIT_TRANSFER: FieldMapping = {
  children: {
    GrpHdr: {
      role: "group",
      children: {
        MsgId: group("messageId"),
        CreDtTm: group("creationTime"),
        XpryDtTm: group("expiry"),
        NbOfTxs: group("numberOfTransactions"),
        CtrlSum: group("controlSum"),
        TtlIntrBkSttlmAmt: group("totalAmount", { groupCurrency: "totalCurrency" }),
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
      },
    },
    CdtTrfTxInf: {
      role: "transaction",
      children: {
        PmtId: {
          children: {
            InstrId: text("instructionId"),
            EndToEndId: text("endToEndId"),
            TxId: text("transactionId"),
            UETR: text("uetr"),
            ClrSysRef: text("clearingSystemReference"),
          },
        },
        IntrBkSttlmAmt: text("amount", { transactionCurrency: "currency" }),
        IntrBkSttlmDt: text("settlementDate"),
        SttlmTmReq: { children: { FrTm: text("earliestTime"), RjctTm: text("rejectionTime") } },
        AccptncDtTm: text("acceptanceTime"),
        XpryDtTm: text("expiry"),
        AddtlDtTm: { children: { AccptncDtTm: text("acceptanceTime"), XpryDtTm: text("expiry") } },
        InstdAmt: { transactionCurrency: "instructedCurrency" },
        ChrgBr: text("chargeBearer"),
        InstgAgt: agent(text("instructingAgent")),
        InstdAgt: agent(text("instructedAgent")),
        Dbtr: party("debtorName"),
        DbtrAcct: account("debtorIban"),
        DbtrAgt: agent(text("debtorAgent")),
        CdtrAgt: agent(text("creditorAgent")),
        Cdtr: party("creditorName"),
        CdtrAcct: {
          children: {
            Id: { children: { IBAN: text("creditorIban"), Othr: { children: { Id: text("creditorNumber") } } } },
            Prxy: { children: { Id: text("creditorProxy") } },
          },
        },
      },
    },
  },
};

const sender: FieldMapping = { headerField: "sender" };
const organisation: FieldMapping = { children: { Id: { children: { OrgId: { children: { AnyBIC: sender } } } } } };

const HEADER: FieldMapping = {
  children: {
    Fr: { children: { FIId: agent(sender), OrgId: organisation } },
    BizMsgIdr: { headerField: "messageId" },
    MsgDefIdr: { headerField: "messageDefinition" },
    CpyDplct: { headerField: "copy" },
  },
};

const trees = new Map<string, Element | undefined>();

/** Returns the root element of a namespace: `Document` of a message, `AppHdr` of a header; undefined if unknown. */
export function treeOf(namespace: string): Element | undefined {
  if (!trees.has(namespace)) {
    const root = rootOf(namespace);
    const isHeader = root?.name === "AppHdr";
    const element = root && elementOf(root, 0, isHeader ? HEADER : CREDIT_TRANSFER);
    trees.set(namespace, isHeader ? element : element && documentOf(element));
  }
  return trees.get(namespace);
}

function documentOf(root: Element): Element {
  const content = { ...EMPTY, children: new Map([[root.name, root]]), inOrder: [root], required: [0, 1] };
  return { ...UNKNOWN, name: "Document", content };
}

/** Reason codes of elements whose text means more than its type says. */
const CODES: Readonly<Record<string, ReasonCode>> = {
  BIC: "RC01",
  BICFI: "RC01",
  AnyBIC: "RC01",
  IBAN: "AC01",
  CtrlSum: "AM10",
};

function elementOf({ name, maxOccurs, type }: Particle, order: number, mapping: FieldMapping | undefined): Element {
  const { children, ...use } = mapping ?? {};
  const content = children === undefined ? sharedContent(type) : contentOf(type, children);
  return {
    name,
    start: `<${name}>`,
    end: `</${name}>`,
    order,
    maxOccurs,
    content,
    use: mapping === undefined ? UNUSED : { ...UNUSED, ...use },
    code: CODES[name] ?? codeOf(content),
  };
}

function codeOf({ value, currency }: Content): ReasonCode {
  if (currency !== undefined) return "AM12";
  return value?.kind === "date" ? "DT01" : "CH16";
}

const shared = new Map<number, Content>();

function sharedContent(type: number): Content {
  const content = shared.get(type) ?? contentOf(type, {});
  shared.set(type, content);
  return content;
}

const EMPTY = {
  value: undefined,
  currency: undefined,
  children: new Map(),
  inOrder: [],
  isChoice: false,
  isOpen: false,
  required: [0],
} as const satisfies Content;

function contentOf(line: number, mappings: Readonly<Record<string, FieldMapping>>): Content {
  const type = typeAt(line);
  if (type.kind === "value") return { ...EMPTY, value: type.value, currency: type.currency };
  const { kind, particles } = type;
  if (particles.some(({ name }) => name === "*")) return { ...EMPTY, isOpen: true };
  const parts = "IntrBkSttlmAmt" in mappings ? partsOf(particles) : [];
  const inOrder = particles.map((particle, order) => {
    const { name } = particle;
    const present = parts.length > 0 ? (PRESENT[name] ?? 0) : 0;
    const kept: FieldMapping = parts.length > 0 ? { part: parts[order], present } : {};
    const mapping = mappings[name];
    const isUnused = mapping === undefined && parts.length === 0;
    return elementOf(particle, order, isUnused ? undefined : { ...mapping, ...kept });
  });
  const isChoice = kind === "choice";
  return {
    ...EMPTY,
    children: new Map(inOrder.map((element) => [element.name, element])),
    inOrder,
    isChoice,
    required: isChoice ? [0, ...inOrder.map(() => inOrder.length)] : requiredFrom(particles),
  };
}

function requiredFrom(particles: readonly Particle[]): readonly number[] {
  const required = [particles.length];
  for (let at = particles.length - 1; at >= 0; at--) required.unshift(particles[at]!.minOccurs > 0 ? at : required[0]!);
  return required;
}

/** Chooses the parts of a payment that are kept as XML: all but references, amount, date and the instructing agents. */
function partsOf(particles: readonly Particle[]): readonly (Part | undefined)[] {
  const names = particles.map(({ name }) => name);
  const [date, agents] = [names.indexOf("IntrBkSttlmDt"), names.indexOf("InstdAgt")];
  return names.map((name, order) => {
    if (name === "PmtTpInf") return "paymentType";
    if (order <= date || name === "InstgAgt" || name === "InstdAgt") return undefined;
    return order < agents ? "terms" : "parties";
  });
}

/** An element that is not admitted at its place; nothing below it is checked. */
export const UNKNOWN: Element = {
  name: "",
  start: "",
  end: "",
  order: -1,
  maxOccurs: 1,
  content: EMPTY,
  use: UNUSED,
  code: "CH17",
};
