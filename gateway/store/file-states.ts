/**
 * State of files and their messages, derived by applying the lines of the store's journal in order. A file that was
 * evicted from memory is rebuilt from its own lines.
 */

import type { BlockRecord, FileRecord, ResponseRecord } from "./journal-record-types.ts";
import { type MessageState, nextMessageState } from "./message-state.ts";

/** A file with the state of its messages. */
export interface FileState {
  readonly institution: number;
  readonly messageId: string;
  readonly digest: string;
  readonly content: string | undefined;
  /** ms since the Unix epoch. */
  readonly received: number;
  readonly expiry: number;
  /** True once every message was accepted or refused, which fixes the answer to the sender. */
  readonly answered: boolean;
  /** Number of its payments, the refused ones included. */
  readonly payments: number;
  readonly parts: readonly MessageState[];
  /** The file's record, if it is in memory, and its position in the journal. */
  readonly record: FileRecord | undefined;
  readonly position: number;
}

/** One message of a file that this gateway accepted. */
export interface FilePart {
  readonly file: FileState;
  readonly institution: number;
  readonly messageId: string;
  readonly part: number;
  /** Hexadecimal. */
  readonly key: string;
  readonly hash: string;
}

/** Scopes the id of a file, message or payment to its institution. */
export const keyOf = (institution: number, name: string): string => `${institution}/${name}`;

/** A message's state, as recorded in its file. */
export const stateOf = ({ file, part }: FilePart): MessageState => file.parts[part]!;

export interface MutableFileState extends FileState {
  readonly messages: FileRecord["messages"];
  /** The earliest expiry among the file's messages. */
  readonly firstExpiry: number;
  answered: boolean;
  parts: MessageState[];
  record: FileRecord | undefined;
  /** Height of the newest block that changed it. Once that block is committed, this state is durable. */
  changedAtHeight: number;
}

export class FileStates {
  /** By institution and MsgId. */
  private readonly files = new Map<string, MutableFileState>();
  /** By institution and message key. */
  private readonly messages = new Map<string, { readonly file: MutableFileState; readonly part: number }>();

  find(institution: number, messageId: string): MutableFileState | undefined {
    return this.files.get(keyOf(institution, messageId));
  }

  /** Finds a message by its institution and key, as `keyOf` joins them. */
  part(message: string): FilePart | undefined {
    const found = this.messages.get(message);
    return found && partOf(found.file, found.part);
  }

  *add(record: FileRecord, position: number): Generator<void, MutableFileState> {
    const { institution, messageId, digest, content, expiry, received, messages, payments } = record;
    const file: MutableFileState = {
      institution,
      messageId,
      digest,
      content,
      expiry,
      received,
      messages,
      firstExpiry: messages.reduce((first, { expiry: own = first }) => Math.min(first, own), expiry),
      position,
      payments: payments.length,
      answered: false,
      parts: messages.map(() => ({ kind: "pending" })),
      record,
      changedAtHeight: 0,
    };
    this.files.set(keyOf(institution, messageId), file);
    for (const [part, { key }] of messages.entries()) {
      this.messages.set(keyOf(institution, key), { file, part });
      yield;
    }
    return file;
  }

  remove(file: MutableFileState): void {
    const { institution, messageId, messages } = file;
    // Another file may have its ids by now.
    if (this.find(institution, messageId) === file) this.files.delete(keyOf(institution, messageId));
    for (const name of messages.map(({ key }) => keyOf(institution, key)))
      if (this.messages.get(name)?.file === file) this.messages.delete(name);
  }

  /** Applies a response record and returns its file, if known. */
  applyResponse({ institution, messageId, refusals }: ResponseRecord): MutableFileState | undefined {
    const file = this.find(institution, messageId);
    if (file === undefined) return undefined;
    file.answered = true;
    for (const { part, code, message } of refusals) {
      const before = file.parts[part];
      if (before !== undefined) file.parts[part] = nextMessageState(before, { kind: "refused", code, message });
    }
    return file;
  }

  /** Applies a block's outcomes and returns the files that they changed. */
  applyBlock({ height, time, outcomes, expired, indeterminate = [] }: BlockRecord): readonly MutableFileState[] {
    const changed = new Map<MutableFileState, MessageState[]>();
    const change = (institution: number, key: string, event: MessageState): void => {
      const found = this.messages.get(keyOf(institution, key));
      if (found === undefined) return;
      const parts = changed.get(found.file) ?? [...found.file.parts];
      const before = parts[found.part]!;
      parts[found.part] = nextMessageState(before, event);
      if (parts[found.part] !== before) changed.set(found.file, parts);
    };
    for (const [institution, key, reasons] of outcomes) {
      change(institution, key, { kind: "settled", height, time, reasons: Buffer.from(reasons, "base64") });
    }
    for (const [institution, key] of expired) change(institution, key, { kind: "expired", height, time });
    for (const [institution, key] of indeterminate) change(institution, key, { kind: "indeterminate" });
    for (const [file, parts] of changed) file.parts = parts;
    return [...changed.keys()];
  }
}

/** Returns one message of a file. */
export function partOf(file: MutableFileState, part: number): FilePart {
  const { institution, messageId, messages } = file;
  const { key, hash } = messages[part]!;
  return { file, institution, messageId, part, key, hash };
}
