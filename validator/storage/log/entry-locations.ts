/** Locations of the log's entries of one kind, by key and by segment. */
import type { Location } from "./writer.ts";

export class LocationIndex<Key, Row extends { location: Location }> extends Map<Key, Row> {
  readonly #segments = new Map<number, Key[]>();

  put(key: Key, row: Row, location: Location): void {
    this.set(key, row);
    this.move(key, row, location);
  }

  /** Records the entry's new place. */
  move(key: Key, row: Row, location: Location): void {
    row.location = location;
    const others = this.#segments.get(location.segment);
    if (others) others.push(key);
    else this.#segments.set(location.segment, [key]);
  }

  entriesInSegment(segment: number): readonly (readonly [Key, Row])[] {
    // A key is listed twice if its entry was written twice in this segment. If the entry was rewritten elsewhere, its
    // row names the other segment.
    const keys = new Set(this.#segments.get(segment));
    return [...keys].flatMap((key) => {
      const row = this.get(key);
      return row?.location.segment === segment ? [[key, row] as const] : [];
    });
  }

  dropSegment(segment: number): void {
    for (const [key] of this.entriesInSegment(segment)) this.delete(key);
    this.#segments.delete(segment);
  }
}
