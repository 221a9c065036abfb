/**
 * The store's append-only log: one file of checksummed lines, compacted by rewriting. Records appended in one turn of
 * the event loop are synced together (group commit). `append` reports when a record is durable.
 */
import { type FileHandle, open, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate as turn } from "node:timers/promises";
import { crc32 } from "node:zlib";
import { makeFolder, syncFolder } from "../../lib/fs/durable-files.ts";

/** `failed`: a write to disk failed. Nothing more is written from then on, and every append fails. */
export type AppendResult = { readonly kind: "durable" } | { readonly kind: "failed"; readonly message: string };

export interface Journal {
  /** Appends a record, which must be a single line. */
  readonly append: (record: string) => Promise<AppendResult>;
  /** Writes pending records, then closes the file. */
  readonly close: () => Promise<void>;
}

export type OpenedJournal =
  | { readonly kind: "open"; readonly journal: Journal; readonly tornBytes: number }
  /** `message` names the file and the position. */
  | { readonly kind: "failed"; readonly message: string };

export interface JournalOptions {
  readonly directory: string;
  /**
   * Called for every record in the file, in order, before the rewrite. Returns an error message if a record is
   * unusable.
   */
  readonly onRecord: (record: string) => string | undefined;
  /** Returns records that replace everything appended so far. They are read slowly, so their data must not change. */
  readonly snapshot: () => Iterable<string>;
  /** Called once when nothing can be written any more. */
  readonly onFailure: (message: string) => void;
  /** The file is rewritten when it is larger than this, and twice as large as after the last rewrite. */
  readonly compactBytes?: number | undefined;
}

const fileName = "journal.ndjson";
const newline = 0x0a;
const sliceBytes = 1 << 20;
const mode = 0o600;

const encodeLine = (record: string) => `${checksum(Buffer.from(record))} ${record}\n`;
const checksum = (bytes: Buffer) => crc32(bytes).toString(16).padStart(8, "0");

/** Reads the file if there is one, and rewrites it. */
export async function openJournal(options: JournalOptions): Promise<OpenedJournal> {
  const { directory, onRecord, snapshot, onFailure, compactBytes = 16 << 20 } = options;
  const path = join(directory, fileName);
  const temporaryPath = `${path}.new`;
  let file: FileHandle;
  let size: number;
  let tornBytes = 0;
  try {
    await makeFolder(directory);
    const read = await readRecords(path, onRecord);
    if (read.kind === "failed") return read;
    tornBytes = read.tornBytes;
    [file, size] = await writeSnapshot();
    await replace();
  } catch (error) {
    return { kind: "failed", message: `${path}: ${messageOf(error)}` };
  }

  let pending: string[] = [];
  let batch = Promise.withResolvers<AppendResult>();
  let running: Promise<void> | undefined;
  let failure: AppendResult | undefined;
  let closed = false;
  let compactedSize = size;
  /** Text appended since the current rewrite began; undefined when there is none. */
  let appendedDuringRewrite: string[] | undefined;
  let rewriting: Promise<void> | undefined;
  let rewritten: { readonly file: FileHandle; readonly size: number } | undefined;

  async function writeSnapshot(): Promise<[FileHandle, number]> {
    const handle = await open(temporaryPath, "w", mode);
    let bytes = 0;
    let slice: string[] = [];
    let length = 0;
    const flush = async () => {
      const buffer = Buffer.from(slice.join(""));
      slice = [];
      length = 0;
      bytes += buffer.length;
      await handle.appendFile(buffer);
    };
    try {
      for (const record of snapshot()) {
        const text = encodeLine(record);
        slice.push(text);
        length += text.length;
        if (length >= sliceBytes) await flush();
      }
      await flush();
      await handle.datasync();
    } catch (error) {
      await handle.close();
      throw error;
    }
    return [handle, bytes];
  }

  /** Renames the new file to the old one's name, durably. */
  async function replace(): Promise<void> {
    await rename(temporaryPath, path);
    await syncFolder(directory);
  }

  function fail(error: unknown): void {
    if (failure) return;
    const message = `${path}: ${messageOf(error)}`;
    failure = { kind: "failed", message };
    onFailure(message);
  }

  async function flushLoop(): Promise<void> {
    // Records that are appended later in this turn of the event loop are written too.
    await turn();
    while (pending.length > 0 || (rewritten && !failure)) {
      const text = pending.join("");
      const done = batch;
      pending = [];
      batch = Promise.withResolvers();
      try {
        if (!failure && text !== "") {
          const bytes = Buffer.from(text);
          await file.appendFile(bytes);
          await file.datasync();
          size += bytes.length;
          appendedDuringRewrite?.push(text);
        }
        if (!failure && rewritten) await finishRewrite(rewritten);
      } catch (error) {
        fail(error);
      }
      done.resolve(failure ?? { kind: "durable" });
      if (!failure && !closed && !rewriting && size > Math.max(compactBytes, 2 * compactedSize)) rewriting = rewrite();
    }
    running = undefined;
  }

  async function rewrite(): Promise<void> {
    appendedDuringRewrite = [];
    // Appended records that are not written yet are in the snapshot too; reading them twice changes nothing.
    try {
      const [made, bytes] = await writeSnapshot();
      rewritten = { file: made, size: bytes };
      running ??= flushLoop();
    } catch (error) {
      appendedDuringRewrite = undefined;
      rewriting = undefined;
      fail(error);
    }
  }

  async function finishRewrite(made: { readonly file: FileHandle; readonly size: number }): Promise<void> {
    const late = Buffer.from((appendedDuringRewrite ?? []).join(""));
    appendedDuringRewrite = undefined;
    await made.file.appendFile(late);
    await made.file.datasync();
    await replace();
    await file.close();
    file = made.file;
    rewritten = undefined;
    size = made.size + late.length;
    compactedSize = size;
    rewriting = undefined;
  }

  return {
    kind: "open",
    tornBytes,
    journal: {
      append(record) {
        if (failure) return Promise.resolve(failure);
        if (closed) return Promise.resolve({ kind: "failed", message: "the API server is closed" });
        pending.push(encodeLine(record));
        const { promise } = batch;
        running ??= flushLoop();
        return promise;
      },
      async close() {
        closed = true;
        do {
          await running;
          await rewriting;
        } while (!failure && (running || rewriting));
        // A failure may leave a new file that never took the old one's place.
        await rewritten?.file.close();
        await file.close();
      },
    },
  };
}

type ReadRecords =
  { readonly kind: "read"; readonly tornBytes: number } | { readonly kind: "failed"; readonly message: string };

/**
 * Reads the records. A crash can only damage the end: an unfinished last line, or zeros where data never arrived. Any
 * other record with a wrong checksum was written and synced once, so it is never dropped silently.
 */
async function readRecords(path: string, onRecord: (record: string) => string | undefined): Promise<ReadRecords> {
  await rm(`${path}.new`, { force: true });
  let file: FileHandle;
  try {
    file = await open(path, "r");
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return { kind: "read", tornBytes: 0 };
    throw error;
  }
  try {
    let remainder: Buffer = Buffer.alloc(0);
    let remainderOffset = 0;
    let number = 0;
    for await (const chunk of file.createReadStream({ autoClose: false, highWaterMark: sliceBytes })) {
      const bytes: Buffer = Buffer.concat([remainder, chunk as Buffer]);
      let from = 0;
      for (let at = bytes.indexOf(newline); at >= 0; at = bytes.indexOf(newline, from)) {
        number++;
        const bad = replayLine(bytes.subarray(from, at), onRecord);
        if (bad !== undefined)
          return { kind: "failed", message: `${path}: line ${number}, byte ${remainderOffset + from}: ${bad}` };
        from = at + 1;
      }
      remainder = bytes.subarray(from);
      remainderOffset += from;
    }
    return { kind: "read", tornBytes: remainder.length };
  } finally {
    await file.close();
  }
}

function replayLine(bytes: Buffer, onRecord: (record: string) => string | undefined): string | undefined {
  const record = bytes.subarray(9);
  if (bytes.subarray(0, 9).toString("latin1") !== `${checksum(record)} `)
    return "the record does not fit its checksum: the file is corrupt or was modified externally";
  return onRecord(record.toString("utf8"));
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
