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
  /** Sends a batch and resolves with a result for each item, in order. Must never reject. */
  readonly send: (items: readonly Item[]) => Promise<readonly Answer[]>;
}

interface QueuedItem<Item, Answer> {
  readonly item: Item;
  readonly answer: (answer: Answer) => void;
}

export function createBatcher<Item, Answer>(options: BatcherOptions<Item, Answer>): Batcher<Item, Answer> {
  const { maxItems, maxBytes, sizeOf, send } = options;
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
      const batch = nextBatch();
      const answers = await send(batch.map(({ item }) => item));
      for (const [i, { answer }] of batch.entries()) answer(answers[i] as Answer);
    }
    sending = false;
  }

  return {
    add: (item) =>
      new Promise((answer) => {
        queue.push({ item, answer });
        if (sending) return;
        sending = true;
        void sendAll();
      }),
  };
}
