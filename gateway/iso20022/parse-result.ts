/** What a parsed document asks for. */

import type { GroupHeader, ReadDocument, Version } from "./document.ts";
import { MESSAGE_TYPES, type MessageType } from "./message-table.ts";
import type { CreditTransfer } from "./message-type.ts";
import type { Decisions } from "./messages/pacs002.ts";
import type { StatusRequest } from "./messages/pacs028.ts";
import type { Finding } from "./reason-codes.ts";

/** A document that is answered with admi.002, which states no status of any payment. */
export interface Declined {
  readonly kind: "declined";
  /** Its MsgId. */
  readonly reference: string | undefined;
  /** The agent that it names as its sender, unverified. */
  readonly sender?: string | undefined;
  /** An ISO reason code, or a word such as `NOTSUPPORTED`. */
  readonly reason: string;
  readonly description: string;
}

/** The outcome of parsing. A refusal keeps what was read of the group header, for the answer. */
export type ParseResult =
  | { readonly kind: "parsed"; readonly transfer: CreditTransfer }
  | {
      readonly kind: "refused";
      readonly finding: Finding;
      readonly version: Version | undefined;
      readonly group: GroupHeader;
    }
  | Decisions
  | StatusRequest
  | Declined;

const COPY = "the header marks the file as a copy for information, so nothing was executed; mark a repeated order DUPL";

/** Interprets a document by its type. `fault` is what stopped the parser, if anything did. */
export function concludeReading(
  type: MessageType | undefined,
  document: ReadDocument,
  fault: Finding | undefined,
): ParseResult {
  const { version, header, group, transactions, content, findings } = document;
  const decline = (reason: string, description: string): Declined => ({
    kind: "declined",
    reference: group.messageId,
    sender: header.sender ?? group.instructingAgent,
    reason,
    description,
  });
  if (type === undefined) {
    const kinds = MESSAGE_TYPES.map(({ kind }) => kind).join(", ");
    return decline("NOTSUPPORTED", `${version} is not supported here, and nothing was executed: send one of ${kinds}`);
  }
  if (header.copy === "COPY" || header.copy === "CODU") return decline("COPY", COPY);
  if ("recordType" in type)
    return fault
      ? { kind: "refused", finding: fault, version, group }
      : { kind: "parsed", transfer: { type, version, header, group, transactions, content, findings } };
  const invalid = fault ?? findings[0] ?? transactions.find((one) => one.findings.length > 0)?.findings[0];
  const result = invalid ?? type.interpret(document);
  if ("kind" in result) return result;
  return decline(result.code, `${result.code} ${result.element || "Document"}: ${result.message}`);
}
