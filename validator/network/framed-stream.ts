/** One long-lived stream to a peer, with a bounded queue of outgoing frames. */
import type { Stream, StreamMessageEvent } from "@libp2p/interface";
import { createFrameReader, encodeFrameHeader, type Frame, frameHeaderLength } from "./frames.ts";

export interface FramedStream {
  /** Returns false if the frame does not fit into the queue, or if the stream is gone. */
  send(frame: Frame): boolean;
  /** Number of bytes that wait to be written. */
  readonly queuedBytes: number;
  close(): void;
}

export interface FramedStreamOptions {
  readonly stream: Stream;
  /** Largest payload accepted. */
  readonly frameBytes: number;
  readonly queuedBytes: number;
  readonly onFrame: (frame: Frame) => void;
  /** Called for every chunk that arrives, even inside a frame, as a sign that the peer is alive. */
  readonly onBytes: (bytes: number) => void;
  readonly onMalformed: () => void;
  readonly onClosed: () => void;
}

/**
 * Size of the slices in which large frames are written, as the window allows. The muxer sends a frame whole, so a
 * larger one would delay the other stream and make the receiver buffer all of it.
 */
const sliceBytes = 128 * 1024;
/** Size up to which header and payload are copied together, which saves one muxer frame and one TLS record. */
const joinBytes = 16 * 1024;
/** Maximum queued chunks, because each has 100 bytes of memory overhead. */
const maxChunks = 64 * 1024;

export function createFramedStream(options: FramedStreamOptions): FramedStream {
  const { stream } = options;
  const queue: Uint8Array[] = [];
  /** Index of the first chunk that is not fully written, and `offset`, the number of its bytes already written. */
  let first = 0;
  let offset = 0;
  let queued = 0;
  let open = true;
  let writable = true;

  const reader = createFrameReader(options.frameBytes, options.onFrame);
  stream.addEventListener("message", onMessage);
  stream.addEventListener("drain", onDrain);
  stream.addEventListener("close", onClose);
  stream.addEventListener("remoteCloseWrite", onClose);

  function onMessage(event: StreamMessageEvent): void {
    const data = event.data;
    options.onBytes(data.byteLength);
    const chunks = data instanceof Uint8Array ? [data] : data;
    for (const chunk of chunks) {
      if (!open) return;
      if (reader.push(chunk) === "malformed") return options.onMalformed();
    }
  }

  function onDrain(): void {
    writable = true;
    // The stream's own listener, which sends what it still holds, has to run first.
    queueMicrotask(flush);
  }

  function onClose(): void {
    if (!open) return;
    open = false;
    queue.length = 0;
    queued = 0;
    options.onClosed();
  }

  function flush(): void {
    while (open && writable) {
      const chunk = queue[first];
      if (chunk === undefined) break;
      const end = Math.min(chunk.length, offset + sliceBytes);
      const slice = offset === 0 && end === chunk.length ? chunk : chunk.subarray(offset, end);
      queued -= slice.length;
      offset = end;
      if (end === chunk.length) {
        first += 1;
        offset = 0;
      }
      try {
        writable = stream.send(slice);
      } catch {
        // The stream throws while it closes. Its close event follows, or has already come.
        return onClose();
      }
    }
    if (first > 64 || first === queue.length) {
      queue.splice(0, first);
      first = 0;
    }
  }

  return {
    send(frame) {
      const { payload } = frame;
      const size = frameHeaderLength + payload.length;
      if (!open || queued + size > options.queuedBytes || queue.length - first >= maxChunks) return false;
      if (size <= joinBytes) {
        const joined = Buffer.allocUnsafe(size);
        encodeFrameHeader(joined, frame, payload.length);
        joined.set(payload, frameHeaderLength);
        queue.push(joined);
      } else {
        // The header is sent with the first bytes of the payload, never alone.
        const head = Buffer.allocUnsafe(joinBytes);
        encodeFrameHeader(head, frame, payload.length);
        head.set(payload.subarray(0, joinBytes - frameHeaderLength), frameHeaderLength);
        queue.push(head, payload.subarray(joinBytes - frameHeaderLength));
      }
      queued += size;
      flush();
      return true;
    },
    get queuedBytes() {
      return queued + stream.writeBufferLength;
    },
    close() {
      if (!open) return;
      try {
        stream.abort(new Error("closed"));
      } catch {
        // The transport ended before.
      }
      onClose();
    },
  };
}
