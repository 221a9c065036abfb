/** Measures the useful and wasted bytes in an executed block's batches, for their senders' quotas. */
import type { PaymentMessage } from "../../../../protocol/codec/payment-message.ts";
import { createOutcomeMatcher } from "../../../../protocol/ledger/block-outcome.ts";
import type { MessageOutcome } from "../../../../protocol/ledger/payments/message-outcome.ts";
import { consumesNoId, receiptCode } from "../../../../protocol/ledger/state/receipt-codes.ts";
import type { StoredBatch } from "./cache.ts";
import { isForged } from "./message-signatures.ts";
import type { BatchUsage } from "./storage-quotas.ts";

const packetTaken = receiptCode("packet-taken");
const packetRefused = receiptCode("packet-refused");

/** `applied`: the batches of one block, in order. `outcomes`: those of its messages. */
export function measureBatchUsage(
  applied: readonly StoredBatch[],
  outcomes: readonly MessageOutcome[],
): readonly BatchUsage[] {
  const next = createOutcomeMatcher(outcomes);
  return applied.map((stored) => {
    const { digest, messages, hashes } = stored.batch;
    const usage = { digest, decided: 0, forged: 0, repeated: 0 };
    for (const [i, message] of messages.entries()) {
      const outcome = next(hashes[i] as Uint8Array);
      const { length } = message.bytes;
      const decided = outcome ? length * decidedFraction(message, outcome) : 0;
      usage.decided += decided;
      usage[isForged(stored, i) || outcome?.codes[0] === packetRefused ? "forged" : "repeated"] += length - decided;
    }
    return usage;
  });
}

/** Returns the fraction of a message's payments that the block decided. Only a bundle can be partly decided. */
export function decidedFraction({ header }: PaymentMessage, { codes, entries }: MessageOutcome): number {
  if (codes[0] === packetTaken) return 1;
  if (!entries) return codes.every(consumesNoId) ? 0 : 1;
  return codes.reduce((sum, code) => (consumesNoId(code) ? sum : sum + 1), 0) / header.count;
}
