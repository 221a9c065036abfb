/** Netting as the rest of the gateway sees it: a route, and books that fence ordinary payments (docs/decisions/netting.md). */

import { messageIdHash } from "../../protocol/codec/payment-message.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import type { LookupScope } from "../chain/message-lookup.ts";
import { placeOf } from "../delivery/feed-cursor.ts";
import type { PaymentIds } from "../iso20022/payment-ids.ts";
import type { Verdict } from "../outcomes/idempotency.ts";
import { orUnknown } from "../store/database.ts";
import type {
  FencedMessage,
  NettingAccess,
  NettingBooks,
  PreparedFile,
  Sender,
  SubmissionAttempt,
} from "../submission/attempt.ts";
import { applyCheck } from "../submission/pre-signing-checks.ts";
import { refusalExpiryOf, signRecord, useUpId } from "../submission/refusals.ts";
import { declineFile, declineUsedId, type FileResult } from "../submission/submission-results.ts";
import { DUPLICATE_REASONS } from "./admission.ts";
import type { ClosingResult } from "./closing.ts";
import type { Netting } from "./netting.ts";
import { buildNettedReport } from "./report.ts";
import { createNettingRoute, followWriter } from "./route.ts";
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
  const withReport = (found: NettedPayments) => ({ ...found, report: () => buildNettedReport(found, scope) });
  return {
    checkIds: (payments) => orUnknown(checkIds(writer, payments)),
    claimIds: (attempt, prepared) => claimIds(attempt, prepared, writer),
    claimToken: (message) => claimToken(writer, message),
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

async function claimToken(writer: WriterApi, { messageId, version, payments, expiry }: FencedMessage) {
  if (!version.startsWith("pacs.008")) return 0;
  const { fence, file } = await writer.findFile({ messageId });
  if (file) return undefined;
  const verdicts = await checkIds(writer, payments, {
    messageId,
    until: expiry + CLAIM_MARGIN_MS,
    token: fence.token,
  });
  return verdicts.every((verdict) => verdict === "not-settled") ? fence.token : undefined;
}

async function claimIds(
  attempt: SubmissionAttempt,
  prepared: PreparedFile,
  writer: WriterApi,
): Promise<PreparedFile | FileResult> {
  const { options, messageId } = attempt;
  const { payments } = prepared.checked;
  if (attempt.transfer.type.kind !== "pacs.008") return prepared;
  const { fence, ...netted } = await writer.findFile({ messageId });
  if (netted.file) return (await followWriter(attempt, netted)) ?? declineUsedId(options.now(), messageId);
  const claim = { messageId, until: prepared.expiry + CLAIM_MARGIN_MS, token: fence.token };
  const verdicts = await checkIds(writer, payments, claim);
  const pending = payments[verdicts.indexOf("pending")];
  if (pending) {
    const description = `nothing was executed: transaction ${pending.index + 1} repeats a netted payment that waits for its cycle`;
    return declineFile(options.now(), messageId, { reason: "PENDING", description });
  }
  const claimed = { ...prepared, fencingToken: fence.token };
  if (!verdicts.includes("settled")) return claimed;
  const finding = { ...DUPLICATE_REASONS.settled, element: "" };
  return applyCheck(attempt, claimed, (payment, at) => (verdicts[at] === "settled" ? finding : payment));
}

/** Uses up the id of a netted file for its writer, with a record that says nothing about its payments. */
export async function closeFile(
  sender: Sender | FileResult,
  file: NettedFile,
  fencingToken: number,
): Promise<ClosingResult> {
  if ("kind" in sender) throw new WriterUnavailable("the chain's directory is not known yet");
  const { messageId, version, lastDate } = file;
  const reason = { code: "DU01", message: "a netted file has this message id" };
  const fields = { version, messageId, fingerprint: "", reason, closed: true } as const;
  const record = { idHash: messageIdHash(messageId, 1, sha256), payments: [], fields };
  const first = await useUpId(sender, file, () =>
    signRecord(sender, record, lastDate, { fencingToken, expiry: refusalExpiryOf(sender) }),
  );
  if (first.kind === "busy") throw new WriterUnavailable("the validators are busy");
  if (first.kind === "unavailable") throw new WriterUnavailable(first.reason);
  const isCopy = first.kind === "settled" || (first.kind === "other" && first.isSameFile && !first.isNetted);
  return isCopy ? "overtaken" : "closed";
}
