/**
 * Finds the lines of the intake's journal that tell of a message. It keeps a hash and a place in memory for each, in
 * pages that cover the journal one after the other. A page whose files are done is saved in a journal of pages, so that
 * a start reads only what follows it.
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
   * An open-addressed table, nearly in the order of the hashes: the hash of a message, then how far after the start its
   * line begins, plus 1. Zeros are free.
   */
  places: Uint32Array;
  /** Places taken; not counted in pages from before this start, which get no more. */
  count: number;
  /** Its position in the journal of pages; undefined until it is saved. */
  savedAt: number | undefined;
}

/** Words of a new table, two for each place. It grows by half when seven eighths are taken. */
const FIRST_WORDS = 128;

/**
 * Opens the index of a journal in a folder of its own. `pageBytes`: how much of the journal a page covers. An index that
 * is damaged or does not fit the journal is made anew from it.
 */
export async function openJournalIndex(folder: string, journal: Journal, pageBytes: number): Promise<JournalIndex> {
  const saved = await openJournal(folder).catch(damaged);
  try {
    const read = saved && (await readPages(saved, journal).catch(damaged));
    // Somebody may have begun the journal anew, or restored an older one. These pages would hide its files.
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

/** Returns nothing for damage. Throws other errors again, like that of a disk that fails. */
function damaged(error: unknown): undefined {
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
  private readonly known: number;
  private readonly pageBytes: number;

  constructor(saved: Journal, pages: Page[], known: number, pageBytes: number) {
    this.saved = saved;
    this.pages = pages;
    this.known = known;
    this.pageBytes = pageBytes;
  }

  /** Returns from where on a start has to read: all that is in no saved page, and at least this many payments. */
  recent(payments: number): number {
    let from = this.known;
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
    if (position < this.known) return;
    const page = this.pageAt(position);
    page.payments += payments;
    page.expiry = Math.max(page.expiry, expiry);
  }

  /** Notes that a line tells of a message. Call it in the order of the lines, or after `count`. */
  note(message: string, position: number): void {
    if (position < this.known) return;
    const page = this.pageAt(position);
    if (page.count * 16 >= page.places.length * 7) page.places = grown(page.places);
    put(page.places, crc32(message), position - page.start + 1);
    page.count += 1;
  }

  private pageAt(position: number): Page {
    const last = this.pages.at(-1);
    if (last === undefined || last.savedAt !== undefined || position >= last.start + this.pageBytes) {
      if (last !== undefined) last.end = position;
      const places = new Uint32Array(FIRST_WORDS);
      const end = Number.POSITIVE_INFINITY;
      this.pages.push({ start: position, end, payments: 0, expiry: 0, places, count: 0, savedAt: undefined });
    }
    // The messages of a long line are noted one after the other, and others may have begun the next page meanwhile.
    return this.pages.findLast(({ start }) => start <= position)!;
  }

  /** Returns the positions of the lines that tell of a message. Rarely, one of them tells only of another. */
  find(message: string): readonly number[] {
    const hash = crc32(message);
    const found: number[] = [];
    for (const { start, places } of this.pages)
      for (let at = firstPlace(places, hash); places[at + 1] !== 0; at = (at + 2) % places.length)
        if (places[at] === hash) found.push(start + places[at + 1]! - 1);
    return found;
  }

  /** Returns whether there are pages to save. `done`: every file with a record before this position is done. */
  isDue(done: number): boolean {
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

const firstPlace = (places: Uint32Array, hash: number): number => 2 * Math.floor((hash / 2 ** 33) * places.length);

function put(places: Uint32Array, hash: number, place: number): void {
  let at = firstPlace(places, hash);
  while (places[at + 1] !== 0) at = (at + 2) % places.length;
  places[at] = hash;
  places[at + 1] = place;
}

function grown(places: Uint32Array): Uint32Array {
  const bigger = new Uint32Array(2 * Math.ceil(places.length * 0.75));
  for (let at = 0; at < places.length; at += 2) if (places[at + 1] !== 0) put(bigger, places[at]!, places[at + 1]!);
  return bigger;
}
