/** A bounded map of the newest entries, for reading trails that do not fit in memory. */
export interface RecentMap<Value> {
  get(key: string): Value | undefined;
  /** Adds an entry. Returns true when the next one replaces the oldest. */
  set(key: string, value: Value): boolean;
  values(): Value[];
}

/** Creates a map that keeps at least the `capacity` newest entries, and at most twice as many. */
export function createRecentMap<Value>(capacity: number): RecentMap<Value> {
  let older = new Map<string, Value>();
  let newer = new Map<string, Value>();
  return {
    get: (key) => newer.get(key) ?? older.get(key),
    set(key, value) {
      if (newer.size === capacity) {
        older = newer;
        newer = new Map();
      }
      newer.set(key, value);
      return newer.size === capacity;
    },
    values: () => [...older.values(), ...newer.values()],
  };
}
