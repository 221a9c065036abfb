/**
 * One institution's feed: its settlements in chain order, each message once. A cursor is an entry's position in the
 * chain, so a reader can resume at any gateway without gaps or duplicates.
 */
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { replaceFile } from "../../lib/fs/durable-files.ts";
import { encodeChunks, runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { type Journal, linesFrom, openJournal, SEGMENT_BYTES } from "../store/journal.ts";

const headSchema = z.object({
  /**
   * `pacs.008`: payments to this institution settled. `pacs.002`: the final status of a file it sent. `delayed`: a
   * notice in the place of either (`delayed-messages.ts`).
   */
  kind: z.enum(["pacs.008", "pacs.002", "delayed"]),
  /** Height of the block, and the message's position in it: they identify the entry, so that it is added once. */
  height: z.int(),
  position: z.int(),
  /** Name and version of the XML, e.g. `pacs.008.001.08`. */
  name: z.string(),
  /** MsgId of the XML. */
  messageId: z.string(),
  /** BIC of the instructing institution (of a pacs.002: the institution itself). */
  from: z.string(),
  /** Block time, ISO 8601. */
  settled: z.string(),
});

type FeedHead = z.infer<typeof headSchema>;

/** An entry to add. Its long parts are generated while they are written, and not at all if the feed has it already. */
export interface FeedEntry extends FeedHead {
  /** UETR of every payment of the XML in order, with derived ones for versions that cannot carry any. */
  readonly uetrs: Iterable<string>;
  /** The XML in pieces, each of whole elements. */
  readonly xml: Iterable<string>;
}

/** An entry as read. */
export interface FeedItem {
  /** The entry's cursor: the same at every gateway, and above those of all earlier entries. */
  readonly cursor: bigint;
  /** Offset after the entry, in this gateway's own feed. */
  readonly next: number;
  /** JSON object in UTF-8: the fields of `FeedHead`, then `uetrs` and `xml`. */
  readonly json: Buffer;
}

export interface Feed {
  /** Offset of the oldest entry kept, and the offset after the newest. */
  readonly start: number;
  readonly end: number;
  /** Cursor of the newest entry, written or not; 0 if there is none. */
  readonly newest: bigint;
  /** First and last heights of blocks that this feed lacks, though others here may have them. */
  readonly gaps: Gaps;
  /** Records such a gap. */
  recordGap(first: number, last: number): Promise<void>;
  /** Adds an entry, in chain order. Idempotent: returns false if the feed has already reached its position. */
  add(entry: FeedEntry): Promise<boolean>;
  /** Resolves once all added entries are durable, which is when readers see them. */
  flush(): Promise<void>;
  /** Reads about `maxBytes` of entries from an offset on; undefined when none begins there, or it is no longer kept. */
  read(offset: number, maxBytes: number): Promise<readonly FeedItem[] | undefined>;
  /** Returns the offset of the first entry after a cursor. */
  offsetAfter(cursor: bigint): Promise<number>;
  /** Returns the lowest cursor after which no entry is missing. */
  oldestCursor(): Promise<bigint>;
  /** Resolves when there is an entry at the offset, or the signal aborts. */
  waitForAppend(offset: number, signal: AbortSignal): Promise<void>;
  close(): Promise<void>;
}

const gapsSchema = z.array(z.tuple([z.int(), z.int()])).readonly();
type Gaps = z.infer<typeof gapsSchema>;

/** Cursors per height: enough for a block's messages and for the expiries caused by its time. */
const CURSORS_PER_BLOCK = 2n ** 20n;

/** Returns the last cursor that an entry of this block can have. */
export const lastCursorOfBlock = (height: number): bigint => BigInt(height + 1) * CURSORS_PER_BLOCK - 1n;

/** Above the cursor of every entry. */
export const END_OF_FEED = lastCursorOfBlock(Number.MAX_SAFE_INTEGER);

/** A `number` would give several entries one cursor from height 2^33 on. */
const cursorOf = ({ height, position }: Pick<FeedHead, "height" | "position">) =>
  BigInt(height) * CURSORS_PER_BLOCK + BigInt(position);

/** Sparse index entry, one for every `INDEX_INTERVAL_BYTES` of the feed. */
interface IndexEntry {
  readonly cursor: bigint;
  readonly offset: number;
}
const INDEX_INTERVAL_BYTES = 16 * 1024;

/** Entries are written together, and searched together, up to this many bytes. */
const WRITE_BYTES = 1024 * 1024;

/** Opens the feed of one institution in a folder and keeps `keepBytes` of it, and up to a quarter more. */
export async function openFeed(folder: string, keepBytes: number): Promise<Feed> {
  const journal = await openJournal(folder, Math.min(SEGMENT_BYTES, keepBytes / 4));
  const gapsFile = join(folder, "gaps.json");
  const gaps = existsSync(gapsFile) ? gapsSchema.parse(JSON.parse(await readFile(gapsFile, "utf8"))) : [];
  const feed = new JournalledFeed(journal, keepBytes, gapsFile, gaps);
  // Startup waits for the feeds, which may be many gigabytes. So only the first entry of each older segment is read,
  // and `offsetAfter` scans from there. The last segment may be empty.
  const newest = journal.starts.findLastIndex((start) => start < journal.end);
  const older = journal.starts.slice(0, Math.max(newest, 0));
  for (const start of older) {
    const [first] = (await journal.read(start, 1)) ?? [];
    if (first) feed.indexExisting(cursorOf(headOf(first.json)), start);
  }
  for await (const { json, position } of linesFrom(journal, journal.starts[older.length]!))
    feed.indexExisting(cursorOf(headOf(json)), position);
  return feed;
}

/** Separators in front of the long parts. No value can contain them, because JSON escapes the quotes in strings. */
const UETRS = ',"uetrs":[';
const XML = '],"xml":"';

function headOf(json: Buffer): FeedHead {
  return headSchema.parse(JSON.parse(`${json.toString("utf8", 0, json.indexOf(UETRS))}}`));
}

export const isDelayNotice = ({ json }: FeedItem): boolean => headOf(json).kind === "delayed";

function* serializeEntry({ uetrs, xml, ...head }: FeedEntry): Generator<string> {
  yield `${JSON.stringify(head).slice(0, -1)}${UETRS}`;
  let comma = "";
  for (const uetr of uetrs) {
    yield `${comma}${JSON.stringify(uetr)}`;
    comma = ",";
  }
  yield XML;
  for (const piece of xml) yield JSON.stringify(piece).slice(1, -1);
  yield '"}';
}

/** Bytes of an entry's XML that are read at once, extended to the next tag. */
const CHUNK_BYTES = 64 * 1024;

type FeedMessage = Pick<FeedHead, "name" | "messageId"> & { readonly xml: readonly Buffer<ArrayBuffer>[] };

/** Returns an entry's message: its name and id, and its XML in pieces of UTF-8. */
export function* extractMessage(json: Buffer): Generator<void, FeedMessage> {
  const { name, messageId } = headOf(json);
  const xml: Buffer<ArrayBuffer>[] = [];
  const end = json.length - 2;
  for (let from = json.indexOf(XML) + XML.length; from < end; ) {
    // Cutting before a `<` never splits an escape sequence, since none contains one.
    const tag = json.indexOf("<", from + CHUNK_BYTES);
    const to = tag < 0 ? end : tag;
    const text: string = JSON.parse(`"${json.toString("utf8", from, to)}"`);
    xml.push(Buffer.from(text));
    from = to;
    yield;
  }
  return { name, messageId, xml };
}

class JournalledFeed implements Feed {
  private readonly journal: Journal;
  private readonly keepBytes: number;
  private readonly gapsFile: string;
  gaps: Gaps;
  newest = 0n;
  private buffered: { readonly cursor: bigint; readonly json: readonly Buffer[] }[] = [];
  private bufferedBytes = 0;
  /** Oldest first. */
  private index: IndexEntry[] = [];

  constructor(journal: Journal, keepBytes: number, gapsFile: string, gaps: Gaps) {
    this.journal = journal;
    this.keepBytes = keepBytes;
    this.gapsFile = gapsFile;
    this.gaps = gaps;
  }

  get start(): number {
    return this.journal.start;
  }

  get end(): number {
    return this.journal.end;
  }

  async recordGap(first: number, last: number): Promise<void> {
    this.gaps = [...this.gaps, [first, last]];
    await replaceFile(this.gapsFile, JSON.stringify(this.gaps));
  }

  /** Indexes an entry that was in the journal at the start. */
  indexExisting(cursor: bigint, offset: number): void {
    this.newest = cursor;
    this.addToIndex(cursor, offset);
  }

  private addToIndex(cursor: bigint, offset: number): void {
    if (offset >= (this.index.at(-1)?.offset ?? -INDEX_INTERVAL_BYTES) + INDEX_INTERVAL_BYTES)
      this.index.push({ cursor, offset });
  }

  async add(entry: FeedEntry): Promise<boolean> {
    const cursor = cursorOf(entry);
    if (cursor <= this.newest) return false;
    this.newest = cursor;
    const json = await runCooperatively(encodeChunks(serializeEntry(entry)));
    this.buffered.push({ cursor, json });
    this.bufferedBytes += json.reduce((sum, { length }) => sum + length, 0);
    if (this.bufferedBytes >= WRITE_BYTES) await this.flush();
    return true;
  }

  async flush(): Promise<void> {
    const [first, ...others] = this.buffered;
    if (first === undefined) return;
    this.buffered = [];
    this.bufferedBytes = 0;
    const { start } = this.journal;
    this.addToIndex(first.cursor, await this.journal.append([first, ...others].map(({ json }) => json)));
    await this.journal.dropBefore(this.journal.end - this.keepBytes);
    if (this.journal.start > start) this.index = this.index.filter(({ offset }) => offset >= this.journal.start);
  }

  async read(offset: number, maxBytes: number): Promise<readonly FeedItem[] | undefined> {
    const lines = await this.journal.read(offset, maxBytes);
    return lines?.map(({ json, next }) => ({ cursor: cursorOf(headOf(json)), next, json }));
  }

  async offsetAfter(cursor: bigint): Promise<number> {
    let offset = this.index.findLast((mark) => mark.cursor <= cursor)?.offset ?? this.start;
    // The index entry may be far away: after a restart an older segment has only one.
    for (let bytes = INDEX_INTERVAL_BYTES; ; bytes = Math.min(2 * bytes, WRITE_BYTES)) {
      const items = (await this.read(offset, bytes)) ?? [];
      for (const item of items) {
        if (item.cursor > cursor) return offset;
        offset = item.next;
      }
      if (items.length === 0) return offset;
    }
  }

  async oldestCursor(): Promise<bigint> {
    if (this.start === 0) return 0n;
    const [first] = (await this.read(this.start, 1)) ?? [];
    return first === undefined ? this.newest : first.cursor - 1n;
  }

  waitForAppend(offset: number, signal: AbortSignal): Promise<void> {
    return this.journal.waitForAppend(offset, signal);
  }

  close(): Promise<void> {
    return this.journal.close();
  }
}
