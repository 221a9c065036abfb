/** Netting as the rest of the gateway sees it: a route, and books that fence ordinary payments (docs/decisions/netting.md). */

import { randomInt } from "node:crypto";
import { dateAt } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { Unavailable } from "../chain/chains.ts";
import { idHashOf } from "../chain/id-hash.ts";
import type { LookupScope } from "../chain/message-lookup.ts";
import { missingZoneError } from "../chain/participant-directory.ts";
import { hasClosed } from "../chain/settlement-date.ts";
import { buildRefusal, fileFingerprint, isOfSameFile } from "../chain/signed-message-builder.ts";
import { placeOf } from "../delivery/feed-cursor.ts";
import type { PaymentIds } from "../iso20022/payment-ids.ts";
import type { Verdict } from "../outcomes/idempotency.ts";
import { findingsOf } from "../outcomes/status-report-builder.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { orUnknown } from "../runtime/storage-error.ts";
import { runTask } from "../runtime/tasks.ts";
import type {
  ClaimedFile,
  JudgedFile,
  NettingAccess,
  NettingBooks,
  Sender,
  SubmissionAttempt,
} from "../submission/attempt.ts";
import { signingKeysOf } from "../submission/attempt.ts";
import { dispatchAlone, dispatchInBundle, isBundled } from "../submission/dispatch.ts";
import { refuseSettled, reviewRefusals } from "../submission/pre-signing-checks.ts";
import { declineUsedId, type FileResult, NO_KEY, NOT_EXECUTED_YET } from "../submission/submission-results.ts";
import { refusalExpiryOf } from "../submission/unsigned-messages.ts";
import type { ClosingResult } from "./closing.ts";
import type { Netting } from "./netting.ts";
import { toOutcomes } from "./report.ts";
import { createNettingRoute, followWriter, refuseSkipped } from "./route.ts";
import { toKnownPayment } from "./search.ts";
import {
  CLAIM_MARGIN_MS,
  type Claim,
  type NettedFile,
  type NettedPayments,
  type WriterApi,
  WriterUnavailable,
} from "./writer-api.ts";

export const createNettingAccess = (
  netting: Netting,
  scopeOf: (institution: number) => LookupScope,
): NettingAccess => ({
  routeOf({ group: { clearingSystem = "" } }) {
    const group = /^\s*NG\/(.*)/is.exec(clearingSystem)?.[1];
    return group === undefined ? undefined : createNettingRoute(group.trim().toLowerCase(), (bic) => netting.of(bic));
  },
  booksOf(institution) {
    const writer = netting.ofMember(institution);
    return writer && booksOf(writer, scopeOf(institution));
  },
});

function booksOf(writer: WriterApi, scope: LookupScope): NettingBooks {
  const withReport = (found: NettedPayments) => toOutcomes(found, scope);
  return {
    checkIds: (payments) => orUnknown(checkIds(writer, payments)),
    claimIds: (attempt, file, expiry) => claimIds(attempt, file, expiry, writer),
    findFile: (messageId) => orUnknown(writer.findFile({ messageId }).then(withReport)),
    search: (query) => orUnknown(writer.search(query).then((all) => all.map((one) => toKnownPayment(scope, one)))),
    prunedHeight: () => orUnknown(readPrunedHeight(writer)),
    findPayment: (ids) => orUnknown(writer.findPayment(ids).then(withReport)),
  };
}

/** No entry follows this cursor. */
const END_OF_FEED = `${2n ** 63n - 1n}`;

/** A payment is kept for as long as its entry in the feed. */
async function readPrunedHeight(writer: WriterApi): Promise<number> {
  const { prunedUntil } = await writer.readFeed({ after: END_OF_FEED });
  return placeOf(BigInt(prunedUntil)).height;
}

const IDS_PER_CALL = 2_000;

/** Calls `WriterApi.checkIds` for any number of payments. */
async function checkIds(writer: WriterApi, payments: readonly PaymentIds[], claim?: Claim) {
  const verdicts: Verdict[] = [];
  // A claim without payments still reserves its message id.
  for (let at = 0; at < Math.max(payments.length, claim ? 1 : 0); at += IDS_PER_CALL) {
    const ids = payments.slice(at, at + IDS_PER_CALL).map(({ uetr, reference }) => ({ uetr, reference }));
    verdicts.push(...(await writer.checkIds({ ids, claim })));
  }
  return verdicts;
}

async function claimIds(
  attempt: SubmissionAttempt,
  file: JudgedFile,
  expiry: number,
  writer: WriterApi,
): Promise<ClaimedFile | FileResult> {
  const { options, messageId } = attempt;
  if (attempt.transfer.type.kind !== "pacs.008") return { kind: "claimed", file, fencingToken: undefined };
  const netted = await writer.findFile({ messageId });
  const { fence } = netted;
  if (netted.file) return (await followWriter(attempt, netted)) ?? declineUsedId(options.now(), messageId);
  const skipped = await refuseSkipped(attempt, netted);
  if (skipped) return skipped;
  const claim = { messageId, until: expiry + CLAIM_MARGIN_MS, token: fence.token };
  const verdicts = await checkIds(writer, file.kind === "checked" ? file.payments : [], claim);
  const isFree = file.kind === "refused" || verdicts.every((verdict) => verdict === "not-settled");
  const refused = isFree ? file : await refuseSettled(attempt, file, verdicts);
  const judged = !isFree && refused.kind === "checked" ? await reviewRefusals(attempt, refused) : refused;
  return judged.kind === "checked" || judged.kind === "refused"
    ? { kind: "claimed", file: judged, fencingToken: fence.token }
    : judged;
}

/** Uses up the id of a netted file for its writer, with a record that says nothing about its payments. */
export async function closeFile(
  sender: Sender | Unavailable,
  file: NettedFile,
  fencingToken: number,
): Promise<ClosingResult> {
  if ("kind" in sender) throw new WriterUnavailable(sender.reason);
  const { options, directory, history } = sender;
  // No copy can be executed any more, and the record would hide what the archive knows under this id.
  if (hasClosed(directory, file.lastDate, options.recent.time || options.now())) return "closed";
  const idHash = idHashOf(file.messageId);
  const before = await history.findMessage(idHash);
  const first = before === "none" ? await submitClosing(sender, file, fencingToken) : before;
  const opened = typeof first === "object" ? await history.view.messages.open(history.view, first) : first;
  if (opened === undefined) throw new WriterUnavailable(NOT_EXECUTED_YET.reason);
  if (typeof opened === "string") return "closed";
  const isCopy = isOfSameFile(opened.content.file?.fingerprint ?? "", fileFingerprint(file));
  return isCopy && !findingsOf(opened) ? "overtaken" : "closed";
}

/** Resolves with what has used up the file's id; undefined if no block has yet. */
async function submitClosing(sender: Sender, { messageId, version, lastDate }: NettedFile, fencingToken: number) {
  const { options, client, directory, institution } = sender;
  const [key] = signingKeysOf(sender);
  const fault = key ? missingZoneError(directory, client.zone) : (client.permit().signingRefusal ?? NO_KEY.reason);
  if (fault !== undefined) throw new WriterUnavailable(fault);
  const fields = { version, messageId, fingerprint: "", closed: true } as const;
  const expiry = refusalExpiryOf(sender);
  const today = dateAt(Math.max(options.now(), options.recent.time));
  const header = {
    institution,
    directory,
    zone: client.zone,
    atomic: false,
    fencingToken,
    expiry,
    today,
    salts: key!.salts,
  };
  const message = await runCooperatively(buildRefusal({ lastDate, fields }, header));
  const tries = { ...sender, round: 0, endsAt: 0, turn: randomInt(256), signsItself: false, name: "" };
  const posted = await (isBundled(tries) ? runTask(dispatchInBundle(tries, message)) : dispatchAlone(tries, message));
  if (posted.kind !== "posted")
    throw new WriterUnavailable(posted.kind === "busy" ? "the validators are busy" : posted.reason);
  await posted.ended;
  return posted.awaited.executed;
}
