/** State machine of a file's messages. */
import { isRejection } from "../../protocol/ledger/payments/receipt-codes.ts";

/** State of one message. */
export type MessageState =
  /** `until`: height of the block to which its expiry is deferred. */
  | { readonly kind: "pending"; readonly until?: number }
  | { readonly kind: "refused"; readonly code: string; readonly message: string }
  /** Its block has settled. Payments with a pending receipt end in later blocks, which the store does not record. */
  | {
      readonly kind: "settled";
      readonly height: number;
      readonly time: number;
      readonly reasons: Uint8Array;
      /** For an outcome that was looked up: the executed message's hash, hexadecimal. `time` is then that of the lookup. */
      readonly adopted?: string;
    }
  | { readonly kind: "expired"; readonly height: number; readonly time: number }
  /** The message is past its expiry, and whether it settled before is not known any more. */
  | { readonly kind: "indeterminate" };

/** Returns a message's state after an event. */
export function nextMessageState(before: MessageState, event: MessageState): MessageState {
  // The ledger is authoritative: a part that one validator refused may have settled through another, and so may
  // payments that were all rejected the first time.
  if (isPaid(before) || (before.kind !== "pending" && event.kind !== "settled")) return before;
  // The first rejection reason is kept.
  if ((before.kind === "expired" || before.kind === "settled") && isRejected(event)) return before;
  return event;
}

/** True when the ledger made a payment of the message, or keeps one pending, which uses up its id. */
export function isPaid(state: MessageState): boolean {
  return state.kind === "settled" && !isRejected(state);
}

/** True when the ledger rejected every payment of the message. */
function isRejected(state: MessageState): boolean {
  return state.kind === "settled" && state.reasons.length > 0 && state.reasons.every(isRejection);
}

/** True when no message of the file waits for an outcome. */
export function isDone(parts: readonly MessageState[]): boolean {
  return parts.every(({ kind }) => kind !== "pending");
}
