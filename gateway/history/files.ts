/** Finds a file in one home of its bank, and reports on it. */

import type { Unavailable } from "../chain/chains.ts";
import { idHashOf } from "../chain/id-hash.ts";
import { recordCount } from "../chain/message-outcome.ts";
import { isAway, shardOf } from "../chain/participant-directory.ts";
import { MAX_DEADLINE_RUNS } from "../chain/signed-message-builder.ts";
import type { ExecutedMessage } from "../outcomes/message-content.ts";
import { buildReport, rowAt, rowsOf } from "../outcomes/status-report-builder.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { ReserveCapacity } from "../runtime/http-responses.ts";
import type { Answer, Reported, Unknown } from "./answers.ts";
import { absent, forgotten, isUnknown, TOO_LARGE, UNDECIDED } from "./answers.ts";
import type { CurrentRows } from "./later-outcomes.ts";
import { bringUpToDate, followCopies } from "./later-outcomes.ts";
import { timelineInMessage } from "./timeline.ts";
import type { NettedOutcomes, View } from "./views.ts";

/** The messages that blocks have executed under one MsgId. */
export interface ExecutedFile {
  readonly kind: "executed";
  readonly first: ExecutedMessage;
  /** By part, from 0. One that no block has executed is undefined. */
  readonly parts: readonly (ExecutedMessage | undefined)[];
}

export const FILE = "file of yours with this message id";
export const CONTENT_GONE = forgotten(
  "this message id is used up, and the outcomes of its payments are no longer known. That is no rejection: ask for each payment by its UETR",
);
export const MAY_BE_GONE = forgotten(
  `no ${FILE} is known, and whether older blocks have one is no longer known. That is no rejection. If you sent it in the last days, resend or withdraw it for a final answer`,
);

/** Returns the message with an id. `since` and `keptFor`: see `MessageReader.find`. */
export async function findMessage(
  view: View,
  idHash: Uint8Array,
  { since, keptFor }: { readonly since: number; readonly keptFor?: number },
  reserve: ReserveCapacity = () => true,
): Promise<ExecutedMessage | Exclude<Answer, Reported>> {
  const found = await view.messages.find(view, idHash, since, keptFor);
  if (found === "none") return absent(FILE, view.recent.height);
  if (found === "forgotten") return MAY_BE_GONE;
  if (typeof found === "object" && !reserve(recordCount(found.outcome))) return TOO_LARGE;
  const opened = typeof found === "object" ? await view.messages.open(view, found) : found;
  return typeof opened === "string" ? CONTENT_GONE : (opened ?? UNDECIDED);
}

/** Above what deadlines and size together make of a file. Any program with the bank's key may claim more. */
const MAX_PARTS = MAX_DEADLINE_RUNS + 1_000;

/** Each lookup takes memory while it waits, and a bank may have hundreds of queries open. */
const PARTS_AT_ONCE = 64;

/** Adds the other parts to a file's first message. */
export async function findOtherParts(
  view: View,
  first: ExecutedMessage,
  reserve?: ReserveCapacity,
): Promise<ExecutedFile | Exclude<Answer, Reported>> {
  const { messageId = "", fingerprint, fileParts = 1 } = first.content.file ?? {};
  const count = Math.min(fileParts, MAX_PARTS);
  if (count > 1 && reserve?.(count) === false) return TOO_LARGE;
  // A part of an older file with this MsgId may still have one of the ids.
  const isOwn = ({ content, height }: ExecutedMessage) =>
    content.file?.fingerprint === fingerprint && height >= first.height;
  const parts: (ExecutedMessage | undefined)[] = [first];
  while (parts.length < count) {
    const lookups = Array.from({ length: Math.min(PARTS_AT_ONCE, count - parts.length) }, (_, at) =>
      findMessage(view, idHashOf(messageId, parts.length + at + 1), { since: first.time }, reserve),
    );
    for (const found of await Promise.all(lookups)) {
      if (found.kind !== "settled" && found.kind !== "absent") return found;
      parts.push(found.kind === "settled" && isOwn(found) ? found : undefined);
    }
  }
  return { kind: "executed", first, parts };
}

/** Finds the file that the ledger has under a MsgId, at any age. */
export async function findFile(view: View, messageId: string, reserve?: ReserveCapacity) {
  const first = await findMessage(view, idHashOf(messageId), { since: 0 }, reserve);
  if (first.kind !== "settled") return first;
  // Only the netting writer knows the payments of a file that it has closed.
  return first.content.file?.closed ? CONTENT_GONE : findOtherParts(view, first, reserve);
}

/** Returns the status of a file in one home. */
export async function findFileStatus(view: View, messageId: string, reserve: ReserveCapacity): Promise<Answer> {
  const booked = await view.books?.findFile(messageId);
  if (booked?.file && booked.payments.length < booked.file.total) return UNDECIDED;
  if (booked?.file) return reserve(booked.payments.length) ? reportOnNetted(view, booked) : TOO_LARGE;
  const file = await findFile(view, messageId, reserve);
  if (file.kind === "executed") return reportOnFile(view, file.parts);
  if (!isUnknown(file) || !view.books) return file;
  // A netted file leaves nothing on the chain, and its writer keeps it only for days.
  const pruned = booked && (await view.books.prunedHeight());
  return pruned === undefined ? UNDECIDED : pruned > 0 && file.kind === "absent" ? MAY_BE_GONE : file;
}

export async function reportOnNetted(view: View, found: NettedOutcomes): Promise<Reported | Unknown | Unavailable> {
  const rows = await followCopies(view, await runCooperatively(found.rows()));
  if (typeof rows !== "object") return rows ? ENDS_GONE : UNDECIDED;
  return runCooperatively(found.report(rows));
}

const PARTS_MISSING = "the payments that are not listed have not been executed: resend the file, or withdraw it";
const PARTS_CUT_OFF =
  "your move to another shard has cut off the payments that are not listed: send them under a new id";
const ENDS_GONE = forgotten(
  "a payment of this file was pending, and how it ended is no longer known: ask for each by its UETR",
);

/** Reports on a file as it stands now. */
export async function reportOnFile(
  view: View,
  parts: ExecutedFile["parts"],
): Promise<Reported | Unknown | Unavailable> {
  const messages = parts.filter((part) => part !== undefined);
  const current = await bringUpToDate(view, await runCooperatively(rowsOf(messages, view.directory)));
  if (typeof current !== "object") return current ? ENDS_GONE : UNDECIDED;
  const missing = isAway(view.directory, view.institution) ? PARTS_CUT_OFF : PARTS_MISSING;
  const note = messages.length < parts.length ? missing : undefined;
  return { ...(await describe(view, messages, current, note)), messages };
}

/** Reports on one payment of a message, as it stands now. */
export async function reportOnPayment(
  view: View,
  message: ExecutedMessage,
  index: number,
): Promise<Reported | Unknown | Unavailable> {
  const current = await bringUpToDate(view, [rowAt(message, index, view.directory)]);
  if (typeof current !== "object") return current ? ENDS_GONE : UNDECIDED;
  const timeline = timelineInMessage(message, index, current.rows[0]!.outcome, current.ends.get(index));
  return { ...(await describe(view, [message], current)), about: { id: current.rows[0]!.payment.uetr, timeline } };
}

async function describe(
  view: View,
  messages: readonly ExecutedMessage[],
  { rows, ends }: CurrentRows,
  note?: string,
): Promise<Reported> {
  const report = await runCooperatively(buildReport(messages, rows, note));
  const later = new Set(ends.values().map(({ height }) => height));
  const heights = [...messages.map(({ height }) => height), ...later];
  return {
    kind: "reported",
    report,
    heights,
    shard: shardOf(view.directory),
    payments: rows.map(({ payment }) => payment),
  };
}
