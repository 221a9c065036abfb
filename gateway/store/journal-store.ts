/** The store, backed by a journal. Files without an outcome and the newest payments are also cached in memory. */
import { join } from "node:path";
import type { LRUCache } from "lru-cache";
import { createCache } from "../../lib/cache.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { messageKey } from "../../protocol/codec/payment-message.ts";
import { encodeChunks, runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { createReloader, type Reloader } from "./evicted-file-loader.ts";
import {
  type FilePart,
  type FileState,
  FileStates,
  keyOf,
  type MutableFileState,
  partOf,
  stateOf,
} from "./file-states.ts";
import type { AppliedBlock, Outcome, SettledMessage, Store } from "./idempotency-store.ts";
import { type Journal, linesFrom, openJournal, SEGMENT_BYTES } from "./journal.ts";
import { type JournalIndex, openJournalIndex } from "./journal-index.ts";
import {
  type BlockRecord,
  type FileRecord,
  type FileReferences,
  type ForeignMessage,
  parseLine,
  type Refusal,
  type ResponseRecord,
  serializeLine,
} from "./journal-record-types.ts";
import { isDone, isReported, nextMessageState } from "./message-state.ts";
import { type PaymentQuery, RecentPayments } from "./recent-payments.ts";

/** How long a file is remembered after its messages expired, ms. */
const RETENTION_MS = 7 * 24 * 60 * 60 * 1000;
/** Completed files to cache, for as long as banks are likely to query them. Each takes about 2 kB. */
const MAX_CACHED_FILES = 50_000;
/** Other gateways' settled messages to cache. A bank retries soon; later, validators detect the duplicate. */
const MAX_SETTLED_ELSEWHERE = 100_000;
/** Payment references kept beyond the configured number, so that a small limit still covers recent messages. */
const SPARE_REFERENCES = 16_384;
/** Blocks without outcomes are recorded once per this many. */
const EMPTY_BLOCK_INTERVAL = 256;

/** Opens the store in a folder and replays the newest part of its journal. */
export async function openStore(
  folder: string,
  maxRetainedPayments: number,
  segmentBytes: number = SEGMENT_BYTES,
): Promise<Store> {
  const journal = await openJournal(folder, segmentBytes);
  let index: JournalIndex | undefined;
  try {
    index = await openJournalIndex(join(folder, "index"), journal, segmentBytes);
    const store = new JournalStore(journal, index, maxRetainedPayments, Math.ceil(segmentBytes / 1024));
    await store.replay();
    return store;
  } catch (error) {
    await Promise.allSettled([journal.close(), index?.close()]);
    throw error;
  }
}

type ReferencesLine = ForeignMessage & { readonly kind: "foreign" | "refused" };

class JournalStore implements Store {
  private readonly journal: Journal;
  private readonly index: JournalIndex;
  private readonly reload: Reloader;
  private readonly maxRetained: number;
  /** Lines within this many bytes after their file's record are found by scanning, without the index. */
  private readonly scanBytes: number;
  /** Files in memory: the open ones, and those with their record in memory. */
  private readonly states = new FileStates();
  /**
   * Files that wait for an outcome, or for its line in the journal, by the position of their record, oldest first;
   * undefined while a file is being added.
   */
  private readonly open = new Map<number, MutableFileState | undefined>();
  /** By institution and UETR. */
  private readonly uetrs: LRUCache<string, { messageId: string; payment: number }>;
  /** Messages that settled through other gateways, by institution and message key, with their block. */
  private readonly settledElsewhere = createCache<string, { height: number; time: number; message: SettledMessage }>(
    MAX_SETTLED_ELSEWHERE,
  );
  private readonly recent: Readonly<Record<"submitted" | "refused", RecentPayments>>;
  /**
   * Outcomes of other gateways' messages by institution and key, starting with the first that rejected all payments.
   * The chain does not keep such a message's id, so it would execute the payments on a retry.
   */
  private readonly rejectedElsewhere: LRUCache<string, NonNullable<ForeignMessage["outcome"]>>;
  /** Files with their record in memory, oldest first. */
  private readonly retained: MutableFileState[] = [];
  private retainedPayments = 0;
  private isCompacting = false;
  /** The latest time of a block or of a file's arrival, ms since the Unix epoch. */
  private time = 0;
  /** The newest block applied, and the newest that the journal records as complete. */
  appliedHeight = 0;
  private writtenHeight = 0;
  height = 0;

  constructor(journal: Journal, index: JournalIndex, maxRetained: number, scanBytes: number) {
    this.journal = journal;
    this.index = index;
    this.reload = createReloader(journal, index, scanBytes);
    this.maxRetained = maxRetained;
    this.scanBytes = scanBytes;
    const capacity = maxRetained + SPARE_REFERENCES;
    this.uetrs = createCache(capacity);
    this.rejectedElsewhere = createCache(capacity);
    this.recent = { submitted: new RecentPayments(capacity), refused: new RecentPayments(capacity) };
  }

  async replay(): Promise<void> {
    const from = Math.max(this.journal.start, this.index.replayStart(this.maxRetained));
    for await (const { json, position } of linesFrom(this.journal, from)) {
      const line = await runCooperatively(parseLine(json));
      if (line.kind === "file") await this.registerFile(line, position);
      else if (line.kind === "foreign" || line.kind === "refused") await this.cacheReferences([line], position);
      else if (line.kind === "answer") this.applyResponse(line, position);
      else {
        this.indexBlock(line, position);
        this.closeCompleted(this.states.applyBlock(line));
        this.height = Math.max(this.height, line.done ?? line.height);
        this.time = Math.max(this.time, line.time);
      }
    }
    this.appliedHeight = this.height;
    this.writtenHeight = this.height;
  }

  async find(institution: number, messageId: string): Promise<FileState | undefined> {
    const file =
      this.states.find(institution, messageId) ??
      (await this.reload(institution, firstMessageKey(institution, messageId)))?.find(institution, messageId);
    return file && this.isRetained(file) ? file : undefined;
  }

  isOpen(institution: number, messageId: string): boolean {
    const file = this.states.find(institution, messageId);
    return file !== undefined && !isDone(file.parts);
  }

  async part(institution: number, key: string): Promise<FilePart | undefined> {
    const message = keyOf(institution, key);
    const part = this.states.part(message) ?? (await this.reload(institution, message))?.part(message);
    return part && this.isRetained(part.file) ? part : undefined;
  }

  private isRetained({ expiry, position }: FileState): boolean {
    return this.isRecent(expiry) || this.open.has(position);
  }

  /** False once a message id from that time may be used again. */
  private isRecent(time: number): boolean {
    return time + RETENTION_MS > this.time;
  }

  async loadRecord({ record, position }: FileState): Promise<FileRecord | undefined> {
    if (record !== undefined) return record;
    const [line] = (await this.journal.read(position, 1)) ?? [];
    const read = line === undefined ? undefined : await runCooperatively(parseLine(line.json));
    return read?.kind === "file" ? read : undefined;
  }

  findByUetr(institution: number, uetr: string): { messageId: string; payment: number } | undefined {
    return this.uetrs.peek(keyOf(institution, uetr));
  }

  search(among: "submitted" | "refused", institution: number, query: PaymentQuery, limit: number) {
    return runCooperatively(this.recent[among].search(institution, query, limit));
  }

  wasRejected(institution: number, key: string): boolean {
    return this.rejectedElsewhere.has(keyOf(institution, key));
  }

  addRefusedFile(file: FileReferences): Promise<void> {
    return this.addReferences("refused", [file]);
  }

  async addForeignMessages(messages: readonly ForeignMessage[]): Promise<void> {
    await this.addReferences("foreign", messages);
    await this.compact();
  }

  private async addReferences(kind: ReferencesLine["kind"], files: readonly ForeignMessage[]): Promise<void> {
    const lines = files.map(({ institution, messageId, version, received, payments, outcome }) => {
      return { kind, institution, messageId, version, received, payments, outcome };
    });
    const encoded = await Promise.all(lines.map((one) => runCooperatively(encodeChunks(serializeLine(one)))));
    await this.cacheReferences(lines, await this.journal.append(encoded));
  }

  private async cacheReferences(lines: readonly ReferencesLine[], position: number): Promise<void> {
    const payments = lines.reduce((sum, one) => sum + one.payments.length, 0);
    this.index.count(position, payments);
    for (const line of lines) {
      if (line.outcome) this.rejectedElsewhere.set(keyOf(line.institution, line.outcome.key), line.outcome);
      await runCooperatively(this.recent[line.kind === "refused" ? "refused" : "submitted"].add(line));
    }
  }

  isPending(institution: number, key: string): boolean {
    const part = this.states.part(keyOf(institution, key));
    return part !== undefined && stateOf(part).kind === "pending";
  }

  isSettledElsewhere(institution: number, key: string): boolean {
    const known = this.settledElsewhere.peek(keyOf(institution, key));
    return known !== undefined && this.isRecent(known.time);
  }

  async add(record: FileRecord): Promise<void> {
    await this.registerFile(
      record,
      await this.journal.append([await runCooperatively(encodeChunks(serializeLine({ kind: "file", ...record })))]),
    );
    const { institution } = record;
    for (const { key, hash, paid } of record.messages) {
      const known = this.settledElsewhere.peek(keyOf(institution, key));
      const foreign = this.rejectedElsewhere.peek(keyOf(institution, key));
      if (known?.message.hash === hash) await this.adoptOutcome(known.height, known.time, known.message.outcome);
      else if (foreign !== undefined && paid === foreign.paid && this.isRecent(foreign.time))
        await this.adoptOutcome(foreign.height, foreign.time, [
          institution,
          key,
          Buffer.from(foreign.reasons, "base64"),
        ]);
    }
  }

  async recordResponse(institution: number, messageId: string, refusals: readonly Refusal[]): Promise<void> {
    const answer = { institution, messageId, refusals: [...refusals] };
    this.applyResponse(answer, await this.journal.append([JSON.stringify({ kind: "answer", ...answer })]));
  }

  async adoptOutcome(height: number, time: number, [institution, key, reasons]: Outcome): Promise<void> {
    // A later block's outcomes are recorded when it is applied.
    if (height > this.appliedHeight) return;
    const part = await this.part(institution, key);
    const state = part && stateOf(part);
    if (state === undefined || nextMessageState(state, { kind: "settled", height, time, reasons }) === state) return;
    const outcomes: BlockRecord["outcomes"] = [[institution, key, Buffer.from(reasons).toString("base64")]];
    const block: BlockRecord = { height, time, outcomes, expired: [], done: this.height };
    await this.write(block);
    this.closeCompleted(this.states.applyBlock(block));
  }

  applyBlock(
    height: number,
    time: number,
    messages: readonly SettledMessage[],
    indeterminate: ReadonlySet<string> = new Set(),
  ): AppliedBlock | undefined {
    if (height <= this.appliedHeight) return undefined;
    const known: Outcome[] = [];
    const conflicting: FilePart[] = [];
    for (const message of messages) {
      const { outcome, hash } = message;
      const name = keyOf(outcome[0], outcome[1]);
      const part = this.states.part(name);
      if (part?.hash === hash) known.push(outcome);
      else this.settledElsewhere.set(name, { height, time, message });
      if (part !== undefined && part.hash !== hash) conflicting.push(part);
    }
    const settled = new Set(known.map(([institution, key]) => keyOf(institution, key)));
    const hasOutcome = ({ institution, key }: FilePart) => settled.has(keyOf(institution, key));
    const overdue = this.findExpired(time, height).filter((part) => !hasOutcome(part));
    const expired = overdue.filter(({ hash }) => !indeterminate.has(hash));
    const others = overdue.filter(({ hash }) => indeterminate.has(hash));
    const block: BlockRecord = {
      height,
      time,
      outcomes: known.map(([institution, key, reasons]) => [institution, key, Buffer.from(reasons).toString("base64")]),
      expired: expired.map(({ institution, key }) => [institution, key]),
      ...(others.length > 0 && { indeterminate: others.map(({ institution, key }) => [institution, key]) }),
    };
    const changed = this.states.applyBlock(block);
    for (const file of changed) file.changedAtHeight = height;
    this.appliedHeight = height;
    this.time = Math.max(this.time, time);
    const finished = changed.filter(({ parts }) => isDone(parts));
    return {
      finished,
      expired,
      conflicting: conflicting.filter((part) => !isReported(stateOf(part))),
      commit: () => this.recordBlock(block, changed),
    };
  }

  private async recordBlock(block: BlockRecord, changed: readonly MutableFileState[]): Promise<void> {
    const { height, outcomes, expired, indeterminate = [] } = block;
    const isEmpty = outcomes.length + expired.length + indeterminate.length === 0;
    if (!isEmpty || height - this.writtenHeight >= EMPTY_BLOCK_INTERVAL) {
      await this.write(block);
      this.writtenHeight = height;
    } else {
      // Rejects if an earlier write failed: only a restart lets the gateway accept files again.
      await this.journal.append([]);
    }
    this.height = height;
    this.closeCompleted(changed);
    await this.compact();
  }

  private async write(block: BlockRecord): Promise<void> {
    this.indexBlock(block, await this.journal.append([JSON.stringify({ kind: "block", ...block })]));
  }

  async close(): Promise<void> {
    await this.journal.close();
    await this.index.close();
  }

  deferExpiry({ institution, messageId, part }: FilePart, height: number): void {
    const parts = this.states.find(institution, messageId)?.parts;
    if (parts?.[part]?.kind === "pending") parts[part] = { kind: "pending", until: height };
  }

  findExpired(time: number, height = Number.POSITIVE_INFINITY): readonly FilePart[] {
    const expired: FilePart[] = [];
    for (const file of this.open.values()) {
      if (file === undefined || file.firstExpiry >= time) continue;
      for (const [part, state] of file.parts.entries()) {
        const isExpired = (file.messages[part]?.expiry ?? file.expiry) < time;
        if (isExpired && state.kind === "pending" && (state.until ?? 0) <= height) expired.push(partOf(file, part));
      }
    }
    return expired;
  }

  /** Caches and indexes a file whose record is in the journal. */
  private async registerFile(record: FileRecord, position: number): Promise<void> {
    // Synchronously, because other lines follow: compaction must not treat this part of the journal as complete.
    this.open.set(position, undefined);
    this.index.count(position, record.payments.length, record.expiry);
    this.time = Math.max(this.time, record.received);
    await runCooperatively(this.cacheFile(record, position));
  }

  private *cacheFile(record: FileRecord, position: number): Generator<void, void> {
    const { institution, messageId, payments, messages } = record;
    for (const [at, { uetr, refused }] of payments.entries()) {
      const key = uetr && keyOf(institution, uetr);
      // A refusal does not hide an attempt that may settle.
      if (key && (refused === undefined || !this.uetrs.has(key))) this.uetrs.set(key, { messageId, payment: at });
      yield;
    }
    yield* this.recent.submitted.add(record);
    for (const { key } of messages) {
      this.index.add(keyOf(institution, key), position);
      yield;
    }
    const file = yield* this.states.add(record, position);
    this.open.set(position, file);
    this.retained.push(file);
    this.retainedPayments += file.payments;
    const isFull = () => this.retainedPayments > this.maxRetained || this.retained.length > MAX_CACHED_FILES;
    while (isFull() && this.retained.length > 1) this.evictFile(this.retained.shift()!);
    // A block may have settled it meanwhile, through another gateway.
    this.closeCompleted([file]);
  }

  private evictFile(file: MutableFileState): void {
    this.retainedPayments -= file.payments;
    file.record = undefined;
    if (!this.open.has(file.position)) this.states.remove(file);
  }

  /** Closes files whose messages all have an outcome in the journal. */
  private closeCompleted(files: readonly MutableFileState[]): void {
    for (const file of files) {
      if (!isDone(file.parts) || file.changedAtHeight > this.height) continue;
      this.open.delete(file.position);
      if (file.record === undefined) this.states.remove(file);
    }
  }

  private applyResponse(answer: ResponseRecord, position: number): void {
    this.indexMessage(firstMessageKey(answer.institution, answer.messageId), position);
    const file = this.states.applyResponse(answer);
    if (file !== undefined) this.closeCompleted([file]);
  }

  private indexBlock({ outcomes, expired, indeterminate = [] }: BlockRecord, position: number): void {
    for (const [institution, key] of [...outcomes, ...expired, ...indeterminate])
      this.indexMessage(keyOf(institution, key), position);
  }

  private indexMessage(message: string, position: number): void {
    const recorded = this.states.part(message)?.file.position ?? Number.NEGATIVE_INFINITY;
    if (position - recorded >= this.scanBytes) this.index.add(message, position);
  }

  /**
   * Saves the index of completed files, and drops data past retention. An error, such as a full disk, must stop the
   * gateway, because only a restart recovers: call it when processing blocks, not a sender's file.
   */
  private async compact(): Promise<void> {
    // Everything before the oldest open file is complete.
    const [done = this.journal.end] = this.open.keys();
    if (this.isCompacting || !this.index.hasPagesToSave(done)) return;
    this.isCompacting = true;
    // A start reads only what follows, and has to find the height.
    const { height, time } = this;
    await this.journal.append([JSON.stringify({ kind: "block", height, time, outcomes: [], expired: [] })]);
    await this.index.save(done);
    await this.journal.dropBefore(await this.index.drop(Math.max(0, this.time - RETENTION_MS), this.maxRetained));
    this.isCompacting = false;
  }
}

/** Identifies the first message of a file, under which the journal's index has the file. */
const firstMessageKey = (institution: number, messageId: string): string =>
  keyOf(institution, toHex(messageKey(messageId)));
