/**
 * The path of every payment order: admit, validate, trace, screen, sign, record, submit, report. A rejection at any step goes
 * to the ledger before it goes to the bank.
 *
 * The steps are tasks (`runtime/tasks.ts`), so documents that arrive together pass them together, and share each wait:
 * one record, one signature and one submission for a bundle. Only a document that needs a lookup waits by itself.
 */

import { finished } from "../../lib/async/slices.ts";
import { type Task, wait } from "../runtime/tasks.ts";
import { type FilePart, qualifiedName } from "../store/file-record.ts";
import type { FileSpan } from "../tracing/files.ts";
import {
  type ClientInstitution,
  hasMoved,
  type PreparedFile,
  type ReceivedFile,
  type Route,
  type Sender,
  type SubmissionAttempt,
  type SubmissionOptions,
  senderOf,
} from "./attempt.ts";
import { predictFile } from "./dry-run.ts";
import { acceptFollowUps, numbering, type Trace } from "./follow-ups/tracer.ts";
import { isBundled, restoreTracking } from "./message-tracking.ts";
import { answerFromOldHome, findAtOldHome, refusePaidAtOldHome } from "./moves.ts";
import { admitFile, extractPaymentOrder, isSameFile, validateFile } from "./pre-signing-checks.ts";
import { createExpiryQueue } from "./refusals.ts";
import { refuseFile, refuseUnreadable } from "./refuse-file.ts";
import { bundleRoute } from "./routes/bundle.ts";
import { ownSignatureRoute } from "./routes/own-signature.ts";
import { screenFile } from "./screen-file.ts";
import { countFile, declineUsedId, type FileResult, ID_IN_USE } from "./submission-results.ts";

/** `trace`: for a document about earlier payments. */
function* acceptFile(attempt: SubmissionAttempt, trace?: Trace): Task<FileResult> {
  const { client, file, nettingRoute } = attempt;

  const admitted = (nettingRoute?.admit && (yield* nettingRoute.admit(attempt))) ?? (yield* admitFile(attempt));
  if (admitted.kind !== "admitted") return admitted;

  const checked = yield* validateFile(attempt, admitted.record);
  const traced = trace && checked.kind === "prepared" ? yield* wait(trace(checked)) : checked;
  const valid =
    traced.kind === "prepared" && hasMoved(attempt.directory, attempt.institution)
      ? yield* wait(refusePaidAtOldHome(attempt, traced))
      : traced;
  if (valid.kind !== "prepared") return valid;
  if (file.isDryRun)
    return yield* nettingRoute ? send(attempt, valid, nettingRoute) : wait(predictFile(attempt, valid));

  // The verdicts of an earlier attempt stand, even if the service has been removed since.
  const screened = client.screening || valid.record ? yield* wait(screenFile(attempt, valid)) : valid;
  if (screened.kind !== "prepared") return screened;

  return yield* send(attempt, screened, nettingRoute ?? ledgerRouteOf(attempt, screened));
}

function ledgerRouteOf(attempt: SubmissionAttempt, { checked }: PreparedFile): Route {
  const isSingle = attempt.transfer.transactions.length === 1;
  const route = isSingle && isBundled(attempt, checked.payments[0]) ? bundleRoute : ownSignatureRoute;
  const { followsUp } = attempt.transfer.type;
  return followsUp ? numbering(route, followsUp) : route;
}

function accept(attempt: SubmissionAttempt): Task<FileResult> {
  const { followsUp } = attempt.transfer.type;
  return followsUp ? wait(acceptFollowUps(attempt, followsUp, acceptFile)) : acceptFile(attempt);
}

/** The rejection of a file that is no dry run has to be the ledger's. */
function* answer(attempt: SubmissionAttempt): Task<FileResult> {
  const earlier = hasMoved(attempt.directory, attempt.institution) && (yield* wait(answerFromOldHome(attempt)));
  if (earlier) return earlier;
  const accepted = yield* accept(attempt);
  return accepted.kind === "rejected" && !attempt.file.isDryRun ? yield* makeFinal(attempt, accepted) : accepted;
}

function* send(attempt: SubmissionAttempt, prepared: PreparedFile, route: Route): Task<FileResult> {
  const signed = yield* route.sign(attempt, prepared);
  if (signed.kind !== "signed") return signed;

  const recorded = yield* route.record(attempt, signed);
  if (recorded.kind !== "recorded") return recorded;

  const failure = yield* route.submit(attempt, recorded);
  if (failure) return failure;

  return yield* route.report(attempt, recorded);
}

/** Returns the answer to a rejected file: the rejection only once the ledger has made it final. */
function* makeFinal(
  attempt: SubmissionAttempt,
  rejection: FileResult & { readonly kind: "rejected" },
): Task<FileResult> {
  const { options, messageId } = attempt;
  const refused = yield* wait(refuseFile(attempt, rejection));
  if (refused.kind !== "prepared") return refused;
  // A copy of the file was executed first. Sending this one, with every payment refused, adopts that outcome.
  const adopted = yield* send(attempt, refused, ledgerRouteOf(attempt, refused));
  return adopted.kind === "rejected" && !adopted.isFinal ? declineUsedId(options.now(), messageId) : adopted;
}

/** Submits the files of this gateway's institutions. */
export interface Pipeline {
  receive(client: ClientInstitution, file: ReceivedFile): Task<FileResult>;
  /** Returns a time in which documents can be left unread without missing their bundle, if there is one. */
  readPause(): Promise<void> | undefined;
  /** Asks the ledger, in the background, to reject a message that has expired. */
  refuseExpired(part: FilePart): void;
  /** True while a file with this institution and message id is being processed. */
  isInFlight(institution: number, messageId: string): boolean;
  /** Resumes tracking of messages that had no outcome when the gateway stopped. */
  resume(): Promise<void>;
  /** Returns true while a payment that a validator accepted has no outcome. */
  hasOpen(): boolean;
}

interface InFlightFile {
  readonly attempt: SubmissionAttempt;
  /** Present once a retry waits for the answer. */
  shared: undefined | PromiseWithResolvers<FileResult>;
}

/** `clients`: by BIC. */
export function createPipeline(options: SubmissionOptions, clients: ReadonlyMap<string, ClientInstitution>): Pipeline {
  /** By institution and MsgId. */
  const inFlight = new Map<string, InFlightFile>();
  let turns = 0;

  /** A concurrent retry shares the first attempt's answer. */
  function* answerOnce(attempt: SubmissionAttempt, startedAt: number): Task<FileResult> {
    const key = qualifiedName(attempt.institution, attempt.messageId);
    const first = inFlight.get(key);
    if (first) return yield* followFirst(first, attempt);
    const own: InFlightFile = { attempt, shared: undefined };
    inFlight.set(key, own);
    try {
      const result = yield* answer(attempt);
      countFile(options.metrics, result, startedAt);
      own.shared?.resolve(result);
      return result;
    } catch (error) {
      own.shared?.reject(error);
      throw error;
    } finally {
      inFlight.delete(key);
    }
  }

  return {
    receive(client, file) {
      const startedAt = performance.now();
      const sender = senderOf(options, client);
      if ("kind" in sender) return finished(sender);
      const order = extractPaymentOrder(file.parsed, options.now(), sender.directory.openDate(options.now()));
      if (order.kind !== "order" && file.isDryRun) return finished(order);
      const tracing = file.isDryRun ? undefined : options.tracing;
      const span = tracing?.files.start(client, file.traceContext, order.kind === "order" ? order.transfer : undefined);
      if (order.kind !== "order") return within(span, wait(answerUnreadable(sender, file, order, startedAt)));
      const { transfer, lastDate } = order;
      const attempt: SubmissionAttempt = {
        kind: "attempt",
        options,
        client,
        directory: sender.directory,
        institution: sender.institution,
        messageId: transfer.group.messageId ?? "",
        transfer,
        file,
        lastDate,
        turn: file.isDryRun ? 0 : turns++,
        nettingRoute: options.netting.routeOf(transfer),
        span,
      };
      return file.isDryRun ? answer(attempt) : within(span, answerOnce(attempt, startedAt));
    },
    readPause: options.bundles.readPause,
    refuseExpired: createExpiryQueue(options, clients),
    isInFlight: (institution, messageId) => inFlight.has(qualifiedName(institution, messageId)),
    resume: () => options.resubmitter.resume((sent) => restoreTracking(options, clients, sent)),
    hasOpen: options.resubmitter.hasOpen,
  };
}

const within = (span: FileSpan | undefined, task: Task<FileResult>) => span?.around(task) ?? task;

async function answerUnreadable(sender: Sender, { digest }: ReceivedFile, proposed: FileResult, startedAt: number) {
  let result = proposed;
  if (proposed.kind === "rejected") {
    const judge =
      (hasMoved(sender.directory, sender.institution) &&
        (await findAtOldHome(sender, proposed.report.original.messageId ?? ""))) ||
      sender;
    result = "kind" in judge ? judge : await refuseUnreadable(judge, digest, proposed);
  }
  countFile(sender.options.metrics, result, startedAt);
  return result;
}

function* followFirst(first: InFlightFile, retry: SubmissionAttempt): Task<FileResult> {
  // A copy with a later date would still be valid when the id is forgotten, so it must not share a rejection.
  const { lastDate = 0, file, transfer } = first.attempt;
  const isLater = (retry.lastDate ?? 0) > lastDate;
  if (isLater || !isSameFile({ digest: file.digest, content: transfer.content }, retry)) return ID_IN_USE;
  first.shared ??= Promise.withResolvers();
  return yield* wait(first.shared.promise);
}
