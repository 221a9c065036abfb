/** Tracks the messages whose private payloads are needed for longer than their blocks may be kept. */
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import type { PendingPayment, Resolution } from "../../../protocol/codec/pending-payment.ts";
import { receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import type { PayloadOrigin } from "../../storage/history/retained-payload-store.ts";

/** The blocks of a payment that ends sooner than this, ms, leave the history at about the same time. */
export const longWaitMs = 10_000;
/** Bound on the files and on the messages that lack one: about twice the payments that can wait. */
export const maxRetainedMessages = 786_432;

export interface NeededPayload extends PayloadOrigin {
  /** The latest block time, ms, at which one of its payments is known to have been pending. */
  lastNeeded: number;
}

export type NeededPayloads = ReturnType<typeof createNeededPayloads>;

export function createNeededPayloads() {
  const messages = new Map<string, NeededPayload>();

  /** Records that the payment was pending at this block time. Returns undefined if it has not waited for long. */
  function note({ origin, time, sender, zone }: PendingPayment, at: number): NeededPayload | undefined {
    if (at - time < longWaitMs) return undefined;
    const name = toHex(origin.message);
    const needed = messages.get(name) ?? { name, height: origin.height, time, sender, zone, lastNeeded: at };
    needed.lastNeeded = Math.max(needed.lastNeeded, at);
    messages.set(name, needed);
    return needed;
  }

  return {
    messages,
    note,
    /** Takes the resolutions of a block that was executed or backfilled: their banks may not have read them yet. */
    resolved(resolutions: readonly Resolution[], time: number): void {
      for (const { payment, code } of resolutions) {
        // A silent creditor would otherwise cost a file for each payment to it, from the senders' space.
        const isFailedHold = code !== 0 && payment.reason === receiptCode("held");
        if (!isFailedHold && messages.size < maxRetainedMessages) note(payment, time);
      }
    },
  };
}
