import { yieldToEventLoop } from "./fair-cpu-scheduler.ts";

/** Batches items: sends at once if no batch is in flight, otherwise when the previous batch completes. */
export interface Batcher<Item, Answer> {
  /** Resolves with the answer to this item. */
  add(item: Item): Promise<Answer>;
}

export interface BatcherOptions<Item, Answer> {
  /** Maximum items and total bytes per batch. */
  readonly maxItems: number;
  readonly maxBytes: number;
  readonly sizeOf: (item: Item) => number;
  /** Delays a batch, so that it grows. `queued` returns the current number of waiting items. */
  readonly linger?: (queued: () => number) => Promise<void>;
  /** Sends a batch and resolves with a result for each item, in order. A rejection goes to each of them. */
  readonly send: (items: readonly Item[]) => Promise<readonly Answer[]>;
}

interface QueuedItem<Item, Answer> {
  readonly item: Item;
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: unknown) => void;
}

export function createBatcher<Item, Answer>(options: BatcherOptions<Item, Answer>): Batcher<Item, Answer> {
  const { maxItems, maxBytes, sizeOf, linger, send } = options;
  const queue: QueuedItem<Item, Answer>[] = [];
  let sending = false;

  /** Takes the first item, whatever its size, and as many after it as fit. */
  function nextBatch(): readonly QueuedItem<Item, Answer>[] {
    let count = 0;
    let bytes = 0;
    for (const { item } of queue) {
      bytes += sizeOf(item);
      if (count === maxItems || (count > 0 && bytes > maxBytes)) break;
      count += 1;
    }
    return queue.splice(0, count);
  }

  async function sendAll(): Promise<void> {
    // Items that arrive in the same event loop iteration go into one batch.
    await yieldToEventLoop();
    while (queue.length > 0) {
      if (linger) await linger(() => queue.length);
      const batch = nextBatch();
      try {
        const answers = await send(batch.map(({ item }) => item));
        for (const [i, { resolve }] of batch.entries()) resolve(answers[i] as Answer);
      } catch (error) {
        for (const { reject } of batch) reject(error);
      }
    }
    sending = false;
  }

  return {
    add: (item) =>
      new Promise((resolve, reject) => {
        queue.push({ item, resolve, reject });
        if (sending) return;
        sending = true;
        void sendAll();
      }),
  };
}
