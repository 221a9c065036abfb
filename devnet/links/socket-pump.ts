/**
 * Moves the bytes of one direction of a connection along a lane. Its queue is bounded: when it is full, the source is
 * not read, so the sender feels back-pressure as from a real network.
 */
import type { Socket } from "node:net";
import type { Lane } from "./traffic-shaper.ts";

/** Limit on bytes waiting out their delay: enough for 80 MB/s at 100 ms. */
const maxQueuedBytes = 8 << 20;

interface QueuedChunk {
  /** Undefined marks the end of the source. */
  readonly bytes: Buffer | undefined;
  /** Earliest time to send, on the clock of `performance.now`. */
  readonly due: number;
}

export interface PumpOptions {
  readonly source: Socket;
  readonly sink: Socket;
  readonly lane: Lane;
}

/** Forwards bytes until the sink closes. The source must not have been read before. */
export function pumpSocket({ source, sink, lane }: PumpOptions): void {
  let queue: QueuedChunk[] = [];
  let queued = 0;
  let timer: NodeJS.Timeout | undefined;
  let full = false;

  const dueAt = () => performance.now() + lane.conditions().delayMs;

  function applyBackpressure(): void {
    const stop = lane.conditions().cut || full || queued >= maxQueuedBytes;
    if (stop) source.pause();
    else if (source.isPaused()) source.resume();
  }

  function write(bytes: Buffer): void {
    full = !sink.write(bytes);
  }

  function flush(): void {
    clearTimeout(timer);
    timer = undefined;
    let next = 0;
    while (next < queue.length && !full && !lane.conditions().cut && !sink.destroyed) {
      const { bytes, due } = queue[next]!;
      const wait = due - performance.now();
      if (wait > 0) {
        timer = setTimeout(flush, wait);
        break;
      }
      if (bytes === undefined) {
        sink.end();
        next++;
        continue;
      }
      const chunkBytes = Math.min(bytes.length, lane.chunkBytes());
      const waitMs = lane.tryConsume(chunkBytes);
      if (waitMs > 0) {
        timer = setTimeout(flush, waitMs);
        break;
      }
      write(chunkBytes === bytes.length ? bytes : bytes.subarray(0, chunkBytes));
      queued -= chunkBytes;
      if (chunkBytes === bytes.length) next++;
      else queue[next] = { bytes: bytes.subarray(chunkBytes), due };
    }
    if (next > 0) queue = queue.slice(next);
    applyBackpressure();
  }

  function enqueue(bytes: Buffer | undefined): void {
    queue.push({ bytes, due: dueAt() });
    queued += bytes?.length ?? 0;
    if (timer === undefined) flush();
    else applyBackpressure();
  }

  const unsubscribe = lane.onChange(() => {
    // After a shorter delay is set, queued bytes wait no longer than new ones.
    const latest = dueAt();
    queue = queue.map(({ bytes, due }) => ({ bytes, due: Math.min(due, latest) }));
    flush();
  });

  source.on("data", (bytes: Buffer) => {
    const { delayMs, bytesPerSecond } = lane.conditions();
    if (queue.length > 0 || delayMs > 0 || bytesPerSecond > 0) return enqueue(bytes);
    lane.tryConsume(bytes.length);
    write(bytes);
    if (full) source.pause();
  });
  source.once("end", () => enqueue(undefined));
  sink.on("drain", () => {
    full = false;
    flush();
  });
  // A source that closed cleanly may still have bytes in the queue. After a failure the proxy resets the sink.
  sink.once("close", () => {
    clearTimeout(timer);
    queue = [];
    queued = 0;
    unsubscribe();
  });
  applyBackpressure();
}
