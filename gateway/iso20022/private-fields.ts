/**
 * The fields of a payment that never enter a block: one item of the private payload. Written as JSON in UTF-8 with
 * these keys in this order; parties, accounts and remittance are the original's XML, so that nothing is lost. Later
 * releases may add keys, which are ignored.
 */
import { hash } from "node:crypto";
import { z } from "zod";
import type { Transaction, Version } from "./pacs008-types.ts";
import { withoutPlaceholder } from "./payment-keys.ts";

const schema = z.object({
  /** Version of pacs.008 that the XML belongs to. */
  version: z.int().min(2).max(13),
  /** MsgId of the file that the payment came in. */
  messageId: z.string().max(140),
  instructionId: z.string().max(140).optional(),
  endToEndId: z.string().max(140),
  transactionId: z.string().max(140).optional(),
  clearingSystemReference: z.string().max(140).optional(),
  /** Named as in `Transaction`. Only the sender vouches for them. */
  instructingAgent: z.string().max(140).optional(),
  instructedAgent: z.string().max(140).optional(),
  paymentType: z.string(),
  terms: z.string(),
  parties: z.string(),
  /** Number of payments in the file. Only in the first item of a message that does not have them all. */
  filePayments: z.int().optional(),
});

export type PrivateFields = z.infer<typeof schema>;

/** Writes the private fields of one payment. */
export function writePrivateFields(
  version: Version,
  messageId: string,
  groupPaymentType: string,
  transaction: Transaction,
  filePayments?: number,
): string {
  return JSON.stringify({
    version,
    messageId,
    instructionId: transaction.instructionId,
    endToEndId: transaction.endToEndId,
    transactionId: transaction.transactionId,
    clearingSystemReference: transaction.clearingSystemReference,
    instructingAgent: transaction.instructingAgent,
    instructedAgent: transaction.instructedAgent,
    paymentType: transaction.paymentType === "" ? groupPaymentType : transaction.paymentType,
    terms: transaction.terms,
    parties: transaction.parties,
    filePayments,
  });
}

const utf8 = new TextDecoder("utf-8", { fatal: true });

/** Reads the private fields of one payment; undefined when another program wrote the content in another form. */
export function readPrivateFields(content: Uint8Array): PrivateFields | undefined {
  try {
    return schema.safeParse(JSON.parse(utf8.decode(content))).data;
  } catch {
    return undefined;
  }
}

const DEBTOR_AGENT = /<DbtrAgt><FinInstnId>(.*?)<\/FinInstnId>/s;
const ROUTABLE = /^<BIC(?:FI)?>([^<]*)|^<ClrSysMmbId>(?:<ClrSysId><Cd>([^<]*))?.*?<MmbId>([^<]*)/s;
const OTHER_IDENTIFIER = /(?:^<LEI>|^<Nm>|<Othr><Id>)([^<]*)/;

/** Begins the name of an agent that has neither a BIC nor a number in a clearing system. */
export const UNROUTABLE = "#";

/**
 * Returns the debtor's agent, named as in `Transaction`, from the XML of the parties. Each agent has TxIds of its own,
 * so one that gives only an LEI, a name or another identifier is named by a digest of that.
 */
export function debtorAgentIn({ parties }: Pick<PrivateFields, "parties">): string | undefined {
  const agent = DEBTOR_AGENT.exec(parties)?.[1] ?? "";
  const [, bic, system = "", member] = ROUTABLE.exec(agent) ?? [];
  if (bic !== undefined) return bic;
  if (member !== undefined) return `${system}/${member}`;
  const other = withoutPlaceholder(OTHER_IDENTIFIER.exec(agent)?.[1]);
  return other && UNROUTABLE + hash("sha256", other).slice(0, 32);
}
