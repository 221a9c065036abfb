/**
 * The fields of a payment that never enter a block: one item of the private payload. Written as JSON in UTF-8;
 * parties, accounts and remittance are the original's XML, so that nothing is lost. Later
 * releases may add fields, which are ignored.
 */

import { hash } from "node:crypto";
import { z } from "zod";
import type { GroupHeader, ReadDocument, Transaction } from "./document.ts";
import { originalOf } from "./original-payment.ts";
import { debtorAgentXml, type RecordedReferences, withoutPlaceholder } from "./payment-ids.ts";
import { mergePaymentType } from "./payment-type.ts";

const reason = z.object({ code: z.string().regex(/^[A-Z0-9]{4}$/), message: z.string() });
const text = z.string().optional();

/** What a payment under review may wait for: an approver, or the compliance desk. */
export const duties = ["approval", "release"] as const;
export type Duty = (typeof duties)[number];

/** What the sender's document says. Its receiver may get all of it, so screening sees all of it. */
const documentFields = z.object({
  /** The message that the XML belongs to, e.g. `pacs.008.001.08`. */
  version: z.string().max(35),
  /** MsgId of the file that the payment came in. */
  messageId: z.string().max(140),
  instructionId: z.string().max(140).optional(),
  endToEndId: z.string().max(140).optional(),
  transactionId: z.string().max(140).optional(),
  clearingSystemReference: z.string().max(140).optional(),
  /** Named as in `Transaction`. Only the sender vouches for them. */
  instructingAgent: z.string().max(140).optional(),
  instructedAgent: z.string().max(140).optional(),
  paymentType: z.string(),
  terms: z.string(),
  parties: z.string(),
  /** The UETR in a document other than pacs.008, whose record has a derived id instead. */
  statedUetr: z.string().max(36).optional(),
  /** XML of the elements outside the transaction that are delivered with it. */
  groupDetails: z.string().optional(),
  /** The file's `CreDtTm`, if its sender has a profile: some demand it in every report. */
  creationTime: z.string().optional(),
  /** Of a recall: what its document says about the original, which its report repeats. */
  recalled: z
    .object({
      messageId: text,
      version: text,
      transactionId: text,
      instructionId: text,
      creationTime: text,
      caseId: text,
      assigner: text,
    })
    .optional(),
});

/** Adds what the gateway says about it. */
const schema = documentFields.extend({
  /** The UETR of a refused payment whose record has none, so that validators do not keep it. */
  hiddenUetr: z.guid().optional(),
  /** Number of payments in the file. Only in the first item of a message that does not have them all. */
  filePayments: z.int().optional(),
  /** Number of the file's messages, in the same items. */
  fileParts: z.int().optional(),
  /** The file's last settlement date, yyyymmdd. Only in the first item of a message whose refused records have a later one. */
  fileDate: z.int().optional(),
  /** See `MessageSummary.fingerprint`. Only in a message's first item. */
  fingerprint: z.string().max(64).optional(),
  /** The span of a traced file, in its first `MAX_TRACED_PAYMENTS` items. A malformed one must not cost the other fields. */
  traceparent: z.unknown().optional(),
  /** Why the record is refused. */
  reason: reason.optional(),
  /** For a refused record that stands for a whole file: all faults for which that is refused. */
  findings: z.array(reason).optional(),
  /** Of a refused record, which has no `parties`. */
  debtorAgent: z.string().max(140).optional(),
  /** Of a refused record, which names neither amount nor receiver: what its document says, valid or not. */
  intended: z.object({ amount: text, currency: text, date: text, receivers: z.array(z.string()).max(3) }).optional(),
  /** The screening service's answer. Only in a refused record, whose item no receiver can fetch. */
  screening: z
    .object({ verdict: z.enum(["refuse", "hold", "outage"]), listVersion: text, caseReference: text })
    .optional(),
  /** The person who entered it, by their name in the bank's access. No gateway shows it to the receiver. */
  enteredBy: z.string().max(63).optional(),
  /** That person's `since` in the access by which they were admitted. */
  entererSince: z.int().optional(),
  /** Why it is under review. Absent: for the compliance desk alone. */
  heldFor: z.array(z.enum(duties)).max(duties.length).optional(),
  /** What could not be checked before signing. */
  note: z.string().max(105).optional(),
  /** The record only uses up the id of a file that is settled by netting. */
  closed: z.literal(true).optional(),
});

export const MAX_TRACED_PAYMENTS = 100;

export type PrivateFields = z.infer<typeof schema>;
export type DocumentFields = z.infer<typeof documentFields>;
export type FirstItemFields = Pick<PrivateFields, "filePayments" | "fileParts" | "fileDate" | "fingerprint">;
export type Intended = NonNullable<PrivateFields["intended"]>;
export type Recalled = NonNullable<PrivateFields["recalled"]>;

type TypedDocument = ReadDocument & { readonly type: { readonly kind: string } };

/** Returns what is kept of one transaction of a document. */
export function documentFieldsOf(
  { type, version, group }: TypedDocument,
  transaction: Transaction,
  withCreationTime = false,
): DocumentFields {
  return {
    version,
    messageId: group.messageId ?? "",
    instructionId: transaction.instructionId,
    endToEndId: transaction.endToEndId,
    transactionId: transaction.transactionId,
    clearingSystemReference: transaction.clearingSystemReference,
    instructingAgent: transaction.instructingAgent,
    instructedAgent: transaction.instructedAgent,
    paymentType: mergePaymentType(transaction.paymentType, group.paymentType),
    terms: transaction.terms,
    parties: transaction.parties,
    statedUetr: type.kind === "pacs.008" ? undefined : (transaction.uetr ?? transaction.originalUetr),
    groupDetails: group.details,
    creationTime: withCreationTime ? group.creationTime : undefined,
    recalled: type.kind === "camt.056" ? recalledIn(group, transaction) : undefined,
  };
}

/** Writes the private fields of one payment. */
export function writePrivateFields(
  document: TypedDocument,
  transaction: Transaction,
  withCreationTime: boolean,
  more?: FirstItemFields & Pick<PrivateFields, "note" | "enteredBy" | "entererSince" | "heldFor">,
  traceparent?: string,
): string {
  const fields: PrivateFields = documentFieldsOf(document, transaction, withCreationTime);
  if (traceparent !== undefined) fields.traceparent = traceparent;
  return JSON.stringify(Object.assign(fields, more));
}

export function recalledIn(group: GroupHeader, transaction: Transaction): Recalled {
  const { messageId, version, transactionId, instructionId } = originalOf(group, transaction);
  const { caseId = group.caseId, originalCreationTime: creationTime } = transaction;
  return { messageId, version, transactionId, instructionId, creationTime, caseId, assigner: group.instructingAgent };
}

/** Returns what a desk must see of a refused transaction. `receivers`: the agents after the sender, nearest first. */
export function intendedIn({ group, transactions }: ReadDocument, at: number): Intended {
  const { amount, currency, settlementDate: date = group.settlementDate, ...agents } = transactions[at]!;
  const named = [agents.instructedAgent, agents.intermediary1, agents.creditorAgent];
  const receivers = named.filter((name): name is string => name !== undefined && !name.startsWith(UNROUTABLE));
  return { amount, currency, date, receivers };
}

/**
 * Writes the private fields of a refused record: its references and the reason, without names or accounts. The document
 * may break the schemas, so texts are cut to what can be read back.
 */
export function writeRefusedFields(
  { instructionId, endToEndId, transactionId, statedUetr, debtorAgent }: RecordedReferences,
  fields: Omit<PrivateFields, "paymentType" | "terms" | "parties">,
): string {
  const references = { instructionId, endToEndId, transactionId, statedUetr: statedUetr?.slice(0, 36), debtorAgent };
  return JSON.stringify({ ...fields, ...references, paymentType: "", terms: "", parties: "" }, (name, value) =>
    typeof value === "string" ? value.slice(0, name === "message" ? 420 : 140) : value,
  );
}

/** Returns why a gateway has refused the record, or its whole file. */
export const refusalIn = (fields: PrivateFields | undefined) => fields?.reason ?? fields?.findings?.[0];

const required = z.compile(
  schema.pick({ version: true, messageId: true, paymentType: true, terms: true, parties: true }),
);
/** Only the whole schema drops the unknown fields of an object. */
const scalars = new Map<string, z.ZodType>(
  Object.entries(
    schema.omit({ reason: true, findings: true, screening: true, recalled: true, intended: true }).shape,
  ).map(([key, field]) => [key, z.compile<z.ZodType>(field)]),
);

/**
 * True if the schema would accept a value unchanged. Every delivery reads its fields, and the whole schema allocates
 * for each optional field, also when it is compiled (zod 4.6).
 */
function isUsual(value: unknown): value is PrivateFields {
  if (!z.validate(required, value)) return false;
  for (const key in value) {
    const field = scalars.get(key);
    if (field === undefined || !z.validate(field, Reflect.get(value, key))) return false;
  }
  return true;
}

const utf8 = new TextDecoder("utf-8", { fatal: true });

/** Reads the private fields of one payment; undefined when another program wrote the content in another form. */
export function readPrivateFields(content: Uint8Array): PrivateFields | undefined {
  try {
    const value: unknown = JSON.parse(utf8.decode(content));
    return isUsual(value) ? value : schema.safeParse(value).data;
  } catch {
    return undefined;
  }
}

const ROUTABLE = /^<BIC(?:FI)?>([^<]*)|^<ClrSysMmbId>(?:<ClrSysId><Cd>([^<]*))?.*?<MmbId>([^<]*)/s;
const OTHER_IDENTIFIER = /(?:^<LEI>|^<Nm>|<Othr><Id>)([^<]*)/;

/** Begins the name of an agent that has neither a BIC nor a number in a clearing system. */
export const UNROUTABLE = "#";

/**
 * Returns the debtor's agent, named as in `Transaction`, from the XML of the parties. Each agent has TxIds of its own,
 * so one that gives only an LEI, a name or another identifier is named by a digest of that.
 */
export function debtorAgentIn({ parties }: Pick<PrivateFields, "parties">): string | undefined {
  const agent = debtorAgentXml(parties);
  const [, bic, system = "", member] = ROUTABLE.exec(agent) ?? [];
  if (bic !== undefined) return bic;
  if (member !== undefined) return `${system}/${member}`;
  const other = withoutPlaceholder(OTHER_IDENTIFIER.exec(agent)?.[1]);
  return other && UNROUTABLE + hash("sha256", other).slice(0, 32);
}
