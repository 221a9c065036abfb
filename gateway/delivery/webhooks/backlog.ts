/**
 * The entries of one feed that a webhook has not acknowledged, in a queue for each sender. Pure. Reading never waits
 * for a queue: a full one only counts further entries, and is refilled from the feed once it is empty.
 */
import { cursorBefore, cursorOf, limitLanes, MAX_LANES, type Resume, resumeAfter, resumeAt } from "../feed-cursor.ts";
import type { FeedEntry } from "../feed-entry-builder.ts";
import { sizeOf, type WrittenEntry, writeOut } from "./event.ts";

/** What the queues share, about in bytes. Each also keeps one entry of any size. */
const MAX_QUEUED_BYTES = 16 * 2 ** 20;

/** Its three cursors never decrease, and are in this order. */
export interface SenderQueue {
  readonly sender: number;
  acknowledged: bigint;
  /** `entries` reach up to here. */
  loaded: bigint;
  /** Of the sender's last entry that has been read. */
  seen: bigint;
  readonly entries: WrittenEntry[];
  bytes: number;
  /** Entries after `acknowledged`, whether loaded or not. It is too low for a queue that was a lane. */
  count: number;
  /** None of them has settled before this time, RFC 3339; undefined until one has been read. */
  since: string | undefined;
}

export class Backlog {
  /** Where reading continues. */
  read: Resume;
  private readonly queues = new Map<number, SenderQueue>();
  private readonly maxBytes: number;

  constructor(start: Resume, maxBytes = MAX_QUEUED_BYTES) {
    this.read = start;
    this.maxBytes = maxBytes;
  }

  /** Adds the feed's next entry. Returns its sender's queue if that is new. */
  add(entry: FeedEntry): SenderQueue | undefined {
    const known = this.queues.get(entry.sender);
    const queue = known ?? emptyQueue(entry.sender, cursorBefore(entry), entry.settled);
    const hasAll = queue.loaded === queue.seen;
    this.queues.set(entry.sender, queue);
    this.read = resumeAfter(entry);
    queue.seen = cursorOf(entry);
    queue.count += 1;
    if (hasAll) this.load(queue, entry);
    return known ? undefined : queue;
  }

  /** Leaves the senders that are behind to their queues, so that reading goes on without them. Returns the new queues. */
  queueLanes(): readonly SenderQueue[] {
    const { cursor, behind = [] } = this.read;
    const added = behind.filter(([sender]) => !this.queues.has(sender)).map(([sender, at]) => emptyQueue(sender, at));
    for (const queue of added) this.queues.set(queue.sender, queue);
    for (const [sender] of behind) {
      const queue = this.queues.get(sender)!;
      queue.seen = cursor;
      queue.count += 1;
    }
    this.read = { cursor };
    return added;
  }

  /** Takes the sender's entry that follows `loaded`, if there is room. Returns whether the queue wants the next too. */
  load(queue: SenderQueue, entry: FeedEntry): boolean {
    // An erased message is one entry, at the place of its last payment.
    if (cursorOf(entry) > queue.seen) return this.passTo(queue, queue.seen);
    if (queue.bytes >= this.maxBytes / (this.queues.size + 1)) return false;
    const written = writeOut(entry);
    queue.entries.push(written);
    queue.bytes += sizeOf(written);
    queue.count = Math.max(queue.count, queue.entries.length);
    return this.passTo(queue, cursorOf(entry));
  }

  /** Notes that the sender has no further entry up to the cursor. Returns whether it has later ones to load. */
  passTo(queue: SenderQueue, cursor: bigint): boolean {
    if (cursor > queue.loaded) queue.loaded = cursor < queue.seen ? cursor : queue.seen;
    return queue.loaded < queue.seen;
  }

  /** Removes the queue's first entry, if any. Returns false if the sender has no more, which ends the queue. */
  acknowledge(queue: SenderQueue): boolean {
    const done = queue.entries.shift();
    const [next] = queue.entries;
    if (done) {
      queue.bytes -= sizeOf(done);
      queue.count -= 1;
      queue.since = (next ?? done).settled;
    }
    queue.acknowledged = next ? cursorBefore(next) : queue.loaded;
    if (queue.acknowledged < queue.seen) return true;
    this.queues.delete(queue.sender);
    return false;
  }

  /** Returns the place after which the feed has every unacknowledged entry. */
  resume(): Resume {
    return limitLanes(resumeAt(this.read.cursor, [...this.lanes()]), MAX_LANES);
  }

  /** Returns a place from which a receiver that has this entry, the first of its queue, misses no other. */
  resumeWith(entry: FeedEntry): Resume {
    const others = [...this.lanes()].filter(([sender]) => sender !== entry.sender);
    return limitLanes(resumeAt(cursorOf(entry), others), MAX_LANES);
  }

  /** `since` is undefined without entries. */
  measure(): { readonly entries: number; readonly since: string | undefined } {
    const queues = [...this.queues.values()];
    const entries = queues.reduce((sum, { count }) => sum + count, 0);
    return { entries, since: queues.map((queue) => queue.entries[0]?.settled ?? queue.since).sort()[0] };
  }

  private lanes(): ReadonlyMap<number, bigint> {
    const lanes = new Map(this.read.behind);
    for (const { sender, acknowledged } of this.queues.values()) lanes.set(sender, acknowledged);
    return lanes;
  }
}

function emptyQueue(sender: number, at: bigint, since?: string): SenderQueue {
  return { sender, acknowledged: at, loaded: at, seen: at, entries: [], bytes: 0, count: 0, since };
}
