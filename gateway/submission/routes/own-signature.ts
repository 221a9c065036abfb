/** The route of files, and of single payments that no delegate may sign: the bank's own key signs each message. */

import { type SignedMessage, signMessage } from "../../chain/signed-message-builder.ts";
import { MAX_TRACED_PAYMENTS } from "../../iso20022/private-fields.ts";
import { runTask, wait } from "../../runtime/tasks.ts";
import { awaitBlocks, type Route, type SubmissionAttempt } from "../attempt.ts";
import { submitSigned } from "../message-tracking.ts";
import { buildFileRecord } from "../pre-signing-checks.ts";
import { type FileResult, NOT_EXECUTED_YET } from "../submission-results.ts";
import { type RecordedFile, reportOnFile, type SignedFile, signFile, submitPart } from "./ledger.ts";

/** Messages of one file that are submitted at once. */
const SUBMIT_CONCURRENCY = 4;
/** Size of a message with its private payload, in bytes, above which it counts as large: thousands of payments. */
const LARGE_MESSAGE_BYTES = 1024 * 1024;

type OwnFile = RecordedFile<SignedMessage>;

export const ownSignatureRoute: Route<SignedFile<SignedMessage>, OwnFile> = {
  sign: (attempt, prepared) => signFile(attempt, prepared, (message, key) => signMessage(message, key.signer)),

  *record(attempt, signed) {
    const { prepared, messages } = signed;
    const { store } = attempt.options;
    const state = prepared.record ?? (yield* wait(store.add(yield* buildFileRecord(attempt, prepared, messages))));
    return { kind: "recorded", signed, state };
  },

  *submit(attempt, file) {
    const failure = yield* submitMessage(attempt, file, 0);
    return failure || file.signed.messages.length === 1 ? failure : yield* wait(submitLaterParts(attempt, file));
  },

  report: reportOnFile,
};

function submitMessage(attempt: SubmissionAttempt, file: OwnFile, at: number) {
  const { messages, submitOptions } = file.signed;
  const one = messages[at]!;
  const traces = at < MAX_TRACED_PAYMENTS ? submitOptions.traces : undefined;
  const submit = () => submitSigned(attempt, one, { ...submitOptions, traces, first: submitOptions.first + at });
  const isLarge = one.message.length + one.privatePayload.length > LARGE_MESSAGE_BYTES;
  const { withLargeMessageLock } = attempt.options;
  return submitPart(attempt, file, at, () =>
    wait(isLarge ? withLargeMessageLock(attempt.institution, submit) : submit()),
  );
}

/** Waits for the first part, which fixes the cut. A copy that is cut differently could pay what a part has rejected. */
async function submitLaterParts(attempt: SubmissionAttempt, file: OwnFile): Promise<FileResult | undefined> {
  const { state, signed } = file;
  const isCutFixed = await awaitBlocks(attempt.options, () => state.parts[0]?.kind !== "pending");
  if (!isCutFixed) return NOT_EXECUTED_YET;
  let next = 1;
  let failure: FileResult | undefined;
  const worker = async (): Promise<void> => {
    // Submitting the rest after a failure would only add to the overload.
    for (let at = next++; at < signed.messages.length && !failure; at = next++)
      failure = (await runTask(submitMessage(attempt, file, at))) ?? failure;
  };
  await Promise.all(Array.from({ length: SUBMIT_CONCURRENCY }, worker));
  return failure;
}
