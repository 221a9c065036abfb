/**
 * The record of every file that this gateway signed. It is written before anything is submitted, so that a retry gets
 * the same answer and the status survives a restart. It holds references, hashes and outcomes, and nothing private.
 */

import type { FileState, Part } from "./file-states.ts";
import type { FileRecord, HeardMessage, Refusal } from "./records.ts";

/** One message's outcome: institution, message key in hexadecimal, one reason byte per payment (none: all settled). */
export type Outcome = readonly [institution: number, messageKey: string, reasons: Uint8Array];

export interface SettledMessage {
  readonly outcome: Outcome;
  /** Hash of the message, hexadecimal. */
  readonly hash: string;
}

/** Changes made by one block. */
export interface Taken {
  /** Messages that expired before the block's time. */
  readonly expired: readonly Part[];
  /**
   * Messages whose id the block has with another hash: the same payments in other words, or other payments. Those with
   * a final report are left out.
   */
  readonly rivalled: readonly Part[];
  /** Files of which every message has an outcome now. */
  readonly finished: readonly FileState[];
  /**
   * Records the block durably. Call it in the order of heights, once all that follows from the block is done: until
   * then a restart takes the block again.
   */
  record(): Promise<void>;
}

export interface Intake {
  /** The newest block that is done and recorded; 0 at first. */
  readonly height: number;
  /** The newest block taken; outcomes of later blocks are not known yet. */
  readonly taken: number;
  /** Finds a file until seven days after its expiry, in memory or in the journal. */
  find(institution: number, messageId: string): Promise<FileState | undefined>;
  /** True while a message of this file has no outcome. Such a file is in memory, so asking costs little. */
  isOpen(institution: number, messageId: string): boolean;
  /** Returns the file's record, from memory or disk. */
  record(file: FileState): Promise<FileRecord | undefined>;
  /** Finds the file of a payment by UETR, while the payment is among the newest. */
  findByUetr(
    uetr: string,
  ): { readonly institution: number; readonly messageId: string; readonly payment: number } | undefined;
  /** Returns the UETR, given or derived, of the newest payment with this TxId and debtor's agent, from any gateway. */
  toldAs(institution: number, transactionId: string, debtorAgent?: string): string | undefined;
  /** Remembers messages that other gateways took, as read from the chain. */
  hear(messages: readonly HeardMessage[]): Promise<void>;
  /** True when a message with this key was heard whose payments were all rejected. */
  wasRejected(institution: number, messageKey: string): boolean;
  /** Finds the message with this key among the files of this gateway, like `find`. */
  part(institution: number, messageKey: string): Promise<Part | undefined>;
  /** True when the message with this key is of a file of this gateway, and has no outcome yet. */
  isPending(institution: number, messageKey: string): boolean;
  /** True when a message with this key that is not from this gateway has settled recently. */
  isStranger(institution: number, messageKey: string): boolean;
  /** Records a file. Messages of it that have an outcome through another gateway get it at once. */
  add(record: FileRecord): Promise<void>;
  answer(institution: number, messageId: string, refusals: readonly Refusal[]): Promise<void>;
  /** Records one more outcome of a block that was taken already: the message came through another gateway. */
  catchUp(height: number, time: number, outcome: Outcome): Promise<void>;
  /** Lets a pending message wait for the block at this height, though it has expired before. */
  postpone(part: Part, height: number): void;
  /** Returns the pending messages that have expired at this time of a block, and wait for none above its height. */
  outlived(time: number, height?: number): readonly Part[];
  /**
   * Takes a block's outcomes and expires pending messages by its time; undefined when the block was taken before.
   * `untold`: hashes of messages that may have settled before, in blocks that this gateway never got.
   */
  take(
    height: number,
    time: number,
    messages: readonly SettledMessage[],
    untold?: ReadonlySet<string>,
  ): Taken | undefined;
  close(): Promise<void>;
}
