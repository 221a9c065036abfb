/**
 * The fields of a payment that never enter a block: one item of the private payload. Written as JSON in UTF-8 with
 * these keys in this order; parties, accounts and remittance are the original's XML, so that nothing is lost. Later
 * releases may add keys, which are ignored.
 */
import { z } from "zod";
import type { Transaction, Version } from "./pacs008-types.ts";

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
});

export type PrivateFields = z.infer<typeof schema>;

/** Writes the private fields of one payment. */
export function writePrivateFields(
  version: Version,
  messageId: string,
  groupPaymentType: string,
  transaction: Transaction,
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

const DEBTOR_AGENT =
  /<DbtrAgt><FinInstnId>(?:<BIC(?:FI)?>([^<]*)|<ClrSysMmbId><ClrSysId><Cd>([^<]*)<\/Cd><\/ClrSysId><MmbId>([^<]*))/;

/** Returns the debtor's agent, named as in `Transaction`, from the XML of the parties. */
export function debtorAgentIn({ parties }: PrivateFields): string | undefined {
  const [, bic, system, member] = DEBTOR_AGENT.exec(parties) ?? [];
  return bic ?? (member === undefined ? undefined : `${system}/${member}`);
}
