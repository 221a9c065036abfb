/**
 * Frames of the long-lived streams: length u32 of the rest, kind u8, correlation u32, protocol u8, payload.
 * Little-endian. The asking side chooses correlations; answers and pongs repeat them. A later release may add kinds,
 * which this one skips, and protocols of requests, which it refuses.
 */
import type { StreamProtocol } from "../driver/io-interfaces.ts";

/** Bytes before the payload. */
export const frameHeaderLength = 10;
/** Length of the length field, which does not count itself. */
const lengthField = 4;

const kinds = ["request", "response", "error", "key", "key-request", "ping", "pong", "message", "reach"] as const;
export type FrameKind = (typeof kinds)[number];

const protocols: readonly Frame["protocol"][] = [
  "none",
  "batch",
  "fetch-batches",
  "fetch-blocks",
  "fetch-checkpoint",
  "fetch-signed",
  "fetch-leaves",
  "fetch-payload",
  "fetch-outcome",
  "fetch-seal-share",
  "fetch-seals",
];

export interface Frame {
  readonly kind: FrameKind;
  readonly correlation: number;
  /** The protocol of a request, "unknown" if a later release added it; "none" in every other frame. */
  readonly protocol: StreamProtocol | "none" | "unknown";
  readonly payload: Uint8Array;
}

type FrameHeader = Omit<Frame, "payload" | "kind"> & {
  /** Undefined if a later release added it. */
  readonly kind: FrameKind | undefined;
  readonly length: number;
};

/** Writes the header of a frame with a payload of `length` bytes. */
export function encodeFrameHeader(into: Uint8Array, frame: Omit<Frame, "payload">, length: number): void {
  const view = new DataView(into.buffer, into.byteOffset, frameHeaderLength);
  view.setUint32(0, frameHeaderLength - lengthField + length, true);
  view.setUint8(4, kinds.indexOf(frame.kind) + 1);
  view.setUint32(5, frame.correlation, true);
  view.setUint8(9, protocols.indexOf(frame.protocol));
}

/** Returns undefined if the header is invalid, or announces a payload above `maxBytes`. */
function decodeFrameHeader(bytes: Uint8Array, maxBytes: number): FrameHeader | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, frameHeaderLength);
  const length = view.getUint32(0, true) - (frameHeaderLength - lengthField);
  const kind = kinds[view.getUint8(4) - 1];
  const protocol = protocols[view.getUint8(9)] ?? "unknown";
  if (length < 0 || length > maxBytes) return undefined;
  if (kind !== undefined && (kind === "request") !== (protocol !== "none")) return undefined;
  return { kind, correlation: view.getUint32(5, true), protocol, length };
}

export interface FrameReader {
  /** Takes the next bytes of the stream, and emits every frame of a known kind that they complete. */
  push(chunk: Uint8Array): "ok" | "malformed";
}

/**
 * Splits a stream into frames. Each payload is copied once into its own memory, so a caller that retains it retains
 * nothing else, and short reads cost no scan. Holds at most one payload of `maxBytes`.
 */
export function createFrameReader(maxBytes: number, emit: (frame: Frame) => void): FrameReader {
  const headerBytes = new Uint8Array(frameHeaderLength);
  let filled = 0;
  let header: FrameHeader | undefined;
  let payload = new Uint8Array(0);

  return {
    push(chunk) {
      let at = 0;
      while (at < chunk.length || (header !== undefined && filled === header.length)) {
        if (header === undefined) {
          const count = Math.min(frameHeaderLength - filled, chunk.length - at);
          headerBytes.set(chunk.subarray(at, at + count), filled);
          filled += count;
          at += count;
          if (filled < frameHeaderLength) return "ok";
          header = decodeFrameHeader(headerBytes, maxBytes);
          if (header === undefined) return "malformed";
          filled = 0;
          payload = Buffer.allocUnsafeSlow(header.length);
        }
        const count = Math.min(header.length - filled, chunk.length - at);
        payload.set(chunk.subarray(at, at + count), filled);
        filled += count;
        at += count;
        if (filled < header.length) return "ok";
        const { kind, correlation, protocol } = header;
        header = undefined;
        filled = 0;
        if (kind !== undefined) emit({ kind, correlation, protocol, payload });
      }
      return "ok";
    },
  };
}
