/**
 * The path of every payment order: look its id up, validate, trace, screen, sign, submit, and report what a block made
 * of it. A refusal takes the same path, since only the ledger rejects. Nothing outlasts the request.
 *
 * The steps are tasks (`runtime/tasks.ts`), so documents that arrive together pass them together, and share each wait:
 * one signature, one submission and one block for a bundle. Only a document that needs a lookup waits by itself.
 */

import { finished } from "../../lib/async/slices.ts";
import { unavailable } from "../chain/chains.ts";
import { missingZoneError } from "../chain/participant-directory.ts";
import { FREE } from "../history/copies.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { Task } from "../runtime/tasks.ts";
import { wait } from "../runtime/tasks.ts";
import type { ClientInstitution, JudgedFile, ReceivedFile, SubmissionAttempt, SubmissionOptions } from "./attempt.ts";
import { AGAIN, resultOfEarlier, senderOf } from "./attempt.ts";
import { startDeadline } from "./dispatch.ts";
import { predictFile } from "./dry-run.ts";
import type { Trace } from "./follow-ups/tracer.ts";
import { withTracer } from "./follow-ups/tracer.ts";
import { holdEntries } from "./hold-entries.ts";
import { executeFile } from "./ledger-route.ts";
import {
  extractPaymentOrder,
  hasRefusals,
  isUnreadable,
  refuseDuplicates,
  reviewRefusals,
  validateFile,
} from "./pre-signing-checks.ts";
import type { CheckedFile } from "./refuse-payments.ts";
import { traceReorder } from "./reorder.ts";
import { screenFile } from "./screen-file.ts";
import type { FileResult } from "./submission-results.ts";
import { countFile, declineFile, NOT_EXECUTED_YET } from "./submission-results.ts";

/** Repeats the path until a block has the file's id, or there has been no progress for a while. */
function* submitFile(attempt: SubmissionAttempt, trace?: Trace): Task<FileResult> {
  for (; ; attempt.round += 1) {
    const result = yield* runRound(attempt, trace);
    if (result.kind !== "again") return result;
  }
}

/** `trace`: for a document about earlier payments. */
function* runRound(attempt: SubmissionAttempt, trace: Trace | undefined): Task<FileResult | typeof AGAIN> {
  const { history, file, round } = attempt;
  // A new file is submitted without a lookup, because the ledger ignores a used id. A retry or a likely copy is looked up
  // to save that work. A recall acts before its block, and a dry run or an async sender would never hear of a used id.
  const asksFirst =
    round > 0 || trace !== undefined || file.isDryRun || file.isAsync || history.mayHaveEarlier(attempt);
  const before = asksFirst ? yield* wait(history.findEarlier(attempt)) : FREE;
  if (before.kind !== "free" && before.kind !== "executed") return resultOfEarlier(before, attempt);
  if (round > 0 && performance.now() >= attempt.endsAt) return NOT_EXECUTED_YET;

  attempt.isBegun = before.kind === "executed";
  const judged = yield* judge(attempt, trace);
  const isJudged = judged.kind === "checked" || judged.kind === "refused";
  // A file that has been executed keeps its outcome, whatever this gateway would make of it now.
  // It may have been executed since the first lookup, and would then be declined as a copy of itself.
  const mayRepeat = asksFirst
    ? judged.kind === "declined"
    : judged.kind !== "reported" && (!isJudged || hasRefusals(judged));
  const earlier = mayRepeat ? yield* wait(history.findEarlier(attempt)) : before;
  if (earlier.kind !== "free" && earlier.kind !== "executed") return resultOfEarlier(earlier, attempt);
  if (!isJudged) {
    if (earlier.kind !== "executed" || attempt.isBegun) return judged;
    // "Nothing was executed" would be untrue of a file that turns out to be begun. The next round judges it as that.
    startDeadline(attempt);
    return AGAIN;
  }

  if (file.isDryRun) return yield* wait(predictFile(attempt, judged));
  return yield* executeFile(attempt, judged, earlier.kind === "executed" ? earlier : undefined);
}

/** Returns the file as it is to be signed, or its result if the ledger has nothing to do. */
function* judge(attempt: SubmissionAttempt, trace: Trace | undefined): Task<JudgedFile | FileResult> {
  const { client, directory, nettingRoute, file } = attempt;
  const fault = client.permit().signingRefusal ?? missingZoneError(directory, client.zone);
  if (fault !== undefined) return unavailable(fault);

  attempt.judgedAt = attempt.options.now();
  let judged = (nettingRoute && (yield* wait(nettingRoute.admit(attempt)))) ?? (yield* validateFile(attempt));
  if (hasPayments(judged) && trace) judged = yield* wait(trace(judged));
  if (hasPayments(judged)) judged = yield* refuseDuplicates(attempt, judged);
  if (hasPayments(judged) && client.screening && !file.isDryRun) judged = yield* wait(screenFile(attempt, judged));
  if (hasPayments(judged) && file.entry?.needsApproval)
    judged = yield* wait(runCooperatively(holdEntries(attempt, judged)));
  judged = yield* review(attempt, judged);
  if (hasPayments(judged) && nettingRoute)
    judged = yield* review(attempt, yield* wait(nettingRoute.send(attempt, judged)));
  return judged;
}

const hasPayments = (file: JudgedFile | FileResult): file is CheckedFile =>
  file.kind === "checked" && file.payments.length > 0;

const review = (attempt: SubmissionAttempt, file: JudgedFile | FileResult): Task<JudgedFile | FileResult> =>
  (file.kind === "checked" || file.kind === "refused") && hasRefusals(file)
    ? wait(reviewRefusals(attempt, file))
    : finished(file);

function answer(attempt: SubmissionAttempt): Task<FileResult> {
  const { followsUp, recordType } = attempt.transfer.type;
  if (recordType === "reorder") return submitFile(attempt, (valid) => traceReorder(attempt, valid));
  return followsUp && !attempt.file.isWithdrawal
    ? wait(withTracer(attempt, followsUp, submitFile))
    : submitFile(attempt);
}

/** Submits the files of this gateway's institutions. */
export interface Pipeline {
  receive(client: ClientInstitution, file: ReceivedFile): Task<FileResult>;
  /** Returns a time in which documents can be left unread without missing their bundle, if there is one. */
  readPause(): Promise<void> | undefined;
}

interface InFlightFile {
  readonly attempt: SubmissionAttempt;
  /** Present once a resend waits for the answer. */
  shared: undefined | PromiseWithResolvers<FileResult>;
}

/** A recall may have cancelled its payments before it has an outcome of its own, so "withdrawn" could be untrue. */
const NO_WITHDRAWAL = {
  reason: "NOTSUPPORTED",
  description: "a recall cannot be withdrawn: resend it for its outcome",
};

export function createPipeline(options: SubmissionOptions): Pipeline {
  /** By institution and MsgId. */
  const inFlight = new Map<string, InFlightFile>();
  let turns = 0;

  /** A resend that comes while its file waits shares that one's answer. Anything else under its id races it. */
  function* answerOnce(attempt: SubmissionAttempt, startedAt: number): Task<FileResult> {
    const key = `${attempt.institution}/${attempt.messageId}`;
    const first = inFlight.get(key);
    if (first && isResend(attempt, first.attempt)) {
      first.shared ??= Promise.withResolvers();
      attempt.slot?.releaseSlot();
      if (first.attempt.name !== "") attempt.onSubmitted?.();
      const result = yield* wait(first.shared.promise);
      return result.kind === "reported" ? { ...result, repeated: true } : result;
    }
    const own: InFlightFile = { attempt, shared: undefined };
    if (!first) inFlight.set(key, own);
    try {
      const result = yield* answer(attempt);
      countFile(options.metrics, result, startedAt);
      own.shared?.resolve(result);
      return result;
    } catch (error) {
      own.shared?.reject(error);
      throw error;
    } finally {
      if (!first) inFlight.delete(key);
    }
  }

  return {
    receive(client, file) {
      const startedAt = performance.now();
      const sender = senderOf(options, client, file);
      if ("kind" in sender) return finished(sender);
      const order = extractPaymentOrder(file, options.now(), sender.directory.openDate(options.now()));
      if (order.kind !== "order") {
        if (!file.isDryRun) countFile(options.metrics, order, startedAt);
        return finished(order);
      }
      const { transfer, lastDate } = order;
      const messageId = transfer.group.messageId ?? "";
      if (file.isWithdrawal && transfer.type.followsUp === "recall")
        return finished(declineFile(options.now(), messageId, NO_WITHDRAWAL));
      const span = file.isDryRun ? undefined : options.tracing?.files.start(client, file.traceContext, transfer);
      const { directory, institution, history } = sender;
      const nettingRoute = file.isWithdrawal || isUnreadable(transfer) ? undefined : options.netting.routeOf(transfer);
      // biome-ignore format: the sender, its document, and how far its tries have come.
      const attempt: SubmissionAttempt = {
        options, client, directory, institution, history,
        messageId, transfer, lastDate, file, nettingRoute, span, onSubmitted: file.onSubmitted, slot: file.slot,
        turn: turns++, round: 0, endsAt: 0, isBegun: false, judgedAt: 0, name: "",
        signsItself: false, screened: undefined, turnedAway: undefined, fundsWait: undefined,
      };
      if (file.isDryRun) return answer(attempt);
      const task = answerOnce(attempt, startedAt);
      return span?.around(task) ?? task;
    },
    readPause: options.bundles.readPause,
  };
}

const isResend = (one: SubmissionAttempt, first: SubmissionAttempt): boolean =>
  one.file.digest === first.file.digest &&
  one.file.atomic === first.file.atomic &&
  one.file.isWithdrawal === first.file.isWithdrawal;
