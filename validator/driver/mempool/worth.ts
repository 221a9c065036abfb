/** Finds out what the batches of an executed block were worth, for the quotas of who gave them. */
import type { PaymentMessage } from "../../../protocol/codec/payment-message.ts";
import { inOrder } from "../../../protocol/ledger/outcome.ts";
import { leavesNothing } from "../../../protocol/ledger/receipts.ts";
import type { MessageOutcome } from "../../../protocol/ledger/types.ts";
import { isForged } from "./authenticity.ts";
import type { StoredBatch } from "./batches.ts";
import type { Worth } from "./quotas.ts";

/** `applied`: the batches of one block, in order. `outcomes`: those of its messages. */
export function worthOf(applied: readonly StoredBatch[], outcomes: readonly MessageOutcome[]): readonly Worth[] {
  const next = inOrder(outcomes);
  return applied.map((stored) => {
    const { digest, messages, hashes } = stored.batch;
    const worth = { digest, decided: 0, forged: 0, repeated: 0 };
    for (const [i, message] of messages.entries()) {
      const outcome = next(hashes[i] as Uint8Array);
      const { length } = message.bytes;
      const decided = outcome ? length * shareDecided(message, outcome) : 0;
      worth.decided += decided;
      worth[isForged(stored, i) ? "forged" : "repeated"] += length - decided;
    }
    return worth;
  });
}

/** Returns the part of a message's payments that the block decided, 0 to 1. Only rows of a sheet differ in this. */
export function shareDecided({ header }: PaymentMessage, { codes, rows }: MessageOutcome): number {
  if (!rows) return leavesNothing(codes[0] as number) ? 0 : 1;
  return codes.reduce((sum, code) => (leavesNothing(code) ? sum : sum + 1), 0) / header.count;
}
