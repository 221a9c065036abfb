/** A bank's new home knows nothing of its earlier files and payments, so the old one is asked before each signing. */
import { isUnavailable, unavailable } from "../chain/chains.ts";
import { pathOf } from "../iso20022/file-validation.ts";
import { askOtherHomes, OVERRIDING_REASONS, withRetries } from "../outcomes/idempotency.ts";
import { readSettlementUpTo } from "../outcomes/reconciliation.ts";
import { firstIdHashOf } from "../store/file-record.ts";
import { lookupScopeOf, oldHomeOf, type PreparedFile, type Sender, type SubmissionAttempt } from "./attempt.ts";
import { applyCheck, replayExecuted } from "./pre-signing-checks.ts";
import { declineUsedId, type FileResult, UNDECIDED } from "./submission-results.ts";

const OLD_HOME_SILENT = unavailable("the institution's former shard does not answer: send it again, unchanged");

/** Returns the sender at its old home if that has used up the message id; undefined if the id is free there. */
export const findAtOldHome = (sender: Sender, messageId: string) =>
  findIdHashAtOldHome(sender, firstIdHashOf(messageId));

/** Like `findAtOldHome`, for a message's id in hexadecimal. */
export async function findIdHashAtOldHome(sender: Sender, idHash: string): Promise<Sender | FileResult | undefined> {
  const { options, client, institution } = sender;
  const old = oldHomeOf(options, institution);
  if (old === undefined || isUnavailable(old)) return old;
  const there = { options: old.chain.submission, client, directory: old.chain.directory()!, institution };
  const found = await withRetries(() => readSettlementUpTo(lookupScopeOf(there), { idHash }, BigInt(old.height)));
  if (found === undefined) return OLD_HOME_SILENT;
  return found === "unsettled" ? undefined : there;
}

/** Returns the old home's answer to a file whose id it has used up; undefined if the file may be sent here. */
export async function answerFromOldHome(attempt: SubmissionAttempt): Promise<FileResult | undefined> {
  const there = await findAtOldHome(attempt, attempt.messageId);
  if (there === undefined || "kind" in there) return there;
  // The rest of a split file that the move has cut off needs a new id.
  return (await replayExecuted({ ...attempt, ...there })) ?? declineUsedId(attempt.options.now(), attempt.messageId);
}

/** Refuses the payments that have settled at the old home, by either of their ids. */
export async function refusePaidAtOldHome(
  attempt: SubmissionAttempt,
  prepared: PreparedFile,
): Promise<PreparedFile | FileResult> {
  const { options, transfer } = attempt;
  const since = options.now();
  const questions = prepared.checked.payments.map(({ uetr, reference }) => ({ uetr, reference, since }));
  const verdicts = await askOtherHomes(lookupScopeOf(attempt), questions);
  if (verdicts === undefined) return OLD_HOME_SILENT;
  if (verdicts.includes("pending")) return UNDECIDED;
  return applyCheck(attempt, prepared, (payment, at) =>
    verdicts[at] === "settled"
      ? { ...OVERRIDING_REASONS.settled, element: pathOf(transfer, payment.index, transfer.type.paths.identifier) }
      : payment,
  );
}
