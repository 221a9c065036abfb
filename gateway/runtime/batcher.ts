import { yieldToEventLoop } from "./fair-cpu-scheduler.ts";

/** Batches items: sends at once if no batch is in flight, otherwise when the previous batch completes. */
export interface Batcher<Item, Answer> {
  /** Resolves with the answer to this item. */
  add(item: Item): Promise<Answer>;
  /** Like `add`, without a promise of the item's own: returns its batch's answers, and its place among them. */
  join(item: Item): { readonly answers: Promise<readonly Answer[]>; readonly at: number };
}

export interface BatcherOptions<Item, Answer> {
  /** Maximum items and total bytes per batch. A batch takes its first item whatever its size. */
  readonly maxItems: number;
  readonly maxBytes?: number;
  readonly sizeOf?: (item: Item) => number;
  /** Delays a batch, so that it grows. `queued` returns its number of items: infinite once it is full. */
  readonly linger?: (queued: () => number) => Promise<void>;
  /** Sends a batch and resolves with a result for each item, in order. A rejection goes to each of them. */
  readonly send: (items: readonly Item[]) => Promise<readonly Answer[]>;
}

interface Batch<Item, Answer> extends PromiseWithResolvers<readonly Answer[]> {
  readonly items: Item[];
  bytes: number;
}

export function createBatcher<Item, Answer>(options: BatcherOptions<Item, Answer>): Batcher<Item, Answer> {
  const { maxItems, maxBytes = 0, sizeOf, linger, send } = options;
  const queue: Batch<Item, Answer>[] = [];
  let sending = false;

  async function sendAll(): Promise<void> {
    sending = true;
    // Items that arrive in the same event loop iteration go into one batch.
    await yieldToEventLoop();
    while (queue.length > 0) {
      if (linger) await linger(() => (queue.length > 1 ? Number.POSITIVE_INFINITY : queue[0]!.items.length));
      const { items, resolve, reject } = queue.shift()!;
      try {
        resolve(await send(items));
      } catch (error) {
        reject(error);
      }
    }
    sending = false;
  }

  function join(item: Item) {
    const size = sizeOf?.(item) ?? 0;
    const last = queue.at(-1);
    const hasRoom = last !== undefined && last.items.length < maxItems && last.bytes + size <= maxBytes;
    if (!hasRoom) queue.push({ ...Promise.withResolvers<readonly Answer[]>(), items: [], bytes: 0 });
    const batch = queue.at(-1)!;
    batch.bytes += size;
    if (!sending) void sendAll();
    return { answers: batch.promise, at: batch.items.push(item) - 1 };
  }

  return {
    join,
    add(item) {
      const { answers, at } = join(item);
      return answers.then((all) => all[at] as Answer);
    },
  };
}
