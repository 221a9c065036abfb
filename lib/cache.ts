/** Bounded caches. */
import { LRUCache } from "lru-cache";

/**
 * Creates a cache whose entries' sizes (integers, 1 by default) add up to at most `capacity`, a positive integer. An
 * entry above the capacity stays until the next is set. Read with `peek` to evict in the order of writing.
 */
export function createCache<Key extends NonNullable<unknown>, Value extends NonNullable<unknown>>(
  capacity: number,
  sizeOf: (value: Value, key: Key) => number = () => 1,
): LRUCache<Key, Value> {
  // The option `max` would allocate the whole capacity at once.
  return new LRUCache<Key, Value>({
    maxSize: capacity,
    sizeCalculation: (value, key) => Math.min(capacity, Math.max(1, sizeOf(value, key))),
  });
}
