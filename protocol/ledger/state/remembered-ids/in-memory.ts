/**
 * Remembered ids in one flat table in memory, for the ids of one message, rehearsals, tests, benchmarks and the
 * simulator. `storage/remembered-ids/` also bounds its memory.
 */
import type { IdLocation, RememberedIds } from "./store.ts";

/** Numbers in an entry: the id's 16 bytes (4), kind, institution, height, position, detail. */
const entryWords = 9;
const kindWord = 4;
const institutionWord = 5;
const heightWord = 6;
const positionWord = 7;
const detailWord = 8;

/** `capacity`: initial number of slots, a power of two. It doubles whenever half are taken. */
export function createMemoryIds(capacity = 1_024): RememberedIds {
  let mask = capacity - 1;
  /** Pairs of an id's hash and its entry's number + 1 (0: empty). They are small, so a miss stays in the cache. */
  let slots = new Uint32Array(2 * capacity);
  let entries = new Float64Array((capacity / 2) * entryWords);
  let size = 0;
  let forgotten = -1;
  /** The id being looked up, reused so that a lookup allocates nothing. */
  const id = new Uint32Array(institutionWord + 1);
  let hash = 0;

  function load(kind: number, institution: number, source: Uint8Array, offset: number): void {
    for (let word = 0; word < 4; word++) {
      const at = offset + 4 * word;
      id[word] =
        (source[at] as number) |
        ((source[at + 1] as number) << 8) |
        ((source[at + 2] as number) << 16) |
        ((source[at + 3] as number) << 24);
    }
    id[kindWord] = kind;
    id[institutionWord] = institution;
    hash = hashOf(id);
  }

  /** Returns the slot of `id`, or the empty slot where it belongs. */
  function slotOf(): number {
    let slot = hash & mask;
    for (;;) {
      const entry = slots[2 * slot + 1] as number;
      if (entry === 0 || (slots[2 * slot] === hash && matches((entry - 1) * entryWords))) return slot;
      slot = (slot + 1) & mask;
    }
  }

  function matches(at: number): boolean {
    let word = 0;
    while (word <= institutionWord && entries[at + word] === id[word]) word += 1;
    return word > institutionWord;
  }

  function grow(): void {
    const old = slots;
    slots = new Uint32Array(2 * old.length);
    mask = 2 * mask + 1;
    for (let from = 0; from < old.length; from += 2) {
      if (old[from + 1] === 0) continue;
      let slot = (old[from] as number) & mask;
      while (slots[2 * slot + 1] !== 0) slot = (slot + 1) & mask;
      slots[2 * slot] = old[from] as number;
      slots[2 * slot + 1] = old[from + 1] as number;
    }
    const grown = new Float64Array(2 * entries.length);
    grown.set(entries);
    entries = grown;
  }

  function insert(slot: number, height: number, position: number, detail: number): void {
    const at = size * entryWords;
    entries.set(id, at);
    entries[at + heightWord] = height;
    entries[at + positionWord] = position;
    entries[at + detailWord] = detail;
    size += 1;
    slots[2 * slot] = hash;
    slots[2 * slot + 1] = size;
    if (2 * size > mask) grow();
  }

  return {
    add(kind, institution, source, offset, height, position, detail = 0) {
      load(kind, institution, source, offset);
      const slot = slotOf();
      if (slots[2 * slot + 1] !== 0) return false;
      insert(slot, height, position, detail);
      return true;
    },
    find(kind, institution, source, offset) {
      load(kind, institution, source, offset);
      const entry = slots[2 * slotOf() + 1] as number;
      return entry === 0 ? undefined : locationAt(entries, (entry - 1) * entryWords);
    },
    forget(upToHeight) {
      if (upToHeight === forgotten) return;
      forgotten = upToHeight;
      const kept = size;
      size = 0;
      slots.fill(0);
      for (let from = 0; from < kept * entryWords; from += entryWords) {
        const height = entries[from + heightWord] as number;
        if (height <= upToHeight) continue;
        // Entries move down in place, and each is read before its place is overwritten.
        id.set(entries.subarray(from, from + heightWord));
        hash = hashOf(id);
        insert(slotOf(), height, entries[from + positionWord] as number, entries[from + detailWord] as number);
      }
    },
  };
}

const locationAt = (entries: Float64Array, at: number): IdLocation => ({
  height: entries[at + heightWord] as number,
  position: entries[at + positionWord] as number,
  detail: entries[at + detailWord] as number,
});

/** Secret odd factors, so that an attacker cannot choose UETRs that collide. No result depends on them. */
const factors = crypto.getRandomValues(new Uint32Array(institutionWord + 1)).map((factor) => factor | 1);

function hashOf(id: Uint32Array): number {
  let hash = 0x9e3779b9;
  for (let word = 0; word <= institutionWord; word++) {
    hash = Math.imul(hash ^ (id[word] as number), factors[word] as number);
    hash ^= hash >>> 15;
  }
  hash = Math.imul(hash, 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
