/** Applies an agreed block to this gateway's open files. Idempotent, so a crash in between loses nothing. */

import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { receiptCode } from "../../protocol/ledger/payments/receipt-codes.ts";
import type { SettledBlock } from "../../protocol/proto/validator/v1/validator_pb.js";
import { HELD } from "../chain/message-outcome.ts";
import { REASONS } from "../iso20022/reason-codes.ts";
import type { Metrics } from "../runtime/metrics.ts";
import { type FilePart, stateOf } from "../store/file-record.ts";
import { type ExpiryOptions, forEachConcurrently, reconcileExpired, reconcileMessage } from "./reconciliation.ts";

interface ApplyOptions extends ExpiryOptions {
  readonly metrics: Metrics;
  /** Those that this gateway serves, by BIC. */
  readonly institutions: ReadonlyMap<string, unknown>;
}

/** First positions of a block's local reports. A block has fewer than 2^21 messages, whose reports come before. */
const POSITIONS = { expired: 2 ** 21, conflicting: 2 ** 22, disputed: 3 * 2 ** 21 };

/**
 * Returns the acceptance time up to which messages are included in blocks, ms since the Unix epoch: that of the newest
 * file that the block finished, since later ones may still be queued, or else the block's time.
 */
export async function applyBlock(options: ApplyOptions, block: SettledBlock, missedUpTo: number): Promise<number> {
  const { store, recent, metrics, signal } = options;
  const height = Number(block.height);
  const time = Number(block.time);
  const { indeterminate, abandoned } = await reconcileExpired(options, block, missedUpTo);
  if (signal.aborted) return 0;
  recent.noteKeys(block);
  store.appliedHeight = height;
  let includedUpTo = 0;
  const conflicting: (readonly [FilePart, number])[] = [];
  for (const [at, { institution, messageKey, message, reasons }] of store.hasOpen() ? block.messages.entries() : []) {
    const part = store.cachedPart(institution, toHex(messageKey));
    if (part === undefined) continue;
    if (part.hash !== toHex(message)) conflicting.push([part, POSITIONS.conflicting + at]);
    else if (store.apply(part, { kind: "settled", height, time, reasons })) {
      metrics.gateway_settlement_seconds.observe(Math.max(0, (Date.now() - part.file.received) / 1000));
      includedUpTo = Math.max(includedUpTo, part.file.received);
    }
  }
  for (const [at, part] of store.findExpired(time, height).entries()) {
    const state = { kind: "expired", height, time } as const;
    if (indeterminate.has(part.hash)) store.apply(part, { kind: "indeterminate" });
    else if (abandoned.has(part.hash)) store.apply(part, state);
    else store.report(part, { height, time, position: POSITIONS.expired + at, state });
  }
  for (const [at, part] of [...store.disputed].entries()) conflicting.push([part, POSITIONS.disputed + at]);
  store.disputed.clear();
  // Two gateways accepted files under one message id: if the other's payments settled, this gateway's never will.
  await forEachConcurrently(conflicting, async ([part, position]) => {
    const isPending = () => stateOf(part).kind === "pending";
    const result = isPending() && (await reconcileMessage(options, part, block));
    if (result !== "id-conflict" || !isPending()) return;
    store.report(part, { height, time, position, state: { kind: "refused", code: "DU01", message: REASONS.DU01 } });
    await store.recordResponse(part.file, []);
  });
  noteEndedHolds(options, block);
  store.completeBlock(time);
  recent.publish(block);
  metrics.gateway_settled_height.set(height);
  return includedUpTo || time;
}

function noteEndedHolds(
  { store, metrics, directory, institutions }: ApplyOptions,
  { resolutions }: SettledBlock,
): void {
  for (const { payment, code } of resolutions) {
    if (payment?.reason !== HELD) continue;
    const part = code !== 0 && store.cachedPart(payment.sender, toHex(payment.messageKey));
    if (part) store.indexReferences(part.file);
    const bic = directory()?.institutions.get(payment.receiver)?.bic ?? "";
    const result = code === 0 ? "settled" : code === receiptCode("timed-out") ? "timed-out" : "rejected";
    if (institutions.has(bic)) metrics.gateway_holds_total.inc({ bic, result });
  }
}
