/** The route into the ledger: a judged file becomes messages, and the first message under each of their ids decides. */

import type { Work } from "../../lib/async/slices.ts";
import { andThen, finished } from "../../lib/async/slices.ts";
import { toHex, viewOf } from "../../protocol/codec/binary-reader-writer.ts";
import { writeIfCovered } from "../../protocol/codec/record-types.ts";
import { unavailable } from "../chain/chains.ts";
import { isAway, shardOf } from "../chain/participant-directory.ts";
import type { UnsignedMessage } from "../chain/signed-message-builder.ts";
import { NOT_COVERED } from "../chain/validator-client.ts";
import type { ExecutedFile } from "../history/files.ts";
import { isReasonCode } from "../iso20022/reason-codes.ts";
import type { TransactionStatus } from "../iso20022/writers/pacs002-status.ts";
import type { ExecutedMessage } from "../outcomes/message-content.ts";
import { withContent } from "../outcomes/message-content.ts";
import { buildFirstReport } from "../outcomes/status-report-builder.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { Task } from "../runtime/tasks.ts";
import { wait } from "../runtime/tasks.ts";
import type { JudgedFile, SubmissionAttempt } from "./attempt.ts";
import { AGAIN, signingKeysOf, validatorsFor } from "./attempt.ts";
import { awaitFunds } from "./await-funds.ts";
import type { AwaitedId } from "./courier.ts";
import type { Posted } from "./dispatch.ts";
import { dispatchAlone, dispatchInBundle, isBundled } from "./dispatch.ts";
import { awaitLostNumber, withNumbers } from "./follow-ups/tracer.ts";
import type { CheckedFile } from "./refuse-payments.ts";
import type { FileResult } from "./submission-results.ts";
import { declineUsedId, NO_KEY } from "./submission-results.ts";
import { buildUnsignedMessages, expiryOf, NOT_ATOMIC } from "./unsigned-messages.ts";

/** Messages of one file that are submitted at once. */
const SUBMIT_CONCURRENCY = 4;

/** Has the ledger execute a file, except for the parts that it has executed `before`, and reports what it chose. */
export function* executeFile(
  attempt: SubmissionAttempt,
  judged: JudgedFile,
  before?: ExecutedFile,
): Task<FileResult | typeof AGAIN> {
  const { options, client, directory, institution, messageId } = attempt;
  if (client.zone !== undefined && validatorsFor(options.scopeOf(institution), client).length === 0)
    return unavailable(`no validator of residency zone ${client.zone} is known`);
  const [key] = signingKeysOf(attempt);
  if (key === undefined) return NO_KEY;

  const expiry = expiryOf(attempt, judged);
  const books = options.netting.booksOf(institution);
  const claimed = books && (yield* wait(books.claimIds(attempt, judged, expiry)));
  if (claimed && claimed.kind !== "claimed") return claimed;
  const { followsUp } = attempt.transfer.type;
  const file =
    followsUp && judged.kind === "checked" ? withNumbers(attempt.transfer.type, judged) : (claimed?.file ?? judged);
  const messages = yield* buildUnsignedMessages(attempt, file, key, { expiry, fencingToken: claimed?.fencingToken });
  if (attempt.file.atomic && messages.length > 1 && !before) return yield* executeFile(attempt, NOT_ATOMIC);
  // The first part fixes the cut. A copy that is cut differently could pay what a part has rejected.
  if (before && before.first.content.file?.fingerprint !== messages[0]!.fingerprint)
    return declineUsedId(options.now(), messageId);

  if (directory.isLinked && file.kind === "checked" && file.payments.length > 0 && !isAway(directory, institution)) {
    const open = before ? messages.filter((_, at) => !before.parts[at]) : messages;
    // The ledger passes an uncovered message over, so only a later round has to ask for the bank's money.
    const terms = attempt.round === 0 ? "if-covered" : yield* wait(awaitFunds(attempt, open));
    if (typeof terms !== "string") return terms;
    if (terms === "if-covered") for (const { records } of open) writeIfCovered(viewOf(records), 0);
  }

  const first = before
    ? ({ kind: "executed", message: before.first } as const)
    : yield* executeFirst(attempt, file, messages);
  if (first.kind !== "executed") return first;
  const parts =
    messages.length === 1
      ? [first.message]
      : yield* wait(executeRest(attempt, messages, before?.parts ?? [first.message]));
  if (!Array.isArray(parts)) return parts;

  attempt.span?.booked(parts);
  const sent = "sent" in first && parts.length === 1 ? first.sent : undefined;
  const report = yield* sent ? sent.reportOn(first.message, directory) : buildFirstReport(parts, directory);
  // Later blocks, or even the same one, may have ended a pending payment.
  const hasEnded = ({ pendingId }: TransactionStatus) =>
    pendingId !== undefined && options.recent.resolutionOf(pendingId);
  if (before || report.transactions.some(hasEnded)) return yield* wait(attempt.history.reportAgain(parts));
  const heights = parts.map(({ height }) => height);
  const result = { kind: "reported", report, heights, shard: shardOf(directory), messages: parts, sent } as const;
  if (!report.transactions.some(({ pending }) => pending?.waitsFor === "queue")) return result;
  // A receipt does not say why a payment is queued. If validators cannot say so now, it is still the answer.
  const explained = yield* wait(attempt.history.reportAgain(parts));
  return explained.kind === "reported" ? explained : result;
}

function* executeFirst(attempt: SubmissionAttempt, file: JudgedFile, [message]: readonly UnsignedMessage[]) {
  const payments = file.kind === "checked" ? file.payments : [];
  const isSingle = file.kind === "refused" || attempt.transfer.transactions.length === 1;
  const posted = yield* isSingle && isBundled(attempt, payments[0])
    ? dispatchInBundle(attempt, message!)
    : wait(dispatchAlone(attempt, message!));
  if (posted === NOT_COVERED) return AGAIN;
  if (posted.kind === "refused") {
    if (payments.length === 0) return unavailable(`the validators refuse this gateway's messages: ${posted.reason}`);
    // A validator's refusal is not final. The next round has a block record it as a rejection.
    attempt.turnedAway = {
      code: isReasonCode(posted.code) ? posted.code : "NARR",
      element: "",
      message: posted.reason,
    };
    return AGAIN;
  }
  if (posted.kind !== "posted") return posted;

  const { awaited, ended } = posted;
  attempt.name = awaited.name;
  attempt.onSubmitted?.();
  const isNumbered =
    file.kind === "checked" && attempt.transfer.type.followsUp && payments.some(({ number }) => number);
  const end = yield* wait(isNumbered ? unlessNumberIsLost(attempt, file, posted) : ended);
  const own = yield* ownOutcome(awaited);
  if (own) return { kind: "executed", message: own, sent: awaited.sent } as const;
  // The delegate may have reached its limit, or the bank its share.
  if (end === "executed" && posted.isBundled) attempt.signsItself = true;
  return AGAIN;
}

function unlessNumberIsLost(attempt: SubmissionAttempt, file: CheckedFile, { ended }: Posted) {
  let isOver = false;
  return Promise.race([ended, awaitLostNumber(attempt, file, () => isOver)]).finally(() => (isOver = true));
}

/** Returns the request's own message, if that is what has used up its id. */
function ownOutcome({ executed, name, sent }: AwaitedId): Work<ExecutedMessage | undefined> {
  if (executed === undefined || toHex(executed.outcome.message) !== name) return finished(undefined);
  return andThen(sent.readContent(), (content) => withContent(executed, content, name));
}

/** Submits the parts that are missing, and returns all of them. Each one that is executed counts as progress. */
async function executeRest(
  attempt: SubmissionAttempt,
  messages: readonly UnsignedMessage[],
  before: ExecutedFile["parts"],
): Promise<ExecutedMessage[] | FileResult | typeof AGAIN> {
  const parts = messages.map((_, at) => before[at]);
  const missing = parts.keys().filter((at) => parts[at] === undefined);
  const endings: Promise<void>[] = [];
  const noteProgress = () => {
    attempt.endsAt = performance.now() + attempt.options.submitTimeoutMs;
  };
  async function follow(at: number, { awaited, ended }: Posted): Promise<void> {
    await ended;
    if (awaited.executed) noteProgress();
    parts[at] = await runCooperatively(ownOutcome(awaited));
  }
  let failure: FileResult | typeof AGAIN | undefined;
  async function work(): Promise<void> {
    // Submitting the rest after a failure would only add to the overload.
    for (let next = missing.next(); !next.done && !failure; next = missing.next()) {
      const posted = await dispatchAlone(attempt, messages[next.value]!, next.value);
      if (posted.kind === "posted") endings.push(follow(next.value, posted));
      else if (posted === NOT_COVERED) failure ??= AGAIN;
      else
        failure =
          posted.kind === "refused"
            ? unavailable(`the validators refuse a part of the file: ${posted.reason}`)
            : posted;
    }
  }
  if (attempt.round === 0) noteProgress();
  await Promise.all(Array.from({ length: SUBMIT_CONCURRENCY }, work));
  if (!failure) attempt.onSubmitted?.();
  await Promise.all(endings);
  return failure ?? (parts.every((part) => part !== undefined) ? parts : AGAIN);
}
