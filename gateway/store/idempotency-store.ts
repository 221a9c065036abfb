/**
 * The idempotency store: a record of every file that this gateway signed. It is written before submission, so a retry
 * gets the same response and the status survives a restart. It holds references, hashes and outcomes, and nothing
 * private.
 */

import type { FilePart, FileState } from "./file-states.ts";
import type { FileRecord, FileReferences, ForeignMessage, Refusal } from "./journal-record-types.ts";
import type { PaymentQuery, RecentPayment } from "./recent-payments.ts";

/** One message's outcome: institution, message key in hexadecimal, one reason byte per payment (none: all settled). */
export type Outcome = readonly [institution: number, messageKey: string, reasons: Uint8Array];

export interface SettledMessage {
  readonly outcome: Outcome;
  /** Hash of the message, hexadecimal. */
  readonly hash: string;
}

/** Changes made by one block. */
export interface AppliedBlock {
  /** Messages that expired before the block's time. */
  readonly expired: readonly FilePart[];
  /**
   * Messages whose id appears in the block with another hash: an equivalent message, or different payments. Excludes
   * those with a final report.
   */
  readonly conflicting: readonly FilePart[];
  /** Files of which every message has an outcome now. */
  readonly finished: readonly FileState[];
  /**
   * Records the block durably. Call it in height order, once all the block's effects are complete: until then a restart
   * reapplies the block.
   */
  commit(): Promise<void>;
}

export interface Store {
  /** The newest block that is fully processed and committed; 0 at first. */
  readonly height: number;
  /** The newest block applied; outcomes of later blocks are not known yet. */
  readonly appliedHeight: number;
  /** Finds a file until seven days after its expiry, in memory or in the journal. */
  find(institution: number, messageId: string): Promise<FileState | undefined>;
  /** True while a message of this file has no outcome. Such files are in memory, so this is cheap. */
  isOpen(institution: number, messageId: string): boolean;
  /** Returns the file's record, from memory or disk. */
  loadRecord(file: FileState): Promise<FileRecord | undefined>;
  /** Finds the file of a payment by UETR, while the payment is among the newest. */
  findByUetr(institution: number, uetr: string): { readonly messageId: string; readonly payment: number } | undefined;
  /** Searches the newest payments that any gateway submitted, or those of files that this one refused; newest first. */
  search(
    among: "submitted" | "refused",
    institution: number,
    query: PaymentQuery,
    limit: number,
  ): Promise<readonly RecentPayment[]>;
  /** Records a file that was refused as a whole, for status requests. */
  addRefusedFile(file: FileReferences): Promise<void>;
  /** Records messages that other gateways submitted, as read from the chain. */
  addForeignMessages(messages: readonly ForeignMessage[]): Promise<void>;
  /** True if a foreign message with this key had all its payments rejected. */
  wasRejected(institution: number, messageKey: string): boolean;
  /** Finds the message with this key among the files of this gateway, like `find`. */
  part(institution: number, messageKey: string): Promise<FilePart | undefined>;
  /** True if the message with this key belongs to a file of this gateway and has no outcome yet. */
  isPending(institution: number, messageKey: string): boolean;
  /** True if a message with this key recently settled through another gateway. */
  isSettledElsewhere(institution: number, messageKey: string): boolean;
  /** Records a file. Messages of it that have an outcome through another gateway get it at once. */
  add(record: FileRecord): Promise<void>;
  recordResponse(institution: number, messageId: string, refusals: readonly Refusal[]): Promise<void>;
  /** Records a further outcome for an already applied block: the message came through another gateway. */
  adoptOutcome(height: number, time: number, outcome: Outcome): Promise<void>;
  /** Keeps an expired message pending until the block at this height. */
  deferExpiry(part: FilePart, height: number): void;
  /** Returns the pending messages that have expired at this block time and are not deferred beyond its height. */
  findExpired(time: number, height?: number): readonly FilePart[];
  /**
   * Applies a block's outcomes and expires pending messages by its time; undefined if it was already applied. `indeterminate`:
   * hashes of messages that may have settled in blocks that this gateway never received.
   */
  applyBlock(
    height: number,
    time: number,
    messages: readonly SettledMessage[],
    indeterminate?: ReadonlySet<string>,
  ): AppliedBlock | undefined;
  close(): Promise<void>;
}
