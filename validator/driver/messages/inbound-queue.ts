/**
 * Queues incoming gossip in one bounded queue per peer. Peers are served concurrently, one message each at a time,
 * within a shared time slice.
 */
import type { Clock, PeerName } from "../io-interfaces.ts";

export interface InboundQueue {
  push(from: PeerName, bytes: Uint8Array): void;
  /** Keeps a message of the next epoch until that begins here. */
  postpone(from: PeerName, bytes: Uint8Array): void;
  epochChanged(): void;
  stop(): void;
}

export interface InboundQueueOptions {
  readonly clock: Clock;
  readonly messagesPerPeer: number;
  readonly bytesPerPeer: number;
  /**
   * Resolves when the peer's next message may follow. Long work is scheduled cooperatively, and delays only its sender.
   */
  readonly handle: (from: PeerName, bytes: Uint8Array) => Promise<void>;
}

interface Queue {
  readonly messages: Uint8Array[];
  bytes: number;
}

/** Longest stretch of work before yielding to the event loop. */
const sliceMs = 8;

export function createInboundQueue(options: InboundQueueOptions): InboundQueue {
  const { clock, messagesPerPeer, bytesPerPeer, handle } = options;
  /** Queues that are being served, and messages of the next epoch. */
  const queues = new Map<PeerName, Queue>();
  const early = new Map<PeerName, Queue>();
  /** Time worked since the last yield, and the pending yield. */
  let workedMs = 0;
  let pendingYield: Promise<void> | undefined;
  let stopped = false;

  function add(to: Map<PeerName, Queue>, from: PeerName, bytes: Uint8Array): Queue {
    const queue = to.get(from) ?? { messages: [], bytes: 0 };
    to.set(from, queue);
    queue.messages.push(bytes);
    queue.bytes += bytes.length;
    // The oldest message is dropped: newer ones are closer to the current view, and the sender repeats the rest.
    while (queue.messages.length > messagesPerPeer || queue.bytes > bytesPerPeer)
      queue.bytes -= queue.messages.shift()?.length ?? 0;
    return queue;
  }

  function push(from: PeerName, bytes: Uint8Array): void {
    if (stopped) return;
    const isServed = queues.has(from);
    const queue = add(queues, from, bytes);
    if (!isServed) void serve(from, queue);
  }

  async function serve(from: PeerName, queue: Queue): Promise<void> {
    for (let next = queue.messages.shift(); next && !stopped; next = queue.messages.shift()) {
      queue.bytes -= next.length;
      const began = clock.now().monotonic;
      const handled = handle(from, next);
      workedMs += clock.now().monotonic - began;
      await handled;
      if (workedMs >= sliceMs) await yieldToEventLoop();
    }
    queues.delete(from);
  }

  function yieldToEventLoop(): Promise<void> {
    pendingYield ??= clock.yield().then(() => {
      workedMs = 0;
      pendingYield = undefined;
    });
    return pendingYield;
  }

  return {
    push,
    postpone: (from, bytes) => void add(early, from, bytes),
    epochChanged() {
      const waiting = [...early];
      early.clear();
      for (const [from, { messages }] of waiting) for (const bytes of messages) push(from, bytes);
    },
    stop() {
      stopped = true;
      queues.clear();
    },
  };
}
