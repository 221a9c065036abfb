import type { StatusReason } from "../iso20022/writers/pacs002-status.ts";

/** State of one message. */
export type MessageState =
  | {
      readonly kind: "pending";
      /** Height of the block to which its expiry is deferred. */
      readonly until?: number;
      /** After its expiry: the block time at which its refusal is proposed again, and the wait until then, ms. */
      readonly retryAt?: number;
      readonly backoffMs?: number;
      /** Hash of the last such refusal, hexadecimal. */
      readonly refusal?: string;
      /** Its sender got no acceptance, but has asked for the outcome. */
      readonly isAwaited?: true;
    }
  /** A refusal, or another file, has used up its id. */
  | { readonly kind: "refused"; readonly code: string; readonly message: string }
  /** Its block has settled. Payments with a pending receipt end in later blocks, which the store does not record. */
  | {
      readonly kind: "settled";
      readonly height: number;
      readonly time: number;
      readonly reasons: Uint8Array;
      /** For an outcome that was looked up: the executed message's hash, hexadecimal. `time` is then that of the lookup. */
      readonly adopted?: string;
      /** The reasons of that message's refused records, by position. */
      readonly refusals?: Readonly<Record<number, StatusReason>> | undefined;
    }
  /** This gateway no longer follows it, and has no verdict. A resend starts anew. `isFenced`: its bank has left the chain. */
  | { readonly kind: "lapsed"; readonly isFenced?: true }
  /** The ledger has executed its refusal for expiry, or its dates have closed. */
  | { readonly kind: "expired"; readonly height: number; readonly time: number }
  /** The message is past its expiry, and whether it settled before is not known any more. */
  | { readonly kind: "indeterminate" };

/** Returns a message's state after an event. */
export function nextMessageState(before: MessageState, event: MessageState): MessageState {
  const isOpen = before.kind === "pending" || before.kind === "lapsed";
  return isOpen || (before.kind === "indeterminate" && event.kind === "settled") ? event : before;
}

const isLapsed = ({ kind }: MessageState): boolean => kind === "lapsed";
export const isFenced = (state: MessageState): boolean => state.kind === "lapsed" && state.isFenced === true;
const isPending = ({ kind }: MessageState): boolean => kind === "pending";

/** True if one of the file's messages will get no verdict here, so that only the chain can answer for the file. */
export const hasLapsed = (parts: readonly MessageState[]): boolean => parts.some(isLapsed);

/** True when no message of the file waits for an outcome. */
export const isDone = (parts: readonly MessageState[]): boolean => !parts.some(isPending);
