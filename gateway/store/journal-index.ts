/**
 * Index from a message to its lines in the store's journal. It keeps a hash and an offset per line in memory, in pages
 * that cover consecutive ranges of the journal. A page whose files are complete is saved to a page journal, so that
 * startup reads only what follows it.
 */
import { rm } from "node:fs/promises";
import { crc32 } from "node:zlib";
import { z } from "zod";
import { type Journal, JournalError, linesFrom, openJournal } from "./journal.ts";

const savedSchema = z.object({
  start: z.int(),
  end: z.int(),
  payments: z.int(),
  expiry: z.number(),
  /** Base64. */
  places: z.string(),
});

interface Page {
  /** Positions of its first line and of the next page's; that of the newest page is infinite. */
  readonly start: number;
  end: number;
  /** Payments in its lines. */
  payments: number;
  /** The latest expiry of its files, ms since the Unix epoch; 0 without files. */
  expiry: number;
  /**
   * An open-addressing hash table, nearly sorted by hash. Each slot holds a message's hash, then its line's offset from
   * `start`, plus 1. Zero marks a free slot.
   */
  places: Uint32Array;
  /** Slots in use; not counted for pages loaded at startup, which are read-only. */
  count: number;
  /** Its position in the journal of pages; undefined until it is saved. */
  savedAt: number | undefined;
}

/** Words of a new table, two per slot. It grows by half at a load factor of 7/8. */
const INITIAL_WORDS = 128;

/**
 * Opens a journal's index in its own folder. `pageBytes`: how much of the journal a page covers. An index that is
 * damaged or does not match the journal is rebuilt.
 */
export async function openJournalIndex(folder: string, journal: Journal, pageBytes: number): Promise<JournalIndex> {
  const saved = await openJournal(folder).catch(ignoreCorruption);
  try {
    const read = saved && (await readPages(saved, journal).catch(ignoreCorruption));
    // The journal may have been recreated or restored from a backup. Stale pages would hide its files.
    if (saved && read && (await journal.read(read.end, 1)) !== undefined)
      return new JournalIndex(saved, read.pages, read.end, pageBytes);
  } catch (error) {
    await saved?.close().catch(() => {});
    throw error;
  }
  await saved?.close();
  await rm(folder, { recursive: true });
  return openJournalIndex(folder, journal, pageBytes);
}

/** Swallows corruption errors. Rethrows others, such as I/O errors. */
function ignoreCorruption(error: unknown): undefined {
  if (!(error instanceof JournalError)) throw error;
}

/** Returns the saved pages, and where they end in the journal. */
async function readPages(saved: Journal, journal: Journal): Promise<{ readonly pages: Page[]; readonly end: number }> {
  const pages: Page[] = [];
  let end = journal.start;
  for await (const { json, position } of linesFrom(saved, saved.start)) {
    const page = savedSchema.parse(JSON.parse(json.toString()));
    const places = new Uint32Array(new Uint8Array(Buffer.from(page.places, "base64")).buffer);
    // The journal may have dropped its lines since.
    if (page.end > journal.start) pages.push({ ...page, places, count: 0, savedAt: position });
    end = Math.max(end, page.end);
  }
  return { pages, end };
}

export class JournalIndex {
  private readonly saved: Journal;
  /** Oldest first. */
  private readonly pages: Page[];
  /** Lines before this position were in saved pages at the start. */
  private readonly savedEnd: number;
  private readonly pageBytes: number;

  constructor(saved: Journal, pages: Page[], savedEnd: number, pageBytes: number) {
    this.saved = saved;
    this.pages = pages;
    this.savedEnd = savedEnd;
    this.pageBytes = pageBytes;
  }

  /** Returns where replay must start to cover all unsaved pages and at least this many payments. */
  replayStart(payments: number): number {
    let from = this.savedEnd;
    let missing = payments;
    for (const page of this.pages.toReversed()) {
      if (missing <= 0) break;
      from = page.start;
      missing -= page.payments;
    }
    return from;
  }

  /** Counts a line's payments. `expiry`: that of its file. Call it in the order of the lines. */
  count(position: number, payments: number, expiry = 0): void {
    if (position < this.savedEnd) return;
    const page = this.pageAt(position);
    page.payments += payments;
    page.expiry = Math.max(page.expiry, expiry);
  }

  /** Indexes a line under a message. Call it in line order, or after `count`. */
  add(message: string, position: number): void {
    if (position < this.savedEnd) return;
    const page = this.pageAt(position);
    if (page.count * 16 >= page.places.length * 7) page.places = growTable(page.places);
    insertSlot(page.places, crc32(message), position - page.start + 1);
    page.count += 1;
  }

  private pageAt(position: number): Page {
    const last = this.pages.at(-1);
    if (last === undefined || last.savedAt !== undefined || position >= last.start + this.pageBytes) {
      if (last !== undefined) last.end = position;
      const places = new Uint32Array(INITIAL_WORDS);
      const end = Number.POSITIVE_INFINITY;
      this.pages.push({ start: position, end, payments: 0, expiry: 0, places, count: 0, savedAt: undefined });
    }
    // A long line's messages are indexed incrementally, and other lines may have started the next page meanwhile.
    return this.pages.findLast(({ start }) => start <= position)!;
  }

  /** Returns the positions of a message's lines. Hash collisions give rare false positives. */
  find(message: string): readonly number[] {
    const hash = crc32(message);
    const found: number[] = [];
    for (const { start, places } of this.pages)
      for (let at = firstSlot(places, hash); places[at + 1] !== 0; at = (at + 2) % places.length)
        if (places[at] === hash) found.push(start + places[at + 1]! - 1);
    return found;
  }

  /** Returns whether there are pages to save. `done`: every file with a record before this position is done. */
  hasPagesToSave(done: number): boolean {
    return this.pages.some(({ savedAt, end }) => savedAt === undefined && end <= done);
  }

  /** Saves these pages. Calls must not overlap. */
  async save(done: number): Promise<void> {
    for (const page of this.pages.filter(({ savedAt, end }) => savedAt === undefined && end <= done)) {
      const { start, end, payments, expiry } = page;
      const places = Buffer.from(page.places.buffer).toString("base64");
      page.savedAt = await this.saved.append([JSON.stringify({ start, end, payments, expiry, places })]);
    }
  }

  /**
   * Drops saved pages whose files expired by then, as long as this many payments are left. Returns the position where
   * the others begin.
   */
  async drop(expired: number, payments: number): Promise<number> {
    let left = this.pages.reduce((sum, page) => sum + page.payments, 0);
    const kept = this.pages.findIndex((page) => {
      left -= page.payments;
      return page.savedAt === undefined || page.expiry > expired || left < payments;
    });
    this.pages.splice(0, kept);
    const { start, savedAt = this.saved.end } = this.pages[0]!;
    await this.saved.dropBefore(savedAt);
    return start;
  }

  close(): Promise<void> {
    return this.saved.close();
  }
}

const firstSlot = (slots: Uint32Array, hash: number): number => 2 * Math.floor((hash / 2 ** 33) * slots.length);

function insertSlot(slots: Uint32Array, hash: number, offset: number): void {
  let at = firstSlot(slots, hash);
  while (slots[at + 1] !== 0) at = (at + 2) % slots.length;
  slots[at] = hash;
  slots[at + 1] = offset;
}

function growTable(slots: Uint32Array): Uint32Array {
  const bigger = new Uint32Array(2 * Math.ceil(slots.length * 0.75));
  for (let at = 0; at < slots.length; at += 2) if (slots[at + 1] !== 0) insertSlot(bigger, slots[at]!, slots[at + 1]!);
  return bigger;
}
