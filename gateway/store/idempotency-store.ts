/**
 * The idempotency store: this gateway's open and recent files. A file is durable before its first message is submitted.
 * Outcomes are saved in the background, with the height that they cover, because the chain repeats them after a crash.
 */
import { promisify } from "node:util";
import { deflate, inflate } from "node:zlib";
import { createKeyedMutex } from "../../lib/async/keyed-mutex.ts";
import { createBatcher } from "../runtime/batcher.ts";
import { runAsInstitution, runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { type Statement, StorageError } from "./database.ts";
import {
  decodeFiles,
  encodeFiles,
  encodeStates,
  type FilePart,
  type FileRecord,
  type FileState,
  firstIdHashOf,
  LINE_END,
  linesOf,
  matchesQuery,
  type PaymentQuery,
  partOf,
  REFERENCES,
  restoreStates,
  type StoredRecord,
  stateOf,
} from "./file-record.ts";
import { isDone, type MessageState, nextMessageState } from "./message-state.ts";
import { isOpenRecord, RecordCache } from "./record-cache.ts";
import {
  MAX_RECORDS_PER_TERM,
  messageTermsOf,
  RecordIndex,
  referenceTermOf,
  termOf,
  unpaidTermsOf,
} from "./record-index.ts";
import { RETENTION_MS, type Tables } from "./tables.ts";

/** The end of a message that no block has executed, with its place in the sender's reports feed. */
export interface LocalReport {
  readonly institution: number;
  readonly idHash: string;
  readonly height: number;
  readonly position: number;
  /** Number of the message's payments. */
  readonly count: number;
  /** Block time, ms. */
  readonly time: number;
  readonly state: MessageState & { readonly kind: "expired" | "refused" | "lapsed" };
}

export type AdoptedOutcome = Pick<MessageState & { kind: "settled" }, "reasons" | "adopted" | "refusals">;

/** A payment by its position in its file. */
export interface FoundPayment {
  readonly file: FileState;
  readonly at: number;
}

/** Files that are in no bundle share a record up to this many payments, since reading one of them decodes all. */
const SHARED_PAYMENTS = 512;
/** Bytes that are recorded between two trims. */
const TRIM_BYTES = 32 * 1024;
/** Payments that one search returns. */
const MAX_FOUND = 1_000;
const SWEEP_INTERVAL_MS = 60_000;

/** Methods that read or write the volume reject with `StorageError`, unless they say otherwise. */
export class Store {
  /** The newest block whose outcomes and reports are complete. */
  height = 0;
  /** The newest block applied; outcomes of later blocks are not known yet. */
  appliedHeight = 0;
  /** Why the last file could not be recorded; undefined if it was. */
  failure: string | undefined;
  /** Pending messages whose id an earlier file seems to have used. The next block decides on them. */
  readonly disputed = new Set<FilePart>();
  private opened: Tables | undefined;
  private readonly cache = new RecordCache();
  private index = new RecordIndex(0);
  private readonly changed = new Set<StoredRecord>();
  /** With the ids of their records. */
  private readonly unsavedReports = new Map<LocalReport, number>();
  private newestReport = 0;
  private newestId = 0;
  /** The latest time of a block or of a file's arrival, ms since the Unix epoch. */
  private time = 0;
  private savedHeight = 0;
  private sweptAt = 0;
  private untrimmedBytes = 0;
  /** A record may need much memory, so each institution loads one at a time. */
  private readonly withLoadLock = createKeyedMutex();
  private readonly inserts = createBatcher<FileRecord, FileState>({
    maxItems: SHARED_PAYMENTS,
    maxBytes: SHARED_PAYMENTS,
    sizeOf: ({ payments }) => payments.length,
    send: (files) => runAsInstitution("store", () => this.addAll(files)),
  });
  private readonly saves = createBatcher<void, void>({
    maxItems: Number.POSITIVE_INFINITY,
    send: (callers) => this.saveChanges().then(() => callers),
  });

  get tables(): Tables {
    if (this.opened === undefined) throw new StorageError("the gateway's store is not open yet");
    return this.opened;
  }

  /** Loads the open files. Without any, no block up to `head`, the chain's height, concerns this store. */
  async open(tables: Tables, head: number): Promise<void> {
    this.opened = tables;
    const [saved] = await tables.run<Record<"id" | "report" | "height", number | null>>([
      `SELECT (SELECT max(id) FROM records) AS id, (SELECT max(height) FROM reports) AS report,
        (SELECT value FROM progress WHERE name = 'height') AS height`,
    ]);
    this.index = await readIndex(tables);
    for (const { id } of await tables.run<{ id: number }>(["SELECT id FROM states WHERE open"])) await this.load(id);
    this.newestId = saved?.id ?? 0;
    this.newestReport = saved?.report ?? 0;
    this.height = Math.max(saved?.height ?? 0, this.hasOpen() ? 0 : head);
    this.appliedHeight = this.height;
    this.savedHeight = this.height;
  }

  async close(): Promise<void> {
    if (this.hasOpen()) await this.saves.add();
    await this.opened?.close();
  }

  hasOpen(): boolean {
    return this.cache.pinned.size > 0;
  }

  /** False while the institution has too many payments without an outcome. */
  hasRoomFor(institution: number): boolean {
    return this.cache.hasRoomFor(institution);
  }

  /** Records a file durably, with others that come at the same time. */
  async add(file: FileRecord): Promise<FileState> {
    return file.payments.length > SHARED_PAYMENTS ? (await this.addAll([file]))[0]! : this.inserts.add(file);
  }

  /** Makes one durable record. Returns the store's copies, because strings from the parser retain their document. */
  async addAll(records: readonly FileRecord[]): Promise<readonly FileState[]> {
    this.time = Math.max(this.time, ...records.map(({ received }) => received));
    const { appliedHeight: height } = this;
    const chunks: Buffer[] = [];
    const lines = encodeFiles(records).map((line) => {
      chunks.push(Buffer.from(line), LINE_END);
      return line;
    });
    const files = await runCooperatively(decodeFiles(lines, height));
    const bytes = Buffer.concat(chunks);
    const packed = await promisify(deflate)(bytes, { level: 1 });
    const expiry = files.reduce((last, file) => Math.max(last, file.expiry), 0);
    const record = { id: ++this.newestId, files };
    this.untrimmedBytes += bytes.length;
    if (this.failure !== undefined || this.untrimmedBytes > TRIM_BYTES) this.trim();
    try {
      await this.tables.insert(
        0.7,
        ["INSERT INTO records VALUES (?, ?, ?, ?)", record.id, expiry, height, packed],
        ["INSERT INTO states (id, terms) VALUES (?, ?)", record.id, this.indexed(record, messageTermsOf(files))],
        this.saveStates(record),
        // With other files open, only `saveChanges` may advance the height.
        ...(this.hasOpen() ? [] : [saveHeight(this.height)]),
      );
    } catch (error) {
      if (error instanceof StorageError) this.failure = error.message;
      throw error;
    }
    this.failure = undefined;
    this.cache.pin(record);
    this.cache.release(record);
    return files;
  }

  private trim(): void {
    this.untrimmedBytes = 0;
    // A failure shows when the next file is recorded.
    this.tables.trim(this.time).catch(() => {});
  }

  private async load(id: number): Promise<StoredRecord | undefined> {
    if (this.cache.records.has(id)) return this.cache.records.get(id);
    const sql = "SELECT height, files, states FROM records JOIN states USING (id) WHERE id = ?";
    const [row] = await this.tables.run<{ height: number; files: Uint8Array; states: string }>([sql, id]);
    if (row === undefined) return undefined;
    const lines = linesOf(await promisify(inflate)(row.files));
    const record = { id, files: await runCooperatively(decodeFiles(lines, row.height)) };
    if (this.cache.records.has(id)) return this.cache.records.get(id);
    restoreStates(record.files, row.states);
    this.cache.pin(record);
    this.cache.release(record);
    return record;
  }

  /** Enters a record into the index, and returns its terms as they are saved. */
  private indexed({ id }: StoredRecord, terms: readonly number[]): string {
    for (const term of terms) this.index.add(term, id);
    return JSON.stringify(terms);
  }

  private saveStates(record: StoredRecord): Statement {
    const { id, files } = record;
    const sql = "UPDATE states SET open = ?, unpaid = ?, states = ? WHERE id = ?";
    return [sql, Number(isOpenRecord(record)), this.indexed(record, unpaidTermsOf(files)), encodeStates(files), id];
  }

  private isRetained({ expiry, parts }: FileState): boolean {
    return expiry + RETENTION_MS > this.time || !isDone(parts);
  }

  /** Finds a message in memory, where all those of open files are. */
  cachedPart(institution: number, idHash: string): FilePart | undefined {
    const part = this.cache.partsOf(institution).get(idHash);
    return part && this.isRetained(part.file) ? part : undefined;
  }

  /** False if no record has a message with this id, hexadecimal. It reads nothing from the volume. */
  mayHave(institution: number, idHash: string): boolean {
    return (
      this.index.find(termOf(institution, idHash)).length > 0 || this.cachedPart(institution, idHash) !== undefined
    );
  }

  /** Finds a message by its id, hexadecimal. */
  async part(institution: number, idHash: string): Promise<FilePart | undefined> {
    for (const id of this.index.find(termOf(institution, idHash)))
      if (!this.cachedPart(institution, idHash)) await this.withLoadLock(institution, () => this.load(id));
    return this.cachedPart(institution, idHash);
  }

  async find(institution: number, messageId: string): Promise<FileState | undefined> {
    const part = await this.part(institution, firstIdHashOf(messageId));
    return part?.messageId === messageId ? part.file : undefined;
  }

  /** True while a message of this file has no outcome. */
  isOpen(institution: number, messageId: string): boolean {
    return !isDone(this.cachedPart(institution, firstIdHashOf(messageId))?.file.parts ?? []);
  }

  /** Follows a lapsed file again, so that its sender gets a verdict. */
  reopen(institution: number, messageId: string): void {
    const part = this.cachedPart(institution, firstIdHashOf(messageId));
    if (part && stateOf(part).kind === "lapsed") this.apply(part, { kind: "pending", isAwaited: true });
  }

  isPending(institution: number, idHash: string): boolean {
    const part = this.cachedPart(institution, idHash);
    return part !== undefined && stateOf(part).kind === "pending";
  }

  /** Finds payments, newest first: open and unpaid ones, and others while they are in memory. */
  async search(institution: number, query: PaymentQuery): Promise<readonly FoundPayment[]> {
    const { messageId } = query;
    const name = messageId ?? REFERENCES.map((each) => query[each]).find(Boolean) ?? "";
    if (messageId !== undefined) await this.find(institution, messageId);
    const records = new Map(this.cache.records);
    let loaded = 0;
    for (const id of this.index.find(referenceTermOf(institution, name))) {
      const record = await this.withLoadLock(institution, () => this.load(id));
      if (record) records.set(id, record);
      loaded += record?.files[0]?.payments.length ?? 0;
      if (loaded > MAX_RECORDS_PER_TERM * MAX_FOUND) break;
    }
    const isWanted = (file: FileState) =>
      file.institution === institution && (messageId ?? file.messageId) === file.messageId && this.isRetained(file);
    const newestFirst = [...records.values()].sort((a, b) => b.id - a.id);
    return runCooperatively(
      scan(
        newestFirst.flatMap(({ files }) => files.filter(isWanted).reverse()),
        query,
      ),
    );
  }

  /** Applies an event to a message. Returns true if that finished its file. */
  apply(part: FilePart, event: MessageState): boolean {
    const before = stateOf(part);
    if (nextMessageState(before, event) === before) return false;
    // A view of the reasons would retain their whole block.
    const hasView = event.kind === "settled" && event.reasons.buffer.byteLength > 0;
    part.file.parts[part.part] = hasView ? { ...event, reasons: new Uint8Array(event.reasons) } : event;
    // The other parts are submitted only after the first has been executed.
    if (part.part === 0 && event.kind !== "settled" && event.kind !== before.kind) part.file.parts.fill(event);
    this.markChanged(part.file);
    return before.kind === "pending" && isDone(part.file.parts);
  }

  private markChanged(file: FileState): void {
    const record = file.stored!;
    this.cache.pin(record);
    this.changed.add(record);
  }

  /** Fixes the answer to a file. Never rejects: validators have its messages, so a failed write is retried later. */
  recordResponse(file: FileState): Promise<unknown> {
    file.answered = true;
    this.markChanged(file);
    return this.saves.join().answers;
  }

  /** Adopts the outcome of a message in an applied block. Later blocks bring their outcomes themselves. */
  adoptOutcome(part: FilePart, height: number, time: number, outcome: AdoptedOutcome): void {
    if (height <= this.appliedHeight)
      this.apply(part, { kind: "settled", height, time, adopted: part.hash, ...outcome });
  }

  /** Makes a file's held payments findable by their references, because one of them has ended unpaid. */
  noteUnpaidHold(file: FileState): void {
    if (file.hasUnpaidHold) return;
    file.hasUnpaidHold = true;
    this.markChanged(file);
  }

  /** Returns the pending messages that have expired at this block time and are not deferred beyond its height. */
  findExpired(time: number, height: number): readonly FilePart[] {
    const expired: FilePart[] = [];
    for (const { files } of this.cache.pinned)
      for (const file of files)
        for (let part = 0; part < file.parts.length; part++) {
          const state = file.parts[part]!;
          if (state.kind !== "pending" || (part > 0 && file.parts[0]?.kind === "pending")) continue;
          const isExpired = (state.retryAt ?? file.messages[part]?.expiry ?? file.expiry) < time;
          if (isExpired && (state.until ?? 0) <= height) expired.push(partOf(file, part));
        }
    return expired;
  }

  /** Gives a message its final state and a report, which are saved atomically. */
  report(part: FilePart, report: Omit<LocalReport, "institution" | "idHash" | "count">): void {
    this.apply(part, report.state);
    this.markChanged(part.file);
    const { institution, idHash, count, file } = part;
    this.unsavedReports.set({ institution, idHash, count, ...report }, file.stored!.id);
    this.newestReport = Math.max(this.newestReport, report.height);
  }

  /** Returns an institution's reports at these heights, in no particular order. */
  async reportsBetween(institution: number, first: number, last: number): Promise<readonly LocalReport[]> {
    if (first > this.newestReport) return [];
    const isWanted = (one: LocalReport) => one.institution === institution && one.height >= first && one.height <= last;
    const unsaved = [
      ...this.unsavedReports
        .keys()
        .filter(isWanted)
        .map((one) => JSON.stringify(one)),
    ];
    const sql = "SELECT report FROM reports WHERE institution = ? AND height BETWEEN ? AND ?";
    const saved = await this.tables.run<{ report: string }>([sql, institution, first, last]);
    return Array.from(new Set([...unsaved, ...saved.map(({ report }) => report)]), (text) => JSON.parse(text));
  }

  /** Marks the applied block as complete. A gateway without open files writes nothing. */
  completeBlock(time: number): void {
    this.height = this.appliedHeight;
    this.time = Math.max(this.time, time);
    if (this.changed.size > 0 || (this.hasOpen() && this.height > this.savedHeight + 256)) void this.saves.add();
    if (this.time < this.sweptAt + SWEEP_INTERVAL_MS) return;
    this.sweptAt = this.time;
    this.trim();
    this.tables.removeOtherChains(this.time).catch(() => {});
  }

  private async saveChanges(): Promise<void> {
    const records = [...this.changed];
    const reports = [...this.unsavedReports];
    this.changed.clear();
    this.savedHeight = this.height;
    const rows = reports.map(([report, id]) => [id, report]);
    try {
      await this.tables.runAll([
        ...records.map((record) => this.saveStates(record)),
        [SAVE_REPORTS, JSON.stringify(rows)],
        saveHeight(this.height),
      ]);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      for (const record of records) this.changed.add(record);
      return this.trim();
    }
    for (const [report] of reports) this.unsavedReports.delete(report);
    for (const record of records) if (!this.changed.has(record)) this.cache.release(record);
  }
}

const SAVE_REPORTS = `INSERT OR IGNORE INTO reports
  SELECT value ->> '$[1].institution', value ->> '$[1].height', value ->> '$[1].position', records.id, value ->> 1
  FROM json_each(?) CROSS JOIN records ON records.id = value ->> 0`;

const saveHeight = (height: number): Statement => ["REPLACE INTO progress VALUES ('height', ?)", height];

async function readIndex(tables: Tables): Promise<RecordIndex> {
  const index = new RecordIndex(tables.keptBytes);
  const sql = "SELECT id, terms, unpaid FROM states WHERE id > ? ORDER BY id LIMIT 1024";
  for (let after = 0; ; ) {
    const rows = await tables.run<{ id: number; terms: string; unpaid: string }>([sql, after]);
    if (rows.length === 0) return index;
    for (const { id, terms, unpaid } of rows)
      for (const term of [terms, unpaid].flatMap((text) => JSON.parse(text))) index.add(term, id);
    after = rows.at(-1)!.id;
  }
}

function* scan(files: readonly FileState[], query: PaymentQuery): Generator<void, readonly FoundPayment[]> {
  const found: FoundPayment[] = [];
  let steps = 0;
  for (const file of files)
    for (let at = file.payments.length - 1; at >= 0 && found.length < MAX_FOUND; at--) {
      if (matchesQuery(query, file.payments[at]!)) found.push({ file, at });
      if (++steps % 1_024 === 0) yield;
    }
  return found;
}
