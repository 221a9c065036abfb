/**
 * Files and what became of their messages, as lines of the intake's journal tell it. A gateway remembers files by all
 * lines one after the other. A file that it remembers no more comes back from its own lines.
 */

import { next, type PartState } from "./message-state.ts";
import type { AnswerRecord, BlockRecord, FileRecord } from "./records.ts";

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
  readonly parts: readonly PartState[];
  /** The file's record, if it is in memory, and its position in the journal. */
  readonly record: FileRecord | undefined;
  readonly position: number;
}

/** One message of a file that this gateway took. */
export interface Part {
  readonly file: FileState;
  readonly institution: number;
  readonly messageId: string;
  readonly part: number;
  /** Hexadecimal. */
  readonly key: string;
  readonly hash: string;
}

/** Identifies a file, message or payment by its institution's name for it. */
export const keyOf = (institution: number, name: string): string => `${institution}/${name}`;

/** What became of a message, as far as its file knows it. */
export const stateOf = ({ file, part }: Part): PartState => file.parts[part]!;

export interface KnownFile extends FileState {
  readonly messages: FileRecord["messages"];
  /** The earliest expiry among the file's messages. */
  readonly firstExpiry: number;
  answered: boolean;
  parts: PartState[];
  record: FileRecord | undefined;
  /** Height of the newest block that changed it. Once that is recorded, the journal has all that is known here. */
  changed: number;
}

export class KnownFiles {
  /** By institution and MsgId. */
  private readonly files = new Map<string, KnownFile>();
  /** By institution and message key. */
  private readonly messages = new Map<string, { readonly file: KnownFile; readonly part: number }>();

  find(institution: number, messageId: string): KnownFile | undefined {
    return this.files.get(keyOf(institution, messageId));
  }

  /** Finds a message by its institution and key, as `keyOf` joins them. */
  part(message: string): Part | undefined {
    const found = this.messages.get(message);
    return found && partOf(found.file, found.part);
  }

  *add(record: FileRecord, position: number): Generator<void, KnownFile> {
    const { institution, messageId, digest, content, expiry, received, messages, payments } = record;
    const file: KnownFile = {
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
      changed: 0,
    };
    this.files.set(keyOf(institution, messageId), file);
    for (const [part, { key }] of messages.entries()) {
      this.messages.set(keyOf(institution, key), { file, part });
      yield;
    }
    return file;
  }

  remove(file: KnownFile): void {
    const { institution, messageId, messages } = file;
    // Another file may have its ids by now.
    if (this.find(institution, messageId) === file) this.files.delete(keyOf(institution, messageId));
    for (const name of messages.map(({ key }) => keyOf(institution, key)))
      if (this.messages.get(name)?.file === file) this.messages.delete(name);
  }

  /** Applies an answer and returns its file, if it is known. */
  answer({ institution, messageId, refusals }: AnswerRecord): KnownFile | undefined {
    const file = this.find(institution, messageId);
    if (file === undefined) return undefined;
    file.answered = true;
    for (const { part, code, message } of refusals) {
      const before = file.parts[part];
      if (before !== undefined) file.parts[part] = next(before, { kind: "refused", code, message });
    }
    return file;
  }

  /** Applies a block's outcomes and returns the files that they changed. */
  block({ height, time, outcomes, expired, untold = [] }: BlockRecord): readonly KnownFile[] {
    const changed = new Map<KnownFile, PartState[]>();
    const change = (institution: number, key: string, event: PartState): void => {
      const found = this.messages.get(keyOf(institution, key));
      if (found === undefined) return;
      const parts = changed.get(found.file) ?? [...found.file.parts];
      const before = parts[found.part]!;
      parts[found.part] = next(before, event);
      if (parts[found.part] !== before) changed.set(found.file, parts);
    };
    for (const [institution, key, reasons] of outcomes) {
      change(institution, key, { kind: "settled", height, time, reasons: Buffer.from(reasons, "base64") });
    }
    for (const [institution, key] of expired) change(institution, key, { kind: "expired", height, time });
    for (const [institution, key] of untold) change(institution, key, { kind: "untold" });
    for (const [file, parts] of changed) file.parts = parts;
    return [...changed.keys()];
  }
}

/** Returns one message of a file. */
export function partOf(file: KnownFile, part: number): Part {
  const { institution, messageId, messages } = file;
  const { key, hash } = messages[part]!;
  return { file, institution, messageId, part, key, hash };
}
