/**
 * The pipeline's step for documents that follow up earlier payments. It finds each original, reads what has followed
 * that so far, judges the document against both, and gives it the next numbers. If another gateway takes one of them
 * first, the ledger executes nothing, and the step runs again (docs/decisions/gateway.md, Returns and recalls).
 */

import { crc32 } from "node:zlib";
import { codeIndexOf, referenceOfNumber } from "../../../protocol/codec/follow-up.ts";
import { isRejection } from "../../../protocol/ledger/state/receipt-codes.ts";
import { unavailable } from "../../chain/chains.ts";
import { readExecutedHeights } from "../../chain/payment-lookup.ts";
import { parseDate } from "../../iso20022/field-validation.ts";
import type { Payment } from "../../iso20022/file-validation.ts";
import type { FollowUpKind } from "../../iso20022/message-type.ts";
import { originalOf } from "../../iso20022/original-payment.ts";
import { uuidFromBytes } from "../../iso20022/uetr.ts";
import { runTask, type Task, wait } from "../../runtime/tasks.ts";
import { nameOfSequence } from "../../search/follow-ups.ts";
import { ownerOf } from "../../search/known-payment.ts";
import { findOriginals, idsOfQuote, type Original, type Quote } from "../../search/originals.ts";
import { awaitNewestBlock } from "../../search/scan.ts";
import type { FoundPayment } from "../../store/idempotency-store.ts";
import { isDone } from "../../store/message-state.ts";
import { awaitBlocks, type PreparedFile, type Route, type SubmissionAttempt, searchScopeOf } from "../attempt.ts";
import type { RecordedFile } from "../routes/ledger.ts";
import { type FileResult, NOT_EXECUTED_YET } from "../submission-results.ts";
import { judgeAnswers, judgeRecalls } from "./recalls.ts";
import { judgeReturns } from "./returns.ts";
import { NO_ORIGINAL_YET, type Originals } from "./traced-file.ts";

/** After this time a document that waits for its turn, or keeps losing its numbers, is to be sent again, ms. */
const PATIENCE_MS = 20_000;
/** Follow-ups of one payment take turns at a gateway. So many payments share the locks. */
const LOCKS = 4_096;

const NUMBER_TAKEN = unavailable("many returns or recalls of this payment came at once: send the document again");

const JUDGES = { return: judgeReturns, recall: judgeRecalls, answer: judgeAnswers };

/** Returns the file with each transaction tied to its original or refused, or else its result. */
export type Trace = (valid: PreparedFile) => Promise<PreparedFile | FileResult>;

/** Runs `accept`, the rest of the pipeline, until the document has not lost a number. */
export async function acceptFollowUps(
  attempt: SubmissionAttempt,
  kind: FollowUpKind,
  accept: (attempt: SubmissionAttempt, trace: Trace) => Task<FileResult>,
): Promise<FileResult> {
  const endsAt = performance.now() + PATIENCE_MS;
  const done = Promise.withResolvers<void>();
  let originals: Originals | undefined;
  async function trace(valid: PreparedFile): Promise<PreparedFile | FileResult> {
    const isFirst = originals === undefined;
    // A return's original has settled for good. That of a recall may have moved on.
    originals = (kind === "return" && originals) || (await findAll(attempt, kind, valid));
    if (originals === undefined) return NO_ORIGINAL_YET;
    if (isFirst && !attempt.file.isDryRun) await takeTurn(attempt, originals, done.promise);
    return performance.now() > endsAt ? NUMBER_TAKEN : JUDGES[kind](attempt, valid, originals);
  }
  try {
    for (;;) {
      const result = await runTask(accept(attempt, trace));
      if (result !== NUMBER_TAKEN || performance.now() > endsAt) return result;
    }
  } finally {
    done.resolve();
  }
}

async function findAll(attempt: SubmissionAttempt, kind: FollowUpKind, { checked }: PreparedFile) {
  const { institution, transfer } = attempt;
  const scope = searchScopeOf(attempt);
  const quotes = checked.payments.map(({ transaction, creditorAccount }): Quote => {
    const quoted = { ...originalOf(transfer.group, transaction), date: parseDate(transaction.originalDate ?? "") };
    if (kind === "recall") return { ...quoted, sender: institution };
    return { ...quoted, debtorAgent: transaction.creditorAgent, sender: ownerOf(attempt, creditorAccount)! };
  });
  const isOnItsWay = kind === "recall" ? await awaitAccepted(attempt, quotes) : [];
  // A recall or an answer is forwarded without its original, but a return would be refused for good.
  const documentId = `${attempt.file.isDryRun ? "tried" : "sent"} ${attempt.messageId}`;
  const continuation = kind === "return" ? { scanDeeply: attempt.options.scanDeeply, documentId } : undefined;
  const found = await findOriginals(scope, kind === "recall" ? "sent" : "received", quotes, continuation);
  const looksUnpaid = (one: Original) => typeof one === "string" || isRejection(one.code);
  if (found === undefined || found.some((one, at) => isOnItsWay[at] && looksUnpaid(one))) return undefined;
  return new Map(checked.payments.map(({ index }, at) => [index, { quote: quotes[at]!, found: found[at]! }]));
}

/** Waits for the blocks of the quoted payments that this gateway has accepted. Returns which still have none. */
async function awaitAccepted(attempt: SubmissionAttempt, quotes: readonly Quote[]): Promise<readonly boolean[]> {
  const accepted: (readonly FoundPayment[])[] = [];
  for (const quote of quotes) accepted.push(await findAccepted(attempt, quote));
  const listOpen = () => accepted.map((some) => some.some(({ file }) => !isDone(file.parts)));
  await awaitBlocks(attempt.options, () => !listOpen().includes(true));
  return listOpen();
}

async function findAccepted(attempt: SubmissionAttempt, quote: Quote): Promise<readonly FoundPayment[]> {
  const { uetr, transactionId, endToEndId, instructionId, messageId } = quote;
  const references =
    (transactionId ?? endToEndId ?? instructionId) ? { transactionId, endToEndId, instructionId } : { messageId };
  const queries = uetr === undefined ? [references] : idsOfQuote(searchScopeOf(attempt), quote);
  const stored = await Promise.all(queries.map((query) => attempt.options.store.search(attempt.institution, query)));
  // A recall is recorded with the references that it quotes.
  return stored.flat().filter(({ file, at }) => file.payments[at]!.kind !== attempt.transfer.type.kind);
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

/** Numbers come last, since a payment that screening refuses must leave no gap. */
function withNumbers(kind: FollowUpKind, prepared: PreparedFile): PreparedFile {
  const last = new Map<string, number>();
  const payments = prepared.checked.payments.map((payment): Payment => {
    const { tie, transaction } = payment;
    const codeIndex = codeIndexOf(kind === "answer" ? transaction.status : transaction.reasonCode);
    if (tie?.followUps === undefined) return { ...payment, codeIndex };
    const { sequence } = tie;
    const number = (last.get(nameOfSequence(sequence)) ?? tie.followUps) + 1;
    last.set(nameOfSequence(sequence), number);
    const reference = uuidFromBytes(referenceOfNumber(sequence, number));
    return { ...payment, codeIndex, number, occurrence: sequence.occurrence, reference };
  });
  return { ...prepared, checked: { ...prepared.checked, payments } };
}

/** Returns a route into the ledger that numbers its payments, and answers only after their block. */
export function numbering(route: Route, kind: FollowUpKind): Route {
  return {
    sign: (attempt, prepared) => route.sign(attempt, withNumbers(kind, prepared)),
    record: route.record,
    submit: route.submit,
    *report(attempt, recorded) {
      const failure = yield* wait(awaitNumbers(attempt, recorded as RecordedFile));
      return failure ?? (yield* route.report(attempt, recorded));
    },
  };
}

/** Resolves with undefined once the file is executed. One that has lost a number leaves no outcome to wait for. */
async function awaitNumbers(attempt: SubmissionAttempt, { signed, state }: RecordedFile) {
  const { recent, submitTimeoutMs } = attempt.options;
  const numbered = signed.prepared.checked.payments
    .filter(({ number }) => number)
    .map(({ reference }) => ({ reference }));
  const scope = searchScopeOf(attempt);
  const signal = AbortSignal.timeout(submitTimeoutMs);
  while (numbered.length > 0 && !isDone(state.parts)) {
    if (signal.aborted) return NOT_EXECUTED_YET;
    await recent.waitFor(recent.height + 1, signal);
    if (isDone(state.parts)) break;
    const taken = await readExecutedHeights(scope, numbered, (_, height) => Number(height !== 0));
    const hasLost = taken?.includes(1) && (await awaitNewestBlock(scope)) !== undefined && !isDone(state.parts);
    if (hasLost) return NUMBER_TAKEN;
  }
  return undefined;
}
