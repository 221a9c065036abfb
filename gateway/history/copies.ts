/** Compares a document with what has used up its MsgId before. */

import { midnightOf } from "../../protocol/ledger/state/business-days.ts";
import { isReceived } from "../../protocol/ledger/state/receipt-codes.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { Unavailable } from "../chain/chains.ts";
import { idHashOf } from "../chain/id-hash.ts";
import { hasClosed } from "../chain/settlement-date.ts";
import { fileFingerprint, isOfSameFile } from "../chain/signed-message-builder.ts";
import { deriveMessageId } from "../iso20022/envelope.ts";
import type { CreditTransfer } from "../iso20022/message-type.ts";
import { checkHorizon, MAX_DAYS_AHEAD } from "../iso20022/settlement-times.ts";
import type { ExecutedMessage } from "../outcomes/message-content.ts";
import type { Reported, Unknown } from "./answers.ts";
import { forgotten, UNDECIDED } from "./answers.ts";
import type { ExecutedFile } from "./files.ts";
import { CONTENT_GONE, findMessage, findOtherParts, MAY_BE_GONE, reportOnFile, reportOnNetted } from "./files.ts";
import type { NettedOutcomes, View } from "./views.ts";

/** What identifies a document among those with its MsgId. */
export interface DocumentIdentity {
  readonly messageId: string;
  readonly transfer: Pick<CreditTransfer, "content" | "type" | "version" | "group" | "transactions">;
  /** Its latest settlement date, yyyymmdd; undefined if none is readable. */
  readonly lastDate: number | undefined;
  readonly file: { readonly isWithdrawal?: boolean | undefined };
}

export type Earlier =
  /** No block so far has the id. */
  | { readonly kind: "free" }
  /** A copy has an outcome, or another file has the id, which rejects this one. */
  | Reported
  /** A copy of a split file has been executed in part. */
  | ExecutedFile
  /** The document cannot be executed under its id, and its payments get no verdict. */
  | { readonly kind: "taken" }
  | Unknown
  | Unavailable;

export const FREE = { kind: "free" } as const;
export const TAKEN = { kind: "taken" } as const;

export const DATES_CLOSED = forgotten(
  "the file's dates have closed, and whether it was executed is no longer known. This request has changed nothing, but an earlier copy may have paid: ask for each payment by its UETR",
);

/** A payment may be sent this long before its date, ms. */
const EARLIEST_MS = (MAX_DAYS_AHEAD + 2) * dayMs;

/** Looks in one home. A date may be forgotten although it is open, once the duplicate window has been raised. */
export async function findEarlierIn(view: View, document: DocumentIdentity): Promise<Earlier> {
  const { messageId, transfer, lastDate = 0 } = document;
  const since = lastDate > 0 ? midnightOf(lastDate) - EARLIEST_MS : Number.POSITIVE_INFINITY;
  const first = await findMessage(view, idHashOf(messageId), { since, keptFor: lastDate });
  if (first.kind === "absent") return FREE;
  if (first.kind === "too-large") return UNDECIDED;
  if (first.kind !== "settled" || first.content.file?.closed) {
    const booked = await view.books?.findFile(messageId);
    if (booked?.file) return compareNetted(view, document, booked);
    if (view.books && !booked) return UNDECIDED;
    return first === MAY_BE_GONE ? DATES_CLOSED : first.kind === "settled" ? CONTENT_GONE : first;
  }

  // The id may have been used more than once since this file's dates.
  const isOld = first.isForgotten || hasClosed(view.directory, document.lastDate, first.time);
  if (!isOfSameFile(first.content.file?.fingerprint ?? "", fileFingerprint(transfer))) {
    if (isOld) return DATES_CLOSED;
    // A withdrawal is about the file that has the id, which its rejection would seem to have stopped.
    if (document.file.isWithdrawal) return TAKEN;
    // An unreadable document may be a damaged copy of the other file. And once that file's dates have closed, the id is
    // free again for a later date.
    return transfer.transactions.length > 0 && lastDate <= first.content.lastDate
      ? rejectOtherFile(document, first)
      : TAKEN;
  }
  const file = await findOtherParts(view, first);
  if (file.kind !== "executed") return file.kind === "too-large" ? UNDECIDED : file;
  const parts = file.parts.filter((part) => part !== undefined);
  // The same payments may have been sent under the same id again, for other dates.
  const dates = parts.map(({ content }) => content.file?.fileDate ?? content.lastDate);
  const isWhole = parts.length === file.parts.length;
  if (isOld && isWhole && !dates.includes(lastDate)) return DATES_CLOSED;
  if (parts.some((part) => outlivesRejection(lastDate, part))) return TAKEN;
  return isWhole ? reportOnFile(view, parts) : file;
}

/** A copy with a later date would still be valid when the id is forgotten, so it must not inherit a rejection. */
function outlivesRejection(lastDate: number, { content, outcome }: ExecutedMessage): boolean {
  const isKept = content.keptAt !== undefined && !checkHorizon(lastDate, content.keptAt);
  return lastDate > content.lastDate && !isKept && !outcome.reasons.every(isReceived);
}

const OTHER_CONTENT = "this message id was used before with other content";

/** The block that executed the other file is what rejects this one. */
function rejectOtherFile({ messageId, transfer }: DocumentIdentity, { name, time, height }: ExecutedMessage): Reported {
  const report = {
    messageId: deriveMessageId("R", `${name}/${transfer.content}`),
    time,
    version: transfer.version,
    original: { messageId, creationTime: transfer.group.creationTime },
    status: "RJCT",
    reasons: [{ code: "DU01", message: `${transfer.type.paths.messageId}: ${OTHER_CONTENT}` }],
    transactions: [],
  } as const;
  return { kind: "reported", report, heights: [height] };
}

/** Answers a document, of either route, by the writer's file with its id. `free` if the writer has only a part of it. */
export async function compareNetted(view: View, document: DocumentIdentity, found: NettedOutcomes): Promise<Earlier> {
  const { file, payments } = found;
  if (file === undefined) return FREE;
  const isPaid = payments.filter(({ state }) => state === "settled").length === file.total;
  const outlives = (document.lastDate ?? 0) > (file.lastDate ?? 0) && !isPaid;
  // Only the writer's volume may know this id, so the rejection of another file would not be final.
  if (outlives || file.content !== document.transfer.content) return TAKEN;
  if (payments.length < file.total) return FREE;
  return reportOnNetted(view, found);
}
