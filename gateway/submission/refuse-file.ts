/** Turns this gateway's rejection of a whole document into the ledger's, or into the outcome of an earlier copy. */
import { idsAt, referencesAt } from "../iso20022/message-type.ts";
import { isReasonCode } from "../iso20022/reason-codes.ts";
import type { StatusReason, StatusReport } from "../iso20022/writers/pacs002-status.ts";
import { EMPTY_RECORD } from "../outcomes/rebuild-file-from-chain.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { FilePayment, FileRecord } from "../store/file-record.ts";
import { claimToken, type PreparedFile, type Sender, type SubmissionAttempt } from "./attempt.ts";
import { expiryOf, findRecord, hasTooManyDeadlines, refuseAll, reviewedResult } from "./pre-signing-checks.ts";
import { proposeRefusal } from "./refusals.ts";
import { answerOtherFile, declineUsedId, type FileResult } from "./submission-results.ts";

type Rejection = FileResult & { readonly kind: "rejected" };

/** The ledger gets one reason for the whole file. That of a single payment may be untrue of the others. */
function summarize({ reasons: [ofFile], transactions }: StatusReport): StatusReason {
  const first = (transactions.find(({ reason }) => reason?.code !== "ED05") ?? transactions[0])?.reason;
  const isShared = transactions.every(({ reason }) => reason?.code === first?.code);
  return (
    ofFile ??
    (first && isShared
      ? first
      : { code: "NARR", message: `every payment was refused, one of them with ${first?.code}` })
  );
}

/** Rejects a document whose payments could not be read. `digest`: of its bytes. */
export async function refuseUnreadable(sender: Sender, digest: string, rejection: Rejection): Promise<FileResult> {
  const { report } = rejection;
  const messageId = report.original.messageId ?? "";
  const file = { ...EMPTY_RECORD, messageId, digest, version: report.version ?? EMPTY_RECORD.version };
  const first = await proposeRefusal(sender, file, summarize(report));
  if (first.kind === "busy" || first.kind === "unavailable") return first;
  // It may be a damaged copy of the file that has the id.
  return first.kind === "final" || first.kind === "refused" ? rejection : declineUsedId(report.time, messageId);
}

/** Returns the answer to a file that this gateway would reject or, if a copy was executed, the file to send after it. */
export async function refuseFile(attempt: SubmissionAttempt, rejection: Rejection): Promise<FileResult | PreparedFile> {
  const { options } = attempt;
  const file = await runCooperatively(refusedFileOf(attempt, rejection.report));
  const reason = summarize(rejection.report);
  const first = rejection.isFinal
    ? ({ kind: "final", height: undefined } as const)
    : await proposeRefusal(attempt, file, reason);
  switch (first.kind) {
    case "final":
      // Its sender asks for the status if the response is lost.
      if (!rejection.repeated) await options.store.add({ ...file, refusedIn: first.height });
      return rejection;
    case "refused":
      if (first.code === reason.code) return { ...rejection, repeated: true };
      return reviewedResult(attempt, file, [first], "accepted", true);
    case "other":
      return first.isSameFile ? followCopy(attempt, reason) : answerOtherFile(attempt, first.lastDate);
    case "settled":
    case "forgotten":
      return followCopy(attempt, reason);
    default:
      return first;
  }
}

/** Sending it adopts the outcome of each message that a copy has had executed, and refuses the payments of the others. */
async function followCopy(
  attempt: SubmissionAttempt,
  { code, message }: StatusReason,
): Promise<FileResult | PreparedFile> {
  const { options, messageId, transfer } = attempt;
  if (transfer.transactions.length === 0 || (await runCooperatively(hasTooManyDeadlines(attempt))))
    return declineUsedId(options.now(), messageId);
  const checked = refuseAll(transfer, { code: isReasonCode(code) ? code : "NARR", element: "", message });
  const expiry = expiryOf(attempt, {});
  const fencingToken = await claimToken(attempt, { messageId, version: transfer.version, payments: [], expiry });
  if (fencingToken === undefined) return declineUsedId(options.now(), messageId);
  return { kind: "prepared", checked, expiry, fencingToken, record: await findRecord(attempt) };
}

function* refusedFileOf(
  { client, institution, messageId, transfer, lastDate, screened }: SubmissionAttempt,
  { transactions, reasons, time, original }: StatusReport,
): Generator<void, FileRecord> {
  const payments: FilePayment[] = [];
  for (const at of transfer.transactions.keys()) {
    const refused = transactions[at]?.reason ?? reasons[0];
    payments.push({ ...referencesAt(transfer, at, idsAt(client, transfer, at)), refused, screening: screened?.[at] });
    yield;
  }
  const { version, content } = transfer;
  const times = { received: time, expiry: time, lastDate, digest: String(time) };
  return { ...times, institution, messageId, version, content, original, payments, messages: [] };
}
