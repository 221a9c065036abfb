import * as fc from "fast-check";
import { expect, test } from "vitest";
import { cursorOf, MAX_LANES, type Resume } from "../feed-cursor.ts";
import type { FeedEntry } from "../feed-entry-builder.ts";
import { Backlog, type SenderQueue } from "./backlog.ts";

const feedOf = (senders: readonly number[]) =>
  senders.map((sender, at) => ({ sender, height: 1, position: 3 * at + 1, span: 2, xml: [] }) as unknown as FeedEntry);

/** A number acknowledges that sender's next entry. */
type Step = "read" | "restart" | "gap" | number;

const after = (feed: readonly FeedEntry[], { cursor, behind }: Resume) =>
  feed.filter((entry) => cursorOf(entry) > (new Map(behind).get(entry.sender) ?? cursor));

test("in any order of reading, acknowledging and restarting, the cursor leads to just the unacknowledged entries", async () => {
  const anyStep = fc.constantFrom<Step>("read", "read", "read", "read", "restart", "restart", "gap", 0, 1, 2, 0, 1, 2);
  const [anySenders, anySteps] = [fc.array(fc.nat(2), { minLength: 20 }), fc.array(anyStep, { minLength: 80 })];
  await fc.assert(
    fc.property(anySenders, anySteps, fc.integer({ min: 1, max: 5_000 }), (senders, steps, maxBytes) => {
      const feed = feedOf(senders);
      const queues = new Map<number, SenderQueue>();
      let backlog = new Backlog({ cursor: 0n }, maxBytes);
      let due = feed;
      let isCounted = true;
      function read(entry: FeedEntry): void {
        const { cursor, behind = [] } = backlog.read;
        const own = cursorOf(entry);
        const lanes = [...new Map(behind).set(entry.sender, own)];
        const queue = backlog.add({ ...entry, resume: own > cursor ? { cursor: own } : { cursor, behind: lanes } });
        if (queue) queues.set(entry.sender, queue);
      }
      function acknowledge(queue: SenderQueue): void {
        const isOwn = ({ sender }: FeedEntry) => sender === queue.sender;
        const unloaded = after(feed, { cursor: queue.loaded }).filter(isOwn);
        if (queue.entries.length === 0 && unloaded.every((entry) => backlog.load(queue, entry)))
          backlog.passTo(queue, queue.seen);
        if (queue.entries.length === 0) return void (backlog.acknowledge(queue) || queues.delete(queue.sender));
        const next = due.find(isOwn)!;
        expect(queue.entries[0]!.position).toBe(next.position);
        expect(queue.bytes).toBeLessThan(maxBytes / 2 + 512);
        due = due.filter((entry) => entry !== next);
        expect(new Set(after(feed, backlog.resumeWith(next))).isSupersetOf(new Set(due))).toBe(true);
        if (!backlog.acknowledge(queue)) queues.delete(queue.sender);
      }
      for (const step of steps) {
        if (step === "read") after(feed, backlog.read).slice(0, 1).forEach(read);
        else if (step === "restart") {
          backlog = new Backlog(backlog.resume(), maxBytes);
          queues.clear();
          isCounted = true;
        } else if (step === "gap") {
          isCounted &&= backlog.read.behind === undefined;
          for (const queue of backlog.queueLanes()) queues.set(queue.sender, queue);
        } else if (queues.has(step)) acknowledge(queues.get(step)!);
        expect(after(feed, backlog.resume())).toEqual(due);
        expect(backlog.measure().entries).toBeGreaterThanOrEqual(0);
        if (isCounted) expect(backlog.measure().entries).toBe(due.length - after(feed, backlog.read).length);
      }
    }),
  );
});

test("more senders than a cursor can name lose no entry", () => {
  const feed = feedOf([...Array(MAX_LANES + 50).keys()]);
  const backlog = new Backlog({ cursor: 0n });
  for (const entry of feed) backlog.add(entry);
  expect(backlog.resume().behind).toHaveLength(MAX_LANES);
  expect(after(feed, backlog.resume())).toEqual(feed);
});
