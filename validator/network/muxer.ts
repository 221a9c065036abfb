/** Streams that share one connection: their settings, and bounds on what the peer can make them do and keep. */
import { type MessageStream, StreamMessageEvent, type StreamMuxerFactory } from "@libp2p/interface";
import { yamux } from "@libp2p/yamux";
import type { YamuxStream } from "@libp2p/yamux/stream";
import { createBudgetedReader, type WireFormat } from "./read-budget.ts";

/**
 * Initial window of a stream. The muxer does not negotiate it, so all members must use the same value. 4 MiB carries 40
 * MB/s over a round trip of 100 ms.
 */
const windowBytes = 4 * 1024 * 1024;
export const muxerOptions = {
  enableKeepAlive: false,
  maxInboundStreams: 32,
  maxOutboundStreams: 32,
  streamOptions: {
    initialStreamWindowSize: windowBytes,
    maxStreamWindowSize: windowBytes,
    maxReadBufferLength: 2 * windowBytes,
  },
};
/**
 * Maximum bytes buffered for a peer that does not read. An honest one leaves unread at most a window of each stream
 * that carries data to it: two with frames, and one with gossip.
 */
const maxUnreadBytes = 4 * windowBytes;
/** Length of a frame's header. The muxer's own answers are no longer. */
const headerBytes = 12;

/** The muxer's frames: type u8 at 1 (0 for data), flags u16 at 2, length u32 at 8, big-endian. */
const muxerFrames: WireFormat = {
  joins: true,
  lengthOf(header, filled) {
    if (filled < headerBytes) return undefined;
    const length = header[1] === 0 ? header.readUInt32BE(8) : 0;
    if (length > windowBytes) throw new Error("a frame that is larger than the window");
    return length;
  },
  // The lowest flag opens a stream or asks for an answer. Members do so a few times for each connection.
  costOf: (_, header) => (header.readUInt16BE(2) & 1 ? 1 / 64 : 1 / 512),
};

/** The frames of `frames.ts`. One read budget covers 512 votes, or 16 MiB of batches. */
const memberFrames: WireFormat = {
  joins: false,
  lengthOf: (header, filled) => (filled < 4 ? undefined : header.readUInt32LE(0)),
  costOf: (length) => 1 / 512 + length / (4 * windowBytes),
};

/** Gossip, each RPC after its length as a varint. The signatures in 16 KiB take up to 15 ms to check. */
const gossipRpcs: WireFormat = {
  joins: true,
  lengthOf(header, filled) {
    const last = header[filled - 1] ?? 0;
    // The library reads such a length in another way.
    if (filled > 4 || (filled > 1 && last === 0)) throw new Error("a malformed length of a gossip message");
    if (last >= 0x80) return undefined;
    return header.subarray(0, filled).reduceRight((length, byte) => length * 0x80 + (byte & 0x7f), 0);
  },
  costOf: (length) => (length + 32) / (16 * 1024),
};

/** Creates the muxer of a host's connections. */
export function createMuxer(): StreamMuxerFactory {
  const factory = yamux(muxerOptions)();
  const create = factory.createStreamMuxer.bind(factory);
  factory.createStreamMuxer = (connection) => {
    connection.maxWriteBufferLength = maxUnreadBytes;
    coalesceControlFrames(connection);
    const created = create(connection);
    created.onData = createBudgetedReader(connection, muxerFrames, created.onData.bind(created));
    const opened = created.onRemoteStream.bind(created);
    const open = created.onCreateStream.bind(created);
    created.onRemoteStream = (stream) => opened(applyReadBudget(stream));
    created.onCreateStream = () => applyReadBudget(open());
    return created;
  };
  return factory;
}

/**
 * Coalesces the muxer's control frames while the peer does not read: separately they would take 20 times their size.
 */
function coalesceControlFrames(connection: MessageStream): void {
  const send = connection.send.bind(connection);
  let answers: Uint8Array[] = [];
  const flush = () => {
    if (answers.length === 0 || connection.status !== "open") return;
    const joined = Buffer.concat(answers);
    answers = [];
    send(joined);
  };
  connection.send = (data) => {
    const waits = connection.writableNeedsDrain && data.byteLength <= headerBytes;
    if (waits) answers.push(data.subarray());
    if (!waits || answers.length >= 512) flush();
    return waits ? false : send(data);
  };
  connection.addEventListener("drain", flush);
}

/** Applies the read budget to members' frames and to gossip. */
function applyReadBudget(stream: YamuxStream): YamuxStream {
  const dispatch = stream.dispatchEvent.bind(stream);
  const deliver = (data: StreamMessageEvent["data"]) => void dispatch(new StreamMessageEvent(data));
  let receive: ReturnType<typeof createBudgetedReader> | undefined;
  stream.dispatchEvent = (event) => {
    if (!(event instanceof StreamMessageEvent)) return dispatch(event);
    // The protocol is known once both sides have agreed on it.
    const format = receive ? undefined : formatOf(stream.protocol);
    if (format) receive = createBudgetedReader(stream, format, deliver);
    if (!receive) return dispatch(event);
    receive(event.data);
    return true;
  };
  return stream;
}

function formatOf(protocol: string): WireFormat | undefined {
  if (protocol.startsWith("/validator-swarm/")) return memberFrames;
  return protocol.startsWith("/meshsub/") ? gossipRpcs : undefined;
}

/**
 * Stops a stream from dispatching events that have no listener, and returns it. Otherwise each sent message dispatches
 * one on its stream and one on the connection.
 */
export function skipUnobservedEvents<Messages extends MessageStream>(stream: Messages): Messages {
  const dispatch = stream.safeDispatchEvent.bind(stream);
  stream.safeDispatchEvent = (type, detail) => stream.listenerCount(type) === 0 || dispatch(type, detail);
  return stream;
}
