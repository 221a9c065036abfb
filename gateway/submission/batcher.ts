import { turnOfOthers } from "../runtime/scheduler.ts";

/** Sends single items in groups: at once when no group is on its way, otherwise when the last answer has arrived. */
export interface Gatherer<Item, Answer> {
  /** Resolves with the answer to this item. */
  add(item: Item): Promise<Answer>;
}

export interface GathererOptions<Item, Answer> {
  /** Most items in a group, and most bytes of them together. */
  readonly most: number;
  readonly mostBytes: number;
  readonly sizeOf: (item: Item) => number;
  /** Sends a group and resolves with an answer for each item in order. Must never reject. */
  readonly send: (items: readonly Item[]) => Promise<readonly Answer[]>;
}

interface Waiting<Item, Answer> {
  readonly item: Item;
  readonly answer: (answer: Answer) => void;
}

export function createGatherer<Item, Answer>(options: GathererOptions<Item, Answer>): Gatherer<Item, Answer> {
  const { most, mostBytes, sizeOf, send } = options;
  const waiting: Waiting<Item, Answer>[] = [];
  let sending = false;

  /** Takes the first item, whatever its size, and as many after it as fit. */
  function take(): readonly Waiting<Item, Answer>[] {
    let count = 0;
    let bytes = 0;
    for (const { item } of waiting) {
      bytes += sizeOf(item);
      if (count === most || (count > 0 && bytes > mostBytes)) break;
      count += 1;
    }
    return waiting.splice(0, count);
  }

  async function sendAll(): Promise<void> {
    // Items that arrive in the same turn of the event loop go into one group.
    await turnOfOthers();
    while (waiting.length > 0) {
      const group = take();
      const answers = await send(group.map(({ item }) => item));
      for (const [i, { answer }] of group.entries()) answer(answers[i] as Answer);
    }
    sending = false;
  }

  return {
    add: (item) =>
      new Promise((answer) => {
        waiting.push({ item, answer });
        if (sending) return;
        sending = true;
        void sendAll();
      }),
  };
}
