/** A map of the newest entries, for readers of trails that are longer than any memory. */
export interface Recent<Value> {
  get(key: string): Value | undefined;
  /** Adds an entry. Returns true when the next one replaces the oldest. */
  set(key: string, value: Value): boolean;
  values(): Value[];
}

/** Creates a map of at least the `most` newest entries, and of at most twice as many. */
export function createRecent<Value>(most: number): Recent<Value> {
  let older = new Map<string, Value>();
  let newer = new Map<string, Value>();
  return {
    get: (key) => newer.get(key) ?? older.get(key),
    set(key, value) {
      if (newer.size === most) {
        older = newer;
        newer = new Map();
      }
      newer.set(key, value);
      return newer.size === most;
    },
    values: () => [...older.values(), ...newer.values()],
  };
}
