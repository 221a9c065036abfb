/** Keeps the intake in a journal. Files without an outcome and the newest payments are in memory too. */
import { join } from "node:path";
import { toHex } from "../../protocol/codec/bytes.ts";
import { messageKey } from "../../protocol/codec/payment-message.ts";
import { createRecentMap, type RecentMap } from "../runtime/recent-map.ts";
import { encode, inTurns } from "../runtime/scheduler.ts";
import { type FileState, type KnownFile, KnownFiles, keyOf, type Part, partOf, stateOf } from "./file-states.ts";
import { Heard } from "./foreign-messages.ts";
import { type Journal, linesFrom, openJournal, SEGMENT_BYTES } from "./journal.ts";
import { type JournalIndex, openJournalIndex } from "./journal-index.ts";
import { isDone, isReported, next } from "./message-state.ts";
import {
  type AnswerRecord,
  type BlockRecord,
  type FileRecord,
  type HeardMessage,
  lineOf,
  type Refusal,
  readLine,
} from "./records.ts";
import { createRecall, type Recall } from "./reload.ts";
import type { Intake, Outcome, SettledMessage, Taken } from "./store.ts";

/** How long a file is remembered after its messages expired, ms. */
const RETENTION = 7 * 24 * 60 * 60 * 1000;
/** Files to keep in memory after their outcome: as long as banks are likely to ask for them. Each takes about 2 kB. */
const MOST_FILES = 50_000;
/** Settled messages of other gateways to remember: a bank resends one here soon, or else validators know of it. */
const MOST_STRANGERS = 100_000;
/** Blocks without outcomes are recorded once per this many. */
const QUIET_BLOCKS = 256;

/** Opens the intake in a folder and reads the newest part of its journal. */
export async function openIntake(
  folder: string,
  maxRetainedPayments: number,
  segmentBytes: number = SEGMENT_BYTES,
): Promise<Intake> {
  const journal = await openJournal(folder, segmentBytes);
  let index: JournalIndex | undefined;
  try {
    index = await openJournalIndex(join(folder, "index"), journal, segmentBytes);
    const intake = new JournalledIntake(journal, index, maxRetainedPayments, Math.ceil(segmentBytes / 1024));
    await intake.replay();
    return intake;
  } catch (error) {
    await Promise.allSettled([journal.close(), index?.close()]);
    throw error;
  }
}

class JournalledIntake implements Intake {
  private readonly journal: Journal;
  private readonly index: JournalIndex;
  private readonly recall: Recall;
  private readonly maxRetained: number;
  /** What the journal tells of a message within so many bytes after its file's record is found without the index. */
  private readonly near: number;
  /** Files in memory: the open ones, and those with their record in memory. */
  private readonly known = new KnownFiles();
  /**
   * Files that wait for an outcome, or for its line in the journal, by the position of their record, oldest first;
   * undefined while a file is being added.
   */
  private readonly open = new Map<number, KnownFile | undefined>();
  private readonly uetrs: RecentMap<{ institution: number; messageId: string; payment: number }>;
  /** Messages that settled through other gateways, by institution and message key, with their block. */
  private readonly strangers = createRecentMap<{ height: number; time: number; message: SettledMessage }>(
    MOST_STRANGERS,
  );
  private readonly heard: Heard;
  /** Files with their record in memory, oldest first. */
  private readonly retained: KnownFile[] = [];
  private retainedPayments = 0;
  private isTidying = false;
  /** The latest time of a block or of a file's arrival, ms since the Unix epoch. */
  private time = 0;
  /** The newest block taken, and the newest that the journal records as done. */
  taken = 0;
  private written = 0;
  height = 0;

  constructor(journal: Journal, index: JournalIndex, maxRetained: number, near: number) {
    this.journal = journal;
    this.index = index;
    this.recall = createRecall(journal, index, near);
    this.maxRetained = maxRetained;
    this.near = near;
    this.uetrs = createRecentMap(maxRetained);
    this.heard = new Heard(maxRetained);
  }

  async replay(): Promise<void> {
    const from = Math.max(this.journal.start, this.index.recent(this.maxRetained));
    for await (const { json, position } of linesFrom(this.journal, from)) {
      const line = await inTurns(readLine(json));
      if (line.kind === "file") await this.keep(line, position);
      else if (line.kind === "heard") {
        this.index.count(position, line.payments.length);
        await inTurns(this.heard.add(line));
      } else if (line.kind === "answer") this.applyAnswer(line, position);
      else {
        this.noteBlock(line, position);
        this.closeDone(this.known.block(line));
        this.height = Math.max(this.height, line.done ?? line.height);
        this.time = Math.max(this.time, line.time);
      }
    }
    this.taken = this.height;
    this.written = this.height;
  }

  async find(institution: number, messageId: string): Promise<FileState | undefined> {
    const file =
      this.known.find(institution, messageId) ??
      (await this.recall(institution, firstMessage(institution, messageId)))?.find(institution, messageId);
    return file && this.isKept(file) ? file : undefined;
  }

  isOpen(institution: number, messageId: string): boolean {
    const file = this.known.find(institution, messageId);
    return file !== undefined && !isDone(file.parts);
  }

  async part(institution: number, key: string): Promise<Part | undefined> {
    const message = keyOf(institution, key);
    const part = this.known.part(message) ?? (await this.recall(institution, message))?.part(message);
    return part && this.isKept(part.file) ? part : undefined;
  }

  private isKept({ expiry, position }: FileState): boolean {
    return this.isRecent(expiry) || this.open.has(position);
  }

  /** False once a message id from that time may be used again. */
  private isRecent(time: number): boolean {
    return time + RETENTION > this.time;
  }

  async record({ record, position }: FileState): Promise<FileRecord | undefined> {
    if (record !== undefined) return record;
    const [line] = (await this.journal.read(position, 1)) ?? [];
    const read = line === undefined ? undefined : await inTurns(readLine(line.json));
    return read?.kind === "file" ? read : undefined;
  }

  findByUetr(uetr: string): { institution: number; messageId: string; payment: number } | undefined {
    return this.uetrs.get(uetr);
  }

  toldAs(institution: number, transactionId: string, debtorAgent?: string): string | undefined {
    return this.heard.toldAs(institution, transactionId, debtorAgent);
  }

  wasRejected(institution: number, key: string): boolean {
    return this.heard.outcome(institution, key) !== undefined;
  }

  async hear(messages: readonly HeardMessage[]): Promise<void> {
    const heard = messages.map(
      ({ institution, payments, outcome }) => ({ kind: "heard", institution, payments, outcome }) as const,
    );
    const position = await this.journal.append(await Promise.all(heard.map((one) => inTurns(encode(lineOf(one))))));
    const payments = heard.reduce((sum, one) => sum + one.payments.length, 0);
    this.index.count(position, payments);
    for (const one of heard) await inTurns(this.heard.add(one));
    await this.tidy();
  }

  isPending(institution: number, key: string): boolean {
    const part = this.known.part(keyOf(institution, key));
    return part !== undefined && stateOf(part).kind === "pending";
  }

  isStranger(institution: number, key: string): boolean {
    const known = this.strangers.get(keyOf(institution, key));
    return known !== undefined && this.isRecent(known.time);
  }

  async add(record: FileRecord): Promise<void> {
    await this.keep(record, await this.journal.append([await inTurns(encode(lineOf({ kind: "file", ...record })))]));
    const { institution } = record;
    for (const { key, hash, paid } of record.messages) {
      const known = this.strangers.get(keyOf(institution, key));
      const heard = this.heard.outcome(institution, key);
      if (known?.message.hash === hash) await this.catchUp(known.height, known.time, known.message.outcome);
      else if (heard !== undefined && paid?.startsWith(heard.paid) && this.isRecent(heard.time))
        await this.catchUp(heard.height, heard.time, [institution, key, Buffer.from(heard.reasons, "base64")]);
    }
  }

  async answer(institution: number, messageId: string, refusals: readonly Refusal[]): Promise<void> {
    const answer = { institution, messageId, refusals: [...refusals] };
    this.applyAnswer(answer, await this.journal.append([JSON.stringify({ kind: "answer", ...answer })]));
  }

  async catchUp(height: number, time: number, [institution, key, reasons]: Outcome): Promise<void> {
    // A later block brings its outcomes when it is taken.
    if (height > this.taken) return;
    const part = await this.part(institution, key);
    const state = part && stateOf(part);
    if (state === undefined || next(state, { kind: "settled", height, time, reasons }) === state) return;
    const outcomes: BlockRecord["outcomes"] = [[institution, key, Buffer.from(reasons).toString("base64")]];
    const block: BlockRecord = { height, time, outcomes, expired: [], done: this.height };
    await this.write(block);
    this.closeDone(this.known.block(block));
  }

  take(
    height: number,
    time: number,
    messages: readonly SettledMessage[],
    untold: ReadonlySet<string> = new Set(),
  ): Taken | undefined {
    if (height <= this.taken) return undefined;
    const known: Outcome[] = [];
    const rivalled: Part[] = [];
    for (const message of messages) {
      const { outcome, hash } = message;
      const name = keyOf(outcome[0], outcome[1]);
      const part = this.known.part(name);
      if (part?.hash === hash) known.push(outcome);
      else this.strangers.set(name, { height, time, message });
      if (part !== undefined && part.hash !== hash) rivalled.push(part);
    }
    const settled = new Set(known.map(([institution, key]) => keyOf(institution, key)));
    const isTold = ({ institution, key }: Part) => settled.has(keyOf(institution, key));
    const outlived = this.outlived(time, height).filter((part) => !isTold(part));
    const expired = outlived.filter(({ hash }) => !untold.has(hash));
    const others = outlived.filter(({ hash }) => untold.has(hash));
    const block: BlockRecord = {
      height,
      time,
      outcomes: known.map(([institution, key, reasons]) => [institution, key, Buffer.from(reasons).toString("base64")]),
      expired: expired.map(({ institution, key }) => [institution, key]),
      ...(others.length > 0 && { untold: others.map(({ institution, key }) => [institution, key]) }),
    };
    const changed = this.known.block(block);
    for (const file of changed) file.changed = height;
    this.taken = height;
    this.time = Math.max(this.time, time);
    const finished = changed.filter(({ parts }) => isDone(parts));
    return {
      finished,
      expired,
      rivalled: rivalled.filter((part) => !isReported(stateOf(part))),
      record: () => this.recordBlock(block, changed),
    };
  }

  private async recordBlock(block: BlockRecord, changed: readonly KnownFile[]): Promise<void> {
    const { height, outcomes, expired, untold = [] } = block;
    const quiet = outcomes.length + expired.length + untold.length === 0;
    if (!quiet || height - this.written >= QUIET_BLOCKS) {
      await this.write(block);
      this.written = height;
    } else {
      // Rejects if a file could not be written before: only the next start can take files again.
      await this.journal.append([]);
    }
    this.height = height;
    this.closeDone(changed);
    await this.tidy();
  }

  private async write(block: BlockRecord): Promise<void> {
    this.noteBlock(block, await this.journal.append([JSON.stringify({ kind: "block", ...block })]));
  }

  async close(): Promise<void> {
    await this.journal.close();
    await this.index.close();
  }

  postpone({ institution, messageId, part }: Part, height: number): void {
    const parts = this.known.find(institution, messageId)?.parts;
    if (parts?.[part]?.kind === "pending") parts[part] = { kind: "pending", until: height };
  }

  outlived(time: number, height = Number.POSITIVE_INFINITY): readonly Part[] {
    const outlived: Part[] = [];
    for (const file of this.open.values()) {
      if (file === undefined || file.firstExpiry >= time) continue;
      for (const [part, state] of file.parts.entries()) {
        const isExpired = (file.messages[part]?.expiry ?? file.expiry) < time;
        if (isExpired && state.kind === "pending" && (state.until ?? 0) <= height) outlived.push(partOf(file, part));
      }
    }
    return outlived;
  }

  /** Remembers a file whose record is in the journal. */
  private async keep(record: FileRecord, position: number): Promise<void> {
    // At once, because other lines follow: nobody may take this part of the journal for done meanwhile.
    this.open.set(position, undefined);
    this.index.count(position, record.payments.length, record.expiry);
    this.time = Math.max(this.time, record.received);
    await inTurns(this.remember(record, position));
  }

  private *remember(record: FileRecord, position: number): Generator<void, void> {
    const { institution, messageId, payments, messages } = record;
    for (const [at, payment] of payments.entries()) {
      const { uetr, refused } = payment;
      if (uetr !== undefined && refused === undefined) {
        this.uetrs.set(uetr, { institution, messageId, payment: at });
        this.heard.refer(institution, payment);
      }
      yield;
    }
    for (const { key } of messages) {
      this.index.note(keyOf(institution, key), position);
      yield;
    }
    const file = yield* this.known.add(record, position);
    this.open.set(position, file);
    this.retained.push(file);
    this.retainedPayments += file.payments;
    const isFull = () => this.retainedPayments > this.maxRetained || this.retained.length > MOST_FILES;
    while (isFull() && this.retained.length > 1) this.release(this.retained.shift()!);
    // A block may have settled it meanwhile, through another gateway.
    this.closeDone([file]);
  }

  private release(file: KnownFile): void {
    this.retainedPayments -= file.payments;
    file.record = undefined;
    if (!this.open.has(file.position)) this.known.remove(file);
  }

  /** Closes files whose messages all have an outcome in the journal. */
  private closeDone(files: readonly KnownFile[]): void {
    for (const file of files) {
      if (!isDone(file.parts) || file.changed > this.height) continue;
      this.open.delete(file.position);
      if (file.record === undefined) this.known.remove(file);
    }
  }

  private applyAnswer(answer: AnswerRecord, position: number): void {
    this.note(firstMessage(answer.institution, answer.messageId), position);
    const file = this.known.answer(answer);
    if (file !== undefined) this.closeDone([file]);
  }

  private noteBlock({ outcomes, expired, untold = [] }: BlockRecord, position: number): void {
    for (const [institution, key] of [...outcomes, ...expired, ...untold]) this.note(keyOf(institution, key), position);
  }

  private note(message: string, position: number): void {
    const recorded = this.known.part(message)?.file.position ?? Number.NEGATIVE_INFINITY;
    if (position - recorded >= this.near) this.index.note(message, position);
  }

  /**
   * Saves the index of what is done, and drops what nobody needs any more. An error, as on a full disk, has to end the
   * gateway, because only the next start can go on: call it where blocks are followed, not for a sender's file.
   */
  private async tidy(): Promise<void> {
    // Done is what lies before the oldest open file.
    const [done = this.journal.end] = this.open.keys();
    if (this.isTidying || !this.index.isDue(done)) return;
    this.isTidying = true;
    // A start reads only what follows, and an earlier release all that is left: both have to find the height.
    const { height, time } = this;
    await this.journal.append([JSON.stringify({ kind: "block", height, time, outcomes: [], expired: [] })]);
    await this.index.save(done);
    await this.journal.dropBefore(await this.index.drop(Math.max(0, this.time - RETENTION), this.maxRetained));
    this.isTidying = false;
  }
}

/** Identifies the first message of a file, under which the journal's index has the file. */
const firstMessage = (institution: number, messageId: string): string =>
  keyOf(institution, toHex(messageKey(messageId)));
