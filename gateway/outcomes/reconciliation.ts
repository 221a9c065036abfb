/** Reconciles this gateway's messages with the chain, including blocks that the gateway never received. */

import type { Logger } from "pino";
import { quorumRead } from "../../client/quorum-read.ts";
import type { Validator } from "../../client/validator-pool.ts";
import { sleep } from "../../lib/async/sleep.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { pendingId } from "../../protocol/codec/pending-payment.ts";
import { receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import {
  type SettledBlock,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import {
  archiveScope,
  compareExecuted,
  type FoundSettlement,
  fingerprintIn,
  identityOfSettlement,
  type LookupScope,
  mayOutliveId,
  type PriorSubmission,
  readMessageOutcome,
  type SettledOutcome,
} from "../chain/message-lookup.ts";
import { HELD, isAllRejected, isRefusal, NO_RECEIPT } from "../chain/message-outcome.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { PENDING_HEIGHT, readExecutedHeights, readPayment } from "../chain/payment-lookup.ts";
import { readPendingStates } from "../chain/pending-lookup.ts";
import { fetchMessage } from "../chain/private-payload-fetcher.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import type { Archive } from "../chain/validator-client.ts";
import type { PaymentIds } from "../iso20022/payment-ids.ts";
import { REASONS } from "../iso20022/reason-codes.ts";
import { type FilePart, type FileState, partOf, paymentsOf, stateOf } from "../store/file-record.ts";
import type { AdoptedOutcome, Store } from "../store/idempotency-store.ts";
import type { MessageState } from "../store/message-state.ts";

/** Pending messages that are looked up concurrently. */
const LOOKUP_CONCURRENCY = 16;
/** Delay before validators are queried again. */
const RETRY_DELAY_MS = 250;
/** Rounds after which a warning reports that block processing is stalled. */
const WARN_AFTER_ROUNDS = 20;

interface ReconciliationOptions {
  readonly validators: readonly Validator[];
  readonly directory: () => Directory | undefined;
  readonly archives?: readonly Archive[];
  readonly store: Store;
  readonly recent: RecentBlocks;
  readonly submitTimeoutMs: number;
}

export interface ExpiryOptions extends ReconciliationOptions {
  readonly log: Logger;
  readonly signal: AbortSignal;
  /** This gateway's file submitter. */
  readonly files: () => {
    isInFlight(institution: number, messageId: string): boolean;
    refuseExpired(part: FilePart): void;
  };
}

type Displaced = MessageState & { readonly kind: "refused" | "lapsed" };

/** `DU01` would claim that the first file's content differs. */
const FORGOTTEN_ID = "this message id was used before, by a file whose content is no longer known";

/** Returns the state of a message whose id something else has used up. It lapses if a copy may yet pay. */
export function endedBy(
  prior: Exclude<PriorSubmission, { kind: "settled" | "unknown" }>,
  { file, part }: FilePart,
): Displaced {
  if (prior.kind === "refused") return prior;
  const mayLapse = part === 0 && !file.answered;
  if (prior.kind === "forgotten")
    return mayLapse && file.parts.length > 1
      ? { kind: "lapsed" }
      : { kind: "refused", code: "NARR", message: FORGOTTEN_ID };
  const outlivesId = mayLapse && (file.lastDate ?? 0) > prior.lastDate;
  return prior.isSameFile || outlivesId ? { kind: "lapsed" } : { kind: "refused", code: "DU01", message: REASONS.DU01 };
}

export const adoptedFrom = ({ outcome, refusals }: PriorSubmission & { kind: "settled" }): AdoptedOutcome => ({
  reasons: outcome.reasons,
  adopted: toHex(outcome.message),
  refusals,
});

type ReconciliationResult =
  /** This message, or an equivalent one with the same payments, has an outcome, which is now in the store. */
  | "matched"
  /** Something else has used up the message's id. The caller applies this state. */
  | Displaced
  /** Nothing settled under the message's id, or another file did, which will be forgotten too early for a verdict. */
  | "unsettled"
  /** A message with this id settled in a later block, which the store now waits for. */
  | "settled-later"
  /** Too few validators gave matching replies. */
  | "no-quorum";

export interface ExpiredMessages {
  /** Hashes of messages that may have settled so long ago that validators have pruned the result. */
  readonly indeterminate: ReadonlySet<string>;
  /** Hashes of messages that their senders abandoned. */
  readonly abandoned: ReadonlySet<string>;
}

/**
 * Adopts the outcomes of expired messages that did settle: through another gateway, or in blocks that this one never
 * received. A missing reply is not an outcome, so this retries until every message has a quorum. `missedUpTo`: the
 * newest block that the gateway had to skip, or 0. A message may settle in a gap, and expire many blocks after it.
 */
export async function reconcileExpired(
  options: ExpiryOptions,
  block: SettledBlock,
  missedUpTo: number,
): Promise<ExpiredMessages> {
  const { store, log, signal } = options;
  const expired = () => store.findExpired(Number(block.time), Number(block.height));
  if (expired().length === 0) return { indeterminate: new Set(), abandoned: new Set() };
  const spansGap = ({ file }: FilePart) => (file.receivedAfter ?? 0) < missedUpTo;
  const abandoned = new Set(
    expired().flatMap((part) => (!spansGap(part) && isAbandoned(part, options) ? part.hash : [])),
  );
  const resolved = new Set([...abandoned, ...block.messages.map(({ message }) => toHex(message))]);
  const unresolved = () => expired().filter(({ hash }) => !resolved.has(hash));
  const pruned = new Set<string>();
  let round = 0;
  for (let parts = unresolved(); parts.length > 0 && !signal.aborted; parts = unresolved()) {
    if (++round === WARN_AFTER_ROUNDS)
      log.warn(
        { messages: parts.length },
        "no quorum on whether expired messages settled: block processing is stalled",
      );
    await forEachConcurrently(parts, async (part) => {
      const result = await reconcileMessage(options, part, block);
      if (result !== "no-quorum") resolved.add(part.hash);
      if (typeof result === "object") store.disputed.add(part);
      if (result === "unsettled" && spansGap(part) && mayBePruned(options, part, block)) pruned.add(part.hash);
    });
    if (parts.some(({ hash }) => !resolved.has(hash))) await sleep(RETRY_DELAY_MS, signal);
  }
  if (pruned.size > 0)
    log.error(
      { messages: pruned.size },
      "the outcome of expired messages can no longer be determined: see the audit trail",
    );
  return { indeterminate: pruned, abandoned };
}

export async function forEachConcurrently<Item>(items: readonly Item[], work: (item: Item) => Promise<void>) {
  for (let at = 0; at < items.length; at += LOOKUP_CONCURRENCY)
    await Promise.all(items.slice(at, at + LOOKUP_CONCURRENCY).map(work));
}

/** Returns the answer for each item; undefined once one has none, without asking about the rest. */
export async function lookUpAll<Item, Found>(
  items: readonly Item[],
  lookUp: (item: Item) => Promise<Found | undefined>,
) {
  const all: Found[] = [];
  for (let at = 0; at < items.length; at += LOOKUP_CONCURRENCY) {
    const some = await Promise.all(items.slice(at, at + LOOKUP_CONCURRENCY).map(lookUp));
    if (some.includes(undefined)) return undefined;
    all.push(...(some as Found[]));
  }
  return all;
}

/**
 * True for a file that was never acknowledged, and whose outcome no one waits for. Its sender was told to retry, so it
 * is not rejected. While a swarm is overloaded, thousands of them expire, and reconciling each would delay all banks.
 */
function isAbandoned({ file, institution, messageId }: FilePart, { files }: ExpiryOptions): boolean {
  const [first] = file.parts;
  return !file.answered && first?.kind === "pending" && !first.isAwaited && !files().isInFlight(institution, messageId);
}

/** True if validators may have forgotten the message: they remember it for the chain's duplicate window. */
function mayBePruned({ directory }: ReconciliationOptions, { file }: FilePart, { time }: SettledBlock): boolean {
  return Math.max(Date.now(), Number(time)) - file.received > 0.9 * (directory()?.duplicateWindow ?? 0);
}

/** Reads a message's outcome up to this block from the chain, and adopts it. */
export async function reconcileMessage(
  options: ReconciliationOptions,
  part: FilePart,
  block: Pick<SettledBlock, "height" | "time">,
): Promise<ReconciliationResult> {
  const { validators, archives = [], store, recent, submitTimeoutMs: timeoutMs } = options;
  const directory = options.directory();
  if (directory === undefined) return "no-quorum";
  const scope = { validators, archives, directory, institution: part.institution, timeoutMs, recent };
  const known = await readSettlementUpTo(scope, part, block.height);
  if (known === undefined) return "no-quorum";
  const time = Number(block.time);
  if (known === "unsettled") return adoptForgotten(scope, store, part, time);
  const found = await completeFromArchive(scope, part, known);
  if (found.height > block.height) {
    store.apply(part, { ...stateOf(part), kind: "pending", until: Number(found.height) });
    return "settled-later";
  }
  const outcome = await resolveOutcome(scope, part, found);
  if (outcome === "no-quorum") return outcome;
  if (part.part === 0 && isRejectedForId(outcome)) {
    const outlives = await mayOutliveId(scope, Buffer.from(part.idHash, "hex"), part.file.lastDate, time);
    if (outlives === undefined) return "no-quorum";
    // An accepted file is owed a verdict: its refusal for expiry once the id is free, or this one after its dates.
    if (outlives) return part.file.answered ? "unsettled" : { kind: "lapsed" };
  }
  if ("kind" in outcome) return outcome;
  // An outcome in a block that this gateway never received is recorded at its newest applied height.
  const height = Math.min(Number(found.height), store.appliedHeight);
  store.adoptOutcome(part, height, time, outcome);
  return "matched";
}

const REPEATED_MESSAGE = receiptCode("repeated-message");

/** True if a payment is rejected without a receipt of its own, because something has used its message's id. */
const isRejectedForId = (outcome: AdoptedOutcome | Displaced): boolean =>
  "kind" in outcome
    ? outcome.kind === "refused"
    : outcome.reasons.includes(REPEATED_MESSAGE) || (outcome.reasons.includes(NO_RECEIPT) && isAllRejected(outcome));

/** Asks the archive for the outcome of a message whose block validators have pruned. */
async function completeFromArchive(scope: LookupScope, { idHash }: FilePart, known: FoundSettlement) {
  const archive = !known.outcome && archiveScope(scope);
  const found = archive && (await readMessageOutcome(archive, Buffer.from(idHash, "hex")));
  return found && found.height === known.height ? found : known;
}

/** Asks the archive about a message that validators may have forgotten while the gateway was down. */
async function adoptForgotten(scope: LookupScope, store: Store, part: FilePart, time: number) {
  const archive = stateOf(part).kind === "indeterminate" && archiveScope(scope);
  const found = archive && (await readMessageOutcome(archive, Buffer.from(part.idHash, "hex")));
  const outcome = found && (await readArchivedCopy(scope, part, found));
  if (!found || !outcome) return "unsettled";
  store.adoptOutcome(part, Number(found.height), time, outcome);
  return "matched";
}

/** Returns the outcome if it is that of this message or of a copy, whose bytes differ if either is traced. */
async function readArchivedCopy(scope: LookupScope, part: FilePart, found: SettledOutcome) {
  if (toHex(found.outcome.message) === part.hash) return { reasons: found.outcome.reasons };
  const prior = await compareExecuted(scope, found, copyOf(part));
  if (prior.kind !== "settled") return undefined;
  // Ids and references may be used again after the duplicate window, so a copy must have one of the dates.
  const { lastDate, payments } = part.file;
  const isOfDate = prior.lastDate === lastDate || payments.some(({ valueDate }) => valueDate === prior.lastDate);
  return isOfDate ? adoptedFrom(prior) : undefined;
}

const copyOf = ({ fingerprint = "", file }: FilePart) => ({ fingerprint, lastDate: file.lastDate });

/** Seeks the outcomes of a file's first indeterminate messages again. Returns false if that is not possible yet. */
export async function reconcileIndeterminate(
  options: ReconciliationOptions,
  file: FileState,
  now: number,
): Promise<boolean> {
  const newest = { height: BigInt(options.store.appliedHeight), time: BigInt(now) };
  const unknown = file.parts.keys().filter((at) => file.parts[at]?.kind === "indeterminate");
  const results = await Promise.all(
    unknown.take(LOOKUP_CONCURRENCY).map((at) => reconcileMessage(options, partOf(file, at), newest)),
  );
  return !results.includes("no-quorum") && !results.includes("settled-later");
}

/**
 * Quorum read of what settled up to block `last`; undefined without a quorum. A greater height means that it settled in
 * a later block: a copy of the file sent by another gateway may expire later.
 */
export function readSettlementUpTo(
  { validators, directory, institution, timeoutMs }: LookupScope,
  { idHash }: Pick<FilePart, "idHash">,
  last: bigint,
): Promise<FoundSettlement | "unsettled" | undefined> {
  const messageIdHash = Buffer.from(idHash, "hex");
  const query = async (client: Validator["client"]): Promise<FoundSettlement | "unsettled" | undefined> => {
    // The order matters: a validator that has executed the last block knows all that settled up to there.
    const { height: executed } = await client.getAccounts({ institution }, { timeoutMs });
    const { state, height, outcome } = await client.getMessage({ institution, messageIdHash }, { timeoutMs });
    if (state === State.SETTLED) return outcome && height <= last ? { height, outcome } : { height };
    return executed < last || (state === State.ORDERED && height <= last) ? undefined : "unsettled";
  };
  const identityOf = (found: FoundSettlement | "unsettled") =>
    found === "unsettled" ? found : identityOfSettlement(found);
  return quorumRead(validators, directory, query, identityOf);
}

async function resolveOutcome(
  scope: LookupScope & { readonly recent: RecentBlocks },
  part: FilePart,
  { height, outcome }: FoundSettlement,
): Promise<AdoptedOutcome | Displaced | "no-quorum"> {
  const hash = outcome ? toHex(outcome.message) : part.hash;
  if (outcome && hash === part.hash) return { reasons: outcome.reasons };
  const prior = outcome && (await compareExecuted(scope, { height, outcome }, copyOf(part)));
  if (prior?.kind === "settled") return adoptedFrom(prior);
  if (prior && prior.kind !== "forgotten") return endedBy(prior, part);
  // Without its content, a first part does not show where the file was cut.
  const ended = endedBy({ kind: "forgotten" }, part);
  if (ended.kind === "lapsed" || (outcome && isRefusal(outcome))) return ended;
  return readOutcomePerPayment({ ...scope, archives: [] }, { ...part, hash }, height);
}

/** Looks up each payment individually: validators may retain its settled status for longer than its block. */
async function readOutcomePerPayment(
  scope: LookupScope & { readonly recent: RecentBlocks },
  part: FilePart,
  height: bigint,
): Promise<AdoptedOutcome | "no-quorum"> {
  const payments = paymentsOf(part.file, part.part);
  // Another file used the id before this one came. Equal UETRs do not show that it had these amounts and creditors.
  const isOtherFile = height <= (part.file.receivedAfter ?? 0);
  const heights = await readExecutedHeights(
    scope,
    payments.map(({ uetr, reference }) => (isOtherFile ? { uetr, reference } : { uetr })),
    (_, executed, { settledHeight }) => (settledHeight < height ? undefined : executed),
  );
  if (heights === undefined) return "no-quorum";
  if (isOtherFile) {
    const reasons = Uint8Array.from(heights, (paid) =>
      receiptCode(paid === PENDING_HEIGHT ? "duplicate-pending" : paid > 0 ? "duplicate-payment" : "repeated-message"),
    );
    return { reasons, adopted: part.hash };
  }
  // A UETR that the message has twice settled once.
  const paid = new Set(payments.flatMap(({ uetr }, at) => (heights[at] === Number(height) ? [uetr] : [])));
  const reasons = Uint8Array.from(payments, ({ uetr }) => (paid.delete(uetr) ? 0 : NO_RECEIPT));
  const unpaid = [...reasons.keys().filter((at) => reasons[at] !== 0)];
  // Those that wait, or have settled since, are the likeliest to have been pending.
  const likeliest = unpaid.toSorted((a, b) => Number(heights[a] === 0) - Number(heights[b] === 0));
  const witnesses = likeliest.slice(0, LOOKUP_CONCURRENCY).map((at) => payments[at]!);
  const adopted = await findExecutedHash(scope, part, height, witnesses);
  if (adopted === undefined) return "no-quorum";
  const states = await readPendingStates(
    scope,
    unpaid.map((at) => toHex(pendingId(Buffer.from(adopted, "hex"), at))),
  );
  if (states.includes(undefined)) return "no-quorum";
  // What an ended payment waited for is not known. Any pending receipt makes reports look up its resolution.
  for (const [i, state] of states.entries())
    if (state?.kind !== "unknown") reasons[unpaid[i]!] = state?.payment?.reason ?? HELD;
  return { reasons, adopted };
}

/**
 * Returns the hash from which the ids of a message's pending payments derive: that of the copy that one of these payments
 * names as its origin, or else the message's own. Undefined without a quorum.
 */
async function findExecutedHash(scope: LookupScope, part: FilePart, height: bigint, payments: readonly PaymentIds[]) {
  const found = await Promise.all(payments.map((ids) => readPayment(scope, "sent", ids, Number(height))));
  if (found.includes("no-quorum")) return undefined;
  const origin = found
    .map((one) => (typeof one === "object" ? one.pending : undefined))
    .find((pending) => pending?.height === height && toHex(pending.messageIdHash) === part.idHash);
  if (origin === undefined) return part.hash;
  const opened = await fetchMessage(scope.validators, origin, height, scope.timeoutMs);
  return fingerprintIn(opened?.items?.[0]) === part.fingerprint ? toHex(origin.message) : part.hash;
}
