/** A map that forgets its oldest entries. */
export interface RecentMap<Value> {
  get(key: string): Value | undefined;
  set(key: string, value: Value): void;
}

/** Entries in one part. Small maps are used because a growing map moves all its entries. */
const PART = 16 * 1024;

/** Keeps at least the newest `minEntries` entries, and at most one part more. */
export function createRecentMap<Value>(minEntries: number): RecentMap<Value> {
  /** Newest first. */
  const parts = [new Map<string, Value>()];
  return {
    get(key) {
      for (const part of parts) {
        const value = part.get(key);
        if (value !== undefined) return value;
      }
      return undefined;
    },
    set(key, value) {
      if (parts[0]!.size >= PART) {
        parts.unshift(new Map());
        if ((parts.length - 2) * PART >= minEntries) parts.pop();
      }
      parts[0]!.set(key, value);
    },
  };
}
