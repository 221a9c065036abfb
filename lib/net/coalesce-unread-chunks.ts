import type { Readable } from "node:stream";

const PAGE_BYTES = 16 * 1024;

/**
 * Copies the chunks that queue up in a stream into pages, so that its memory is proportional to its unread bytes.
 * HTTP/2 flow control counts only those, but Node's chunk for a one-byte frame keeps a whole socket read in memory.
 */
export function coalesceUnreadChunks(stream: Readable): void {
  const push = stream.push.bind(stream);
  const read = stream.read.bind(stream);
  let page: Buffer | undefined;
  let filled = 0;
  function flush(): void {
    const bytes = page?.subarray(0, filled);
    page = undefined;
    filled = 0;
    if (bytes) push(bytes);
  }
  // A paused stream has no event for each chunk, and reading them would lift its backpressure.
  stream.push = (chunk: Buffer | null) => {
    if (chunk === null) flush();
    if (chunk === null || stream.readableLength === 0) return push(chunk);
    for (let at = 0; at < chunk.length;) {
      page ??= Buffer.allocUnsafeSlow(PAGE_BYTES);
      const copied = chunk.copy(page, filled, at);
      at += copied;
      filled += copied;
      if (filled === PAGE_BYTES) flush();
    }
    return stream.readableLength < stream.readableHighWaterMark;
  };
  stream.read = (size) => {
    // Node calls `read(0)` itself, to ask for more.
    if (size !== 0) flush();
    return read(size);
  };
}
