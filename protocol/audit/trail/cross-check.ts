/**
 * Compares the trails of validators: a vote or proposal that one received must be in the sender's trail as sent. This
 * reveals a trail that its own validator has rewritten.
 */
import { hash } from "node:crypto";
import type { LRUCache } from "lru-cache";
import { createCache } from "../../../lib/cache.ts";
import type { RecordWithOrigin } from "./record-reader.ts";

export interface Contradiction {
  /** Origin of the trail that lacks the message. */
  readonly origin: string;
  /** Origin of the trail that has the message, and its entry number there. */
  readonly by: string;
  readonly entry: number;
}

export interface TrailCrossCheck {
  /** Consumes what `mergeTrails` yields. */
  addRecord(read: RecordWithOrigin): void;
  /** Returns the first contradiction of each pair of trails. Call this after the last record. */
  contradictions(): readonly Contradiction[];
}

/** Messages that prove nothing beside a gap or the end, since they may arrive in another order than they were sent. */
const reordered = 64;
/** Number of received messages after which they are compared. */
const compareBatchSize = 512;
/**
 * Maximum messages of a pair that wait for the sender's trail to be read as far. Twice as many sent ones may be in
 * memory.
 */
const maxMessages = 16_384;

/** Sent messages in memory, with the number of their part of the trail. Parts end at gaps. */
interface Sent {
  readonly parts: LRUCache<string, number>;
  part: number;
}

/** Messages of the trail `origin` that the trail `by` has as received. */
interface Pair {
  readonly origin: string;
  readonly by: string;
  /** Those that are not compared yet, in order. */
  waiting: { readonly name: string; readonly entry: number }[];
  /** The part that has the last one compared, and the last ones that were found in it, `reordered` at most. */
  part: number;
  readonly found: string[];
  contradiction: Contradiction | undefined;
}

export function createTrailCrossCheck(): TrailCrossCheck {
  const sent = new Map<string, Sent>();
  const pairs = new Map<string, Pair>();

  function pairOf(origin: string, by: string): Pair {
    const key = `${by}\n${origin}`;
    const pair = pairs.get(key) ?? { origin, by, waiting: [], part: 0, found: [], contradiction: undefined };
    pairs.set(key, pair);
    return pair;
  }

  return {
    addRecord({ origin: by, record: { kind, direction, party, content }, entry, isAfterGap }) {
      const own = sent.get(by) ?? { parts: createCache<string, number>(2 * maxMessages), part: 0 };
      sent.set(by, own);
      if (isAfterGap) own.part += 1;
      if (kind !== "message" || !isSigned(content)) return;
      const name = hash("sha256", content, "buffer").toString("latin1", 0, 12);
      if (direction === "sent") {
        own.parts.set(name, own.part);
        return;
      }
      const pair = pairOf(`${by.slice(0, by.lastIndexOf("/") + 1)}${party}`, by);
      pair.waiting.push({ name, entry });
      if (pair.waiting.length % compareBatchSize === 0) comparePair(pair, sent.get(pair.origin));
    },
    contradictions() {
      for (const pair of pairs.values()) comparePair(pair, sent.get(pair.origin));
      return [...pairs.values()].flatMap(({ contradiction }) => contradiction ?? []);
    },
  };
}

/** Looks between messages that the same part of the sender's trail has. Later ones may not be read yet. */
function comparePair(pair: Pair, sent: Sent | undefined): void {
  const { origin, by, waiting, found } = pair;
  const parts = waiting.map(({ name }) => sent?.parts.peek(name));
  const end = Math.max(0, parts.findLastIndex((part) => part !== undefined) - reordered);
  /** By position: the part that has the next message found from there on. */
  const next = [...parts];
  for (let i = next.length - 1; i > 0; i--) next[i - 1] ??= next[i];
  for (const [i, { name, entry }] of waiting.slice(0, end).entries()) {
    const part = parts[i];
    if (part === undefined) {
      const [first = ""] = found.length === reordered && next[i + reordered] === pair.part ? found : [];
      // While this one is in memory, so is everything that was sent after it.
      if (sent?.parts.peek(first) !== undefined) pair.contradiction ??= { origin, by, entry };
      continue;
    }
    if (part !== pair.part) found.length = 0;
    pair.part = part;
    if (found.push(name) > reordered) found.shift();
  }
  pair.waiting = waiting.slice(end).slice(-maxMessages);
}

/** First bytes of a `Broadcast` with a proposal, and with a vote. */
const signedTags: readonly (number | undefined)[] = [0x0a, 0x12];
const isSigned = (content: Uint8Array) => signedTags.includes(content[0]);
