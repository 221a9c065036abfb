/** Applies an agreed block to this gateway's open files. Idempotent, so a crash in between loses nothing. */

import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import type { SettledBlock } from "../../protocol/proto/validator/v1/validator_pb.js";
import { HELD } from "../chain/message-outcome.ts";
import { isAway } from "../chain/participant-directory.ts";
import { hasClosed } from "../chain/settlement-date.ts";
import {
  type ExpiredMessages,
  type ExpiryOptions,
  forEachConcurrently,
  reconcileExpired,
  reconcileMessage,
} from "../outcomes/reconciliation.ts";
import type { Metrics } from "../runtime/metrics.ts";
import { type FilePart, stateOf } from "../store/file-record.ts";

interface ApplyOptions extends ExpiryOptions {
  readonly metrics: Metrics;
  /** The gauges' label: "" for the hub. */
  readonly shard: string;
  /** Those that this gateway serves, by BIC. */
  readonly institutions: ReadonlyMap<string, unknown>;
}

/** First positions of a block's local reports. A block has fewer than 2^21 bookings, which come before. */
const POSITIONS = { expired: 2 ** 21, conflicting: 2 ** 22, disputed: 3 * 2 ** 21, fenced: 7 * 2 ** 20 };

/**
 * Returns the acceptance time up to which messages are included in blocks, ms since the Unix epoch: that of the newest
 * file that the block finished, since later ones may still be queued, or else the block's time.
 */
export async function applyBlock(options: ApplyOptions, block: SettledBlock, missedUpTo: number): Promise<number> {
  const { store, recent, metrics, signal } = options;
  const height = Number(block.height);
  const time = Number(block.time);
  const expired = await reconcileExpired(options, block, missedUpTo);
  if (signal.aborted) return 0;
  recent.noteIds(block);
  store.appliedHeight = height;
  let includedUpTo = 0;
  const conflicting: (readonly [FilePart, number])[] = [];
  // One state for all that are paid, which the store then saves as a run.
  const paid = { kind: "settled", height, time, reasons: new Uint8Array(0) } as const;
  for (let at = 0; at < block.messages.length && store.hasOpen(); at++) {
    const { institution, messageIdHash, message, reasons } = block.messages[at]!;
    const part = store.cachedPart(institution, toHex(messageIdHash));
    if (part === undefined) continue;
    const state = stateOf(part);
    const position = POSITIONS.conflicting + at;
    if (state.kind === "pending" && state.refusal && state.refusal === toHex(message))
      store.report(part, { height, time, position, state: { kind: "expired", height, time } });
    else if (part.hash !== toHex(message)) conflicting.push([part, position]);
    else if (store.apply(part, reasons.length === 0 ? paid : { ...paid, reasons })) {
      metrics.gateway_settlement_seconds.observe(Math.max(0, (Date.now() - part.file.received) / 1000));
      includedUpTo = Math.max(includedUpTo, part.file.received);
    }
  }
  for (const [at, part] of [...store.disputed].entries()) conflicting.push([part, POSITIONS.disputed + at]);
  store.disputed.clear();
  // Two gateways accepted files under one message id: if the other's payments settled, this gateway's never will.
  await forEachConcurrently(conflicting, async ([part, position]) => {
    const isPending = () => stateOf(part).kind === "pending";
    const result = isPending() && (await reconcileMessage(options, part, block));
    if (typeof result !== "object" || !isPending()) return;
    // A request that is still open gets the result in its response.
    const isAwaited = !part.file.answered && options.files().isInFlight(part.institution, part.messageId);
    if (result.kind === "lapsed" || isAwaited) store.apply(part, result);
    else store.report(part, { height, time, position, state: result });
  });
  await releaseFenced(options, block);
  followExpired(options, height, time, expired);
  noteEndedHolds(options, block);
  store.completeBlock(time);
  recent.publish(block);
  metrics.gateway_settled_height.set({ shard: options.shard }, height);
  return includedUpTo || time;
}

/** Ends the messages of banks that have left this chain. It can neither pay nor reject them: their senders must resend. */
async function releaseFenced(options: ApplyOptions, block: SettledBlock): Promise<void> {
  const { store } = options;
  const directory = options.directory();
  if (!directory?.isLinked) return;
  const height = Number(block.height);
  const time = Number(block.time);
  const open = store.findExpired(Number.POSITIVE_INFINITY, height);
  const fenced = open.filter(({ institution }) => isAway(directory, institution));
  await forEachConcurrently([...fenced.entries()], async ([at, part]) => {
    // The directory may be ahead of this block, and the message in one between.
    const result = await reconcileMessage(options, part, block);
    const before = stateOf(part);
    if (result === "no-quorum" || result === "settled-later" || before.kind !== "pending") return;
    const state = { kind: "lapsed", isFenced: true } as const;
    if (!part.file.answered || before.isAwaited) store.apply(part, state);
    else store.report(part, { height, time, position: POSITIONS.fenced + at, state });
  });
}

/** Bounds of the time between two refusals of an expired message, ms. In between, it doubles. */
const REFUSAL_BACKOFF_MS = { first: 2_000, last: 600_000 };

/** A copy with a later expiry may still settle, so an expired message ends only by its refusal, or with its dates. */
function followExpired(
  { store, directory, files }: ApplyOptions,
  height: number,
  time: number,
  { indeterminate, abandoned }: ExpiredMessages,
): void {
  const known = directory();
  for (const [at, part] of store.findExpired(time, height).entries()) {
    if (known && isAway(known, part.institution)) continue;
    if (indeterminate.has(part.hash)) store.apply(part, { kind: "indeterminate" });
    else if (abandoned.has(part.hash)) store.apply(part, { kind: "lapsed" });
    else if (known && hasClosed(known, part.file.lastDate, time))
      store.report(part, { height, time, position: POSITIONS.expired + at, state: { kind: "expired", height, time } });
    else {
      const state = stateOf(part);
      const last = (state.kind === "pending" && state.backoffMs) || 0;
      const backoffMs = Math.min(Math.max(2 * last, REFUSAL_BACKOFF_MS.first), REFUSAL_BACKOFF_MS.last);
      store.apply(part, { ...state, kind: "pending", retryAt: time + backoffMs, backoffMs });
      files().refuseExpired(part);
    }
  }
}

function noteEndedHolds(
  { store, metrics, directory, institutions }: ApplyOptions,
  { resolutions }: SettledBlock,
): void {
  for (const { payment, code } of resolutions) {
    if (payment?.reason !== HELD) continue;
    const part = code !== 0 && store.cachedPart(payment.sender, toHex(payment.messageIdHash));
    if (part) store.noteUnpaidHold(part.file);
    const bic = directory()?.institutions.get(payment.receiver)?.bic ?? "";
    const result = code === 0 ? "settled" : code === receiptCode("timed-out") ? "timed-out" : "rejected";
    if (institutions.has(bic)) metrics.gateway_holds_total.inc({ bic, result });
  }
}
