/** The records in memory: all that are open or have unsaved changes, and the newest others. */
import { type FilePart, type FileState, partOf, type StoredRecord } from "./file-record.ts";
import { isDone } from "./message-state.ts";

const MAX_FINISHED_BYTES = 16 * 2 ** 20;
const MAX_OPEN_BYTES = 192 * 2 ** 20;
/** Open bytes that each institution may always have, so that a stalled residency zone blocks no other bank. */
const RESERVED_BYTES = 2 * 2 ** 20;

/** Estimates a file's size in the heap. */
const bytesOf = ({ payments, messages }: FileState): number => 600 + 400 * payments.length + 900 * messages.length;

export const isOpenRecord = ({ files }: StoredRecord): boolean => files.some(({ parts }) => !isDone(parts));

export class RecordCache {
  /** By id. */
  readonly records = new Map<number, StoredRecord>();
  readonly pinned = new Set<StoredRecord>();
  /** By institution. */
  private readonly parts = new Map<number, Map<string, FilePart>>();
  /** Oldest first. */
  private readonly finished = new Set<StoredRecord>();
  private finishedBytes = 0;
  private pinnedBytes = 0;
  private readonly pinnedBy = new Map<number, number>();

  /** Returns an institution's messages by their ids. */
  partsOf(institution: number): Map<string, FilePart> {
    return this.parts.get(institution) ?? this.parts.set(institution, new Map()).get(institution)!;
  }

  hasRoomFor(institution: number): boolean {
    return this.pinnedBytes < MAX_OPEN_BYTES || (this.pinnedBy.get(institution) ?? 0) < RESERVED_BYTES;
  }

  /** Adds a record if necessary, and keeps it until `release`. */
  pin(record: StoredRecord): void {
    if (this.pinned.has(record)) return;
    this.pinned.add(record);
    const bytes = this.count(record, 1);
    if (this.finished.delete(record)) this.finishedBytes -= bytes;
    this.records.set(record.id, record);
    for (const file of record.files) {
      file.stored = record;
      const parts = this.partsOf(file.institution);
      for (let at = 0; at < file.messages.length; at++) {
        const { idHash } = file.messages[at]!;
        // A message id may be used again after its retention.
        if ((parts.get(idHash)?.file.stored?.id ?? 0) <= record.id) parts.set(idHash, partOf(file, at));
      }
    }
  }

  /** Allows the eviction of a record, unless it is open. */
  release(record: StoredRecord): void {
    if (isOpenRecord(record) || !this.pinned.delete(record)) return;
    for (const oldest of this.finished) {
      if (this.finishedBytes <= MAX_FINISHED_BYTES) break;
      this.evict(oldest);
    }
    this.finished.add(record);
    this.finishedBytes += this.count(record, -1);
  }

  private evict(record: StoredRecord): void {
    this.finished.delete(record);
    if (this.records.get(record.id) === record) this.records.delete(record.id);
    for (const file of record.files) {
      this.finishedBytes -= bytesOf(file);
      const parts = this.partsOf(file.institution);
      for (const { idHash } of file.messages) if (parts.get(idHash)?.file === file) parts.delete(idHash);
    }
  }

  /** Adds a record to the pinned bytes, or subtracts it. Returns its size. */
  private count({ files }: StoredRecord, sign: 1 | -1): number {
    for (const file of files)
      this.pinnedBy.set(file.institution, (this.pinnedBy.get(file.institution) ?? 0) + sign * bytesOf(file));
    const bytes = files.reduce((sum, file) => sum + bytesOf(file), 0);
    this.pinnedBytes += sign * bytes;
    return bytes;
  }
}
