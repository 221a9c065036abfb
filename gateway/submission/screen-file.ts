/**
 * Screens a validated file before it is signed. Verdicts select its messages' payments, so a retry follows the first
 * attempt: by this gateway's record, or else by the chain (docs/decisions/gateway.md).
 */
import { runToCompletion } from "../../lib/async/cooperative-scheduler.ts";
import { messageKey } from "../../protocol/codec/payment-message.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { isMessageKnown } from "../chain/message-lookup.ts";
import type { Payment } from "../iso20022/pacs008/validation.ts";
import { REASONS } from "../iso20022/reason-codes.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { paymentSubject } from "../screening/payment-subject.ts";
import type { Subject } from "../screening/schema.ts";
import type { FileRecord, ScreeningResult } from "../store/file-record.ts";
import {
  lookupScopeOf,
  type PreparedFile,
  replayFromChain,
  reviewRefusals,
  type SubmissionAttempt,
  UNDECIDED,
} from "./pre-signing-checks.ts";
import { rebuildFile } from "./rebuild-file-from-chain.ts";
import type { FileResult } from "./submission-results.ts";

type Checked = PreparedFile["checked"];
/** By position in the file; undefined for a payment that is not screened. */
type Results = readonly (ScreeningResult | undefined)[];

const NO_SERVICE: FileResult = {
  kind: "unavailable",
  reason: "your screening service gives no verdict: send the document again",
};
const NO_LONGER_CLEAR: FileResult = {
  kind: "unavailable",
  reason: "your screening service does not clear it now, but the first attempt may settle until it expires",
};
/** Only the first gateway knows whether the reason may be given. */
const REFUSED_EARLIER: ScreeningResult = { verdict: "refuse", reasonCode: "MS03" };

const mayWait = ({ file, nettingGroup }: SubmissionAttempt, { instant }: Payment) =>
  !instant && !file.atomic && nettingGroup === undefined;

/** Returns the file without its refused payments and with its held ones flagged, or its result if nothing is to be signed. */
export async function screenFile(
  attempt: SubmissionAttempt,
  prepared: PreparedFile,
): Promise<PreparedFile | FileResult> {
  const { checked, record } = prepared;
  if (record) return screenAgain(attempt, prepared, record);
  const service = attempt.client.screening!;
  const fresh = await askService(attempt, checked);
  if (fresh.length === 0) return prepared;
  attempt.screened = fresh;
  // Any earlier attempt at a single payment has made an equivalent message, or none.
  if (checked.payments.length === 1 && fresh.at(-1)?.verdict === "clear") return prepared;

  const results = await followEarlierAttempt(attempt, checked, fresh);
  if ("kind" in results) return results;
  attempt.screened = results;
  const canHold = (payment: Payment) => service.config.onOutage === "Hold" && mayWait(attempt, payment);
  if (checked.payments.some((one) => results[one.index]?.verdict === "outage" && !canHold(one))) return NO_SERVICE;
  const screened = await runCooperatively(applyResults(attempt, checked, results));
  const reviewed =
    screened.refused.length > checked.refused.length ? await reviewRefusals(attempt, screened) : screened;
  return reviewed.kind === "checked" ? { ...prepared, checked: reviewed } : reviewed;
}

/**
 * Screens the retry of a recorded file that got no answer. Its refusals and holds stand, but no `clear` does: a retry
 * may have other names, and another gateway may have refused it since. The first attempt may still settle, so a new
 * hit is held instead of refused.
 */
async function screenAgain(attempt: SubmissionAttempt, prepared: PreparedFile, { payments }: FileRecord) {
  const recorded = payments.map(({ screening }) => screening);
  const checked = await runCooperatively(applyResults(attempt, prepared.checked, recorded));
  const fresh = await askService(attempt, checked);
  if (fresh.some((one) => one?.verdict === "outage")) return NO_SERVICE;
  const screened = await runCooperatively(applyResults(attempt, checked, fresh.map(holdIfRefused)));
  return screened.refused.length > checked.refused.length ? NO_LONGER_CLEAR : { ...prepared, checked: screened };
}

const holdIfRefused = (result: Results[number]): Results[number] =>
  result?.verdict === "refuse" ? { ...result, verdict: "hold" } : result;

/** The results are empty if nothing needs a verdict. */
async function askService(attempt: SubmissionAttempt, checked: Checked): Promise<Results> {
  const service = attempt.client.screening;
  if (service === undefined) return [];
  const describing = subjectsOf(attempt, checked, service.config.instant);
  const { subjects, places } =
    checked.payments.length === 1 ? runToCompletion(describing) : await runCooperatively(describing);
  const results: ScreeningResult[] = [];
  if (subjects.length === 0) return results;
  const answers = await service.screen(subjects);
  for (let at = 0; at < places.length; at++) results[places[at]!] = answers[at]!;
  return results;
}

function* subjectsOf({ directory, transfer }: SubmissionAttempt, { payments }: Checked, withSctInst: boolean) {
  const subjects: Subject[] = [];
  const places: number[] = [];
  const document = { version: transfer.version, groupDetails: transfer.group.details };
  for (const payment of payments) {
    yield;
    if (payment.review || payment.type === "notice" || payment.type === "liquidity-transfer") continue;
    // Regulation (EU) 2024/886, article 5d(2).
    if (payment.scheme === "SCT Inst" && !withSctInst) continue;
    subjects.push(paymentSubject(directory, payment, payment.transaction, document, payment.scheme));
    places.push(payment.index);
  }
  return { subjects, places };
}

function* applyResults(attempt: SubmissionAttempt, checked: Checked, results: Results): Generator<void, Checked> {
  const payments = [] as Payment[];
  const refused = [...checked.refused];
  for (const payment of checked.payments) {
    const { index } = payment;
    const { verdict = "clear", reasonCode: code = "RR04" } = results[index] ?? {};
    const message = code === "RR04" ? REASONS.RR04 : "no reason is given";
    if (verdict === "clear") payments.push(payment);
    else if (verdict !== "refuse" && mayWait(attempt, payment)) payments.push({ ...payment, review: true });
    else refused.push({ index, finding: { code, element: "", message } });
    yield;
  }
  return { kind: "checked", payments, refused: refused.sort((a, b) => a.index - b.index) };
}

/**
 * Returns the first response if the chain has executed the file. Otherwise returns the results to sign with, which
 * keep the payments of any executed messages together, and clear nothing that the service has not cleared now.
 */
async function followEarlierAttempt(
  attempt: SubmissionAttempt,
  checked: Checked,
  fresh: Results,
): Promise<Results | FileResult> {
  const { messageId, transfer } = attempt;
  const scope = lookupScopeOf(attempt);
  if ((await isMessageKnown(scope, messageKey(messageId, 1, sha256))) === false) return fresh;
  const earlier = await rebuildFile(scope, messageId, () => true);
  if (typeof earlier !== "object" || earlier.parts.some(({ kind }) => kind === "pending")) return UNDECIDED;
  if (earlier.total !== transfer.transactions.length) return fresh;

  const sent = new Set(earlier.record.payments.map(({ uetr }) => uetr));
  const last = checked.payments.findLast(({ uetr }) => sent.has(uetr))?.index ?? -1;
  /** The results if the first attempt has dealt with the payments up to `end`. */
  function upTo(end: number, ofSent: (now: Results[number]) => Results[number]): Results {
    const results = [...fresh];
    for (const { index, uetr } of checked.payments)
      if (sent.has(uetr)) results[index] = ofSent(fresh[index]);
      else if (index <= end && fresh[index]?.verdict !== "refuse") results[index] = REFUSED_EARLIER;
    return results;
  }
  // The payments after the last one on the chain are in messages that were never submitted, or else were refused.
  for (const end of [last, Number.POSITIVE_INFINITY]) {
    const asFirst = await runCooperatively(
      applyResults(
        attempt,
        checked,
        upTo(end, () => undefined),
      ),
    );
    const replayed = await replayFromChain(attempt, asFirst);
    if (replayed === undefined) return upTo(end, holdIfRefused);
    if (replayed !== "other") return replayed;
  }
  return fresh;
}
