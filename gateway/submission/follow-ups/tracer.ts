/**
 * The pipeline's step for documents that follow up earlier payments. It finds each original, reads what has followed
 * that so far, judges the document against both, and gives it the next numbers. If another gateway takes one of them
 * first, the ledger executes nothing, and the step runs again (docs/decisions/gateway.md, Returns and recalls).
 */

import { crc32 } from "node:zlib";
import { answerStatuses, codeIndexOf, noticeRoleOf, referenceOfNumber } from "../../../protocol/codec/follow-up.ts";
import { unavailable } from "../../chain/chains.ts";
import { readExecutedHeights } from "../../chain/payment-lookup.ts";
import { parseDate } from "../../iso20022/field-validation.ts";
import type { Payment } from "../../iso20022/file-validation.ts";
import type { FollowUpKind, OrderType } from "../../iso20022/message-type.ts";
import { postingStatus } from "../../iso20022/messages/posting-status.ts";
import { originalOf } from "../../iso20022/original-payment.ts";
import { uuidFromBytes } from "../../iso20022/uetr.ts";
import { runTask, type Task } from "../../runtime/tasks.ts";
import { nameOfSequence } from "../../search/follow-ups.ts";
import { ownerOf } from "../../search/known-payment.ts";
import { findOriginals, type Quote } from "../../search/originals.ts";
import { awaitNewestBlock } from "../../search/scan.ts";
import type { SubmissionAttempt } from "../attempt.ts";
import type { CheckedFile } from "../refuse-payments.ts";
import type { FileResult } from "../submission-results.ts";
import { judgeAnswers } from "./answers.ts";
import { judgeRecalls } from "./recalls.ts";
import { judgeReturns } from "./returns.ts";
import { NO_ORIGINAL_YET, type Originals } from "./traced-file.ts";

/** After this time a document that waits for its turn, or keeps losing its numbers, is to be sent again, ms. */
const PATIENCE_MS = 20_000;
/** Follow-ups of one payment take turns at a gateway. So many payments share the locks. */
const LOCKS = 4_096;

const NUMBER_TAKEN = unavailable("many returns or recalls of this payment came at once: send the document again");

const JUDGES = { return: judgeReturns, recall: judgeRecalls, answer: judgeAnswers };

/** Returns the file with each transaction tied to its original or refused, or else its result. */
export type Trace = (valid: CheckedFile) => Promise<CheckedFile | FileResult>;

/** Runs `submit`, the rest of the pipeline, which traces the document anew in each round. */
export async function withTracer(
  attempt: SubmissionAttempt,
  kind: FollowUpKind,
  submit: (attempt: SubmissionAttempt, trace: Trace) => Task<FileResult>,
): Promise<FileResult> {
  let endsAt = 0;
  const done = Promise.withResolvers<void>();
  let originals: Originals | undefined;

  async function trace(valid: CheckedFile): Promise<CheckedFile | FileResult> {
    const isFirst = originals === undefined;
    // A return's original has settled for good. That of a recall may have moved on.
    originals = (kind === "return" && originals) || (await findAll(attempt, kind, valid));
    if (originals === undefined) return NO_ORIGINAL_YET;
    // Finding the originals of a large file may take longer than that by itself.
    if (isFirst) endsAt = performance.now() + PATIENCE_MS;
    if (isFirst && !attempt.file.isDryRun) await takeTurn(attempt, originals, done.promise);
    return performance.now() > endsAt ? NUMBER_TAKEN : JUDGES[kind](attempt, valid, originals);
  }

  return runTask(submit(attempt, trace)).finally(done.resolve);
}

async function findAll(attempt: SubmissionAttempt, kind: FollowUpKind, checked: CheckedFile) {
  const { institution, transfer } = attempt;
  const scope = attempt.history.view;
  const quotes = checked.payments.map(({ transaction, creditorAccount }): Quote => {
    const quoted = { ...originalOf(transfer.group, transaction), date: parseDate(transaction.originalDate ?? "") };
    if (kind === "recall") return { ...quoted, sender: institution };
    return { ...quoted, debtorAgent: transaction.creditorAgent, sender: ownerOf(attempt, creditorAccount)! };
  });
  // A recall is forwarded without its original, but a return would be refused for good, and an answer go unchecked.
  const documentId = `${attempt.file.isDryRun ? "tried" : "sent"} ${attempt.messageId}`;
  const continuation = kind !== "recall" ? { scanDeeply: attempt.options.scanDeeply, documentId } : undefined;
  const { original } = attempt.file;
  const side = kind === "recall" ? "sent" : "received";
  const found = original ? [original] : await findOriginals(scope, side, quotes, continuation);
  if (found === undefined) return undefined;
  return new Map(checked.payments.map(({ index }, at) => [index, { quote: quotes[at]!, found: found[at]! }]));
}

/** Resolves when no other document of this gateway follows up the first original, and keeps it so until `done`. */
function takeTurn({ options, institution }: SubmissionAttempt, originals: Originals, done: Promise<void>) {
  const first = originals.values().find(({ found }) => typeof found === "object")?.found;
  if (typeof first !== "object") return undefined;
  return new Promise<void>((resolve) => {
    void options.withFollowUpLock(institution * LOCKS + (crc32(first.record.uetr) % LOCKS), () => {
      resolve();
      return done;
    });
  });
}

/** A notice's code tells what it is (`noticeRoleOf`), so a document cannot choose one of another kind. */
function recordedCodeOf(type: OrderType, { status = "", reasonCode }: Payment["transaction"]): number {
  if (type === postingStatus) return codeIndexOf(status);
  // A camt.029 with any other status decides nothing.
  if (type.followsUp === "answer") return codeIndexOf(answerStatuses.includes(status) ? status : "PDCR");
  const codeIndex = codeIndexOf(reasonCode);
  return type.followsUp === "recall" && noticeRoleOf({ codeIndex }) !== "recall" ? 0 : codeIndex;
}

/** Numbers come last, since a payment that screening refuses must leave no gap. */
export function withNumbers(type: OrderType, file: CheckedFile): CheckedFile {
  const last = new Map<string, number>();
  const payments = file.payments.map((payment): Payment => {
    const { tie, transaction } = payment;
    const codeIndex = recordedCodeOf(type, transaction);
    if (tie?.followUps === undefined) return { ...payment, codeIndex };
    const { sequence } = tie;
    const number = (last.get(nameOfSequence(sequence)) ?? tie.followUps) + 1;
    last.set(nameOfSequence(sequence), number);
    const reference = uuidFromBytes(referenceOfNumber(sequence, number));
    return { ...payment, codeIndex, number, occurrence: sequence.occurrence, reference };
  });
  return { ...file, payments };
}

/** Resolves once another follow-up has taken one of the file's numbers, or `isOver`. The ledger would say nothing. */
export async function awaitLostNumber(
  { options, history }: SubmissionAttempt,
  file: CheckedFile,
  isOver: () => boolean,
) {
  const { recent, submitTimeoutMs } = options;
  const numbered = file.payments.filter(({ number }) => number).map(({ reference }) => ({ reference }));
  const signal = AbortSignal.timeout(submitTimeoutMs);
  for (let seen = recent.height; !signal.aborted;) {
    const taken = await readExecutedHeights(history.view, numbered, (_, height) => Number(height !== 0));
    if (isOver() || (taken?.includes(1) && (await awaitNewestBlock(history.view)) !== undefined)) return;
    await recent.waitFor(seen + 1, signal);
    if (isOver()) return;
    seen = recent.height;
  }
}
