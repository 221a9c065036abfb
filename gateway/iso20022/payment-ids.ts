/** The two ids by which the ledger recognises a payment: its UETR and its scheme's second reference. */

import { idVersions } from "../../protocol/codec/stated-uetr.ts";
import type { SecondReference } from "../../protocol/ledger/state/institutions/second-reference.ts";
import type { ProfileName } from "../../protocol/schemes/releases.ts";
import type { Transaction } from "./document.ts";
import { agentName } from "./field-validation.ts";
import type { Rulebook } from "./rulebook.ts";
import { deriveUetr, isUetr, withVersion } from "./uetr.ts";

/** A sending institution. `bic` has eleven letters. */
export interface IdProfile {
  readonly bic: string;
  readonly secondReference: SecondReference;
  readonly profile?: ProfileName | undefined;
  /** Default: the built-in releases. */
  readonly rulebook?: Rulebook | undefined;
}

/** Both are UUIDs as text. */
export interface PaymentIds {
  readonly uetr?: string | undefined;
  readonly reference?: string | undefined;
}

/** A payment's references as its sender wrote them. */
export interface PaymentReferences {
  readonly uetr?: string | undefined;
  readonly instructionId?: string | undefined;
  readonly endToEndId?: string | undefined;
  readonly transactionId?: string | undefined;
  readonly debtorAgent?: string | undefined;
  /** XML, as in `Transaction`. */
  readonly parties?: string | undefined;
}

const PLACEHOLDER = /^\s*(?:NOTPROVIDED|NONREF)?\s*$/;

/** Returns a reference, unless it is blank or a word that schemes use for "there is none". */
export const withoutPlaceholder = (text: string | undefined): string | undefined =>
  text === undefined || PLACEHOLDER.test(text) ? undefined : text;

/** Returns a payment's ids; none if it has neither a UETR nor a second reference. */
export function idsOf({ bic, secondReference }: IdProfile, payment: PaymentReferences): PaymentIds {
  const { uetr, transactionId, endToEndId, debtorAgent } = payment;
  const second = secondReference === "TxId" ? transactionId : endToEndId;
  const text = secondReference === "none" ? undefined : withoutPlaceholder(second);
  if (text === undefined) return { uetr, reference: undefined };
  // After a change of the setting, one payment's EndToEndId must not be taken for another's TxId.
  const named = secondReference === "TxId" ? text : `${secondReference}\0${text}`;
  return { uetr: uetr ?? substituteUetr(bic, payment), reference: deriveUetr(bic, named, debtorAgent) };
}

const DEBTOR_AGENT = /<DbtrAgt><FinInstnId>(.*?)<\/FinInstnId>/s;
const DEBTOR_BANK = /<Dbtr><FinInstnId>(.*?)<\/FinInstnId>/s;
const NUMBER_OR_LEI = /<(?:MmbId|LEI)>[^<]*/;

/** Returns the content of the debtor agent's `FinInstnId`. In a pacs.009 without that agent, it is the debtor's. */
export function debtorAgentXml(parties: string): string {
  const [own = ""] = parties.split("<UndrlygCstmrCdtTrf>", 1);
  return (DEBTOR_AGENT.exec(own) ?? DEBTOR_BANK.exec(own))?.[1] ?? "";
}

/**
 * Returns the UETR of a payment that has none. It does not depend on `secondReference`, so an unchanged payment is a
 * duplicate also after that has changed. An agent counts here by its number or LEI if it has one, and in the second
 * reference by its BIC: a copy that has gained or lost either still has one of the ids.
 */
export function substituteUetr(
  bic: string,
  { transactionId, endToEndId, debtorAgent, parties = "" }: PaymentReferences,
): string {
  const agent = NUMBER_OR_LEI.exec(debtorAgentXml(parties))?.[0] ?? debtorAgent;
  return deriveUetr(bic, [transactionId, endToEndId].filter(withoutPlaceholder).join("\0"), agent);
}

/**
 * Derives an id of a message type other than pacs.008, e.g. `pacs.004`. It differs from all ids of other types: a
 * cover carries the UETR of its customer transfer.
 */
export const typedId = (kind: string, identifier: string): string => deriveUetr(kind, identifier, undefined);

const ID_VERSIONS = { "pacs.009": idVersions["institution-transfer"], "camt.050": idVersions["liquidity-transfer"] };

/** Returns the id of such a transaction with this UETR, which may be a substitute. */
export const idOfStatedUetr = (kind: keyof typeof ID_VERSIONS, uetr: string): string =>
  isUetr(uetr) ? withVersion(uetr, ID_VERSIONS[kind]) : typedId(kind, uetr);

/** Returns the additional fields that distinguish transactions of other message types, separated by NUL. */
export function subjectOf(transaction: Transaction): string {
  const { originalUetr, originalTransactionId, originalInstructionId, endToEndId, status, debtorNumber, creditorBank } =
    transaction;
  return `${originalUetr}\0${originalTransactionId}\0${originalInstructionId}\0${endToEndId}\0${status}\0${debtorNumber}\0${creditorBank}\0`;
}

/**
 * Returns the id of a notice or liquidity transfer: by its own identifier, else by `place`, its file's MsgId
 * and its position there.
 */
export function idByReference(kind: string, { bic }: IdProfile, transaction: Transaction, place: () => string): string {
  const identifier = withoutPlaceholder(transaction.transactionId) ?? `${place()}\0${subjectOf(transaction)}`;
  return typedId(kind, deriveUetr(bic, identifier, transaction.debtorAgent));
}

/** A transaction's references and ids, as a gateway reports them. */
export interface RecordedReferences extends Omit<PaymentReferences, "parties">, PaymentIds {
  /** The message type, e.g. `pacs.004`; absent for pacs.008. */
  readonly kind?: string | undefined;
  /** For those types: the UETR in the document, which is not the id. */
  readonly statedUetr?: string | undefined;
}

const REFERENCES = ["uetr", "transactionId", "endToEndId", "instructionId"] as const;

/** True if the payment has every reference that is asked for. */
export function hasReferences(payment: PaymentReferences, asked: PaymentReferences): boolean {
  if (REFERENCES.some((name) => asked[name] !== undefined && asked[name] !== payment[name])) return false;
  return asked.debtorAgent === undefined || agentName(asked.debtorAgent) === agentName(payment.debtorAgent ?? "");
}
