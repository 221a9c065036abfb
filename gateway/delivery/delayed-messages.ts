/**
 * Settled messages whose content only an unreachable residency zone holds (docs/decisions/zone-certificates.md). Their
 * feed gets a notice and goes on. They wait here, and their entries follow in a side feed under the same cursors.
 */
import { once } from "node:events";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { fromJsonString, toJsonString } from "@bufbuild/protobuf";
import { z } from "zod";
import { type SettledBlock, SettledBlockSchema } from "../../protocol/proto/validator/v1/validator_pb.js";
import { type Feed, type FeedItem, isDelayNotice, openFeed } from "./feed.ts";

export interface DelayedMessages {
  /** Queues a block's message and puts a notice in its place. `from`: its sender's BIC. Idempotent. */
  add(block: SettledBlock, position: number, from: string): Promise<boolean>;
  /** Has each queued message written to the side feed, in order, until the signal aborts. */
  complete(write: WriteEntry, signal: AbortSignal): Promise<void>;
  /** Resolves with the side feed once there is one; with undefined if the signal aborts before. */
  entries(signal: AbortSignal): Promise<Feed | undefined>;
  /** Returns the entry for a notice if it has arrived, and otherwise the item itself. */
  resolve(item: FeedItem): Promise<FeedItem>;
  close(): Promise<void>;
}

/** `block` has only the delayed message, which was at `position`. */
type WriteEntry = (to: Feed, block: SettledBlock, position: number) => Promise<void>;

export interface DelayableFeed extends Feed {
  readonly delayed: DelayedMessages;
}

/** Like `openFeed`. The queue and the side feed keep `keepBytes` each, and exist only once a message was delayed. */
export async function openDelayableFeed(folder: string, keepBytes: number): Promise<DelayableFeed> {
  const feed = await openFeed(folder, keepBytes);
  return Object.assign(feed, { delayed: await openDelayedMessages(feed, join(folder, "delayed"), keepBytes) });
}

interface SideFeeds {
  /** Notices, each with its block as JSON in the place of the XML. */
  readonly queue: Feed;
  readonly entries: Feed;
}

async function openDelayedMessages(feed: Feed, folder: string, keepBytes: number): Promise<DelayedMessages> {
  const open = async (): Promise<SideFeeds> => ({
    queue: await openFeed(join(folder, "queue"), keepBytes),
    entries: await openFeed(join(folder, "entries"), keepBytes),
  });
  let side = existsSync(folder) ? await open() : undefined;
  const created = Promise.withResolvers<void>();
  async function whenCreated(signal: AbortSignal): Promise<SideFeeds | undefined> {
    if (!side && !signal.aborted) await Promise.race([created.promise, once(AbortSignal.any([signal]), "abort")]);
    return side;
  }

  return {
    async add(block, position, from) {
      side ??= await open();
      created.resolve();
      const [height, settled] = [Number(block.height), new Date(Number(block.time)).toISOString()];
      const notice = { kind: "delayed", height, position, name: "", messageId: "", from, settled, uetrs: [] } as const;
      const alone = { ...block, messages: block.messages.slice(position, position + 1) };
      // The queue takes nothing below its newest cursor, so a crash must not undo an earlier entry of the feed.
      await feed.flush();
      await side.queue.add({ ...notice, xml: [toJsonString(SettledBlockSchema, alone)] });
      await side.queue.flush();
      return feed.add({ ...notice, xml: [] });
    },
    async complete(write, signal) {
      const feeds = await whenCreated(signal);
      if (feeds) await followQueue(feeds, write, signal);
    },
    entries: async (signal) => (await whenCreated(signal))?.entries,
    async resolve(item) {
      if (!side || !isDelayNotice(item)) return item;
      const [found] = (await side.entries.read(await side.entries.offsetAfter(item.cursor - 1n), 1)) ?? [];
      return found?.cursor === item.cursor ? { ...item, json: found.json } : item;
    },
    async close() {
      await side?.queue.close();
      await side?.entries.close();
    },
  };
}

const queuedSchema = z.object({ position: z.int(), xml: z.string() });

async function followQueue({ queue, entries }: SideFeeds, write: WriteEntry, signal: AbortSignal): Promise<void> {
  let offset = await queue.offsetAfter(entries.newest);
  while (!signal.aborted) {
    offset = Math.max(offset, queue.start);
    const [item] = (await queue.read(offset, 1)) ?? [];
    if (!item) {
      await queue.waitForAppend(offset, signal);
      continue;
    }
    const { position, xml } = queuedSchema.parse(JSON.parse(item.json.toString()));
    await write(entries, fromJsonString(SettledBlockSchema, xml), position);
    await entries.flush();
    offset = item.next;
  }
}
