/**
 * Exchanges requests, answers, sender keys and pings with one peer over two long-lived streams: `urgent` for small
 * frames, `bulk` for large ones. So an acknowledgement never waits behind a batch.
 */
import { performance } from "node:perf_hooks";
import type { Stream } from "@libp2p/interface";
import { afterReading } from "../../lib/async/deadline.ts";
import type { Reply, RequestFailure, StreamProtocol } from "../driver/ports.ts";
import type { Frame, FrameKind } from "./frames.ts";
import { createLane, type Lane } from "./lane.ts";
import type { NetworkLimits } from "./limits.ts";

export const urgentProtocol = "/validator-swarm/1/requests";
export const bulkProtocol = "/validator-swarm/1/bulk";

/** Largest payload on the urgent stream. Larger frames take the other one. */
const urgentBytes = 16 * 1024;
const mostErrorBytes = 256;
/** Most pings that may still be answered. */
const mostPings = 60;
const empty = new Uint8Array(0);

/** Counters of one peer's streams. */
export interface StreamCounters {
  bytesIn: number;
  bytesOut: number;
  /** Own requests, by result. */
  answered: number;
  failed: number;
  timedOut: number;
  /** Own requests and the peer's that found a full queue. */
  overloaded: number;
}

export interface SessionOptions {
  readonly limits: NetworkLimits;
  readonly counters: StreamCounters;
  readonly answer: (protocol: StreamProtocol, bytes: Uint8Array) => Promise<Uint8Array>;
  /** Called with the peer's sender key. */
  readonly keyReceived: (key: Uint8Array) => void;
  readonly keyAsked: () => void;
  /** Called with a broadcast that the peer itself sent. */
  readonly message: (bytes: Uint8Array) => void;
  /** Called with the peer's list of connections. Returns false if the payload is none (`reach.ts`). */
  readonly reach: (bytes: Uint8Array) => boolean;
  readonly roundTrip: (milliseconds: number) => void;
  /** Called when the peer broke the framing rules. */
  readonly violated: (reason: string) => void;
  /** Called when one of the streams ended. */
  readonly closed: () => void;
}

export interface Session {
  request(protocol: StreamProtocol, bytes: Uint8Array, timeoutMs: number): Promise<Reply>;
  /** Sends a message without an answer. Returns false if the peer's queue is full or the peer is gone. */
  message(bytes: Uint8Array): boolean;
  sendReach(bytes: Uint8Array): void;
  sendKey(key: Uint8Array): void;
  askKey(): void;
  /** Sends a ping. It does not wait for the answer to an earlier one: either may have met a full queue. */
  ping(): void;
  /** Time when the peer's last byte arrived, by `performance.now()`. */
  readonly heardAt: number;
  readonly inFlight: number;
  readonly queuedBytes: number;
  /** Ends the streams. Own requests end as unreachable. */
  close(): void;
}

interface Pending {
  readonly settle: (reply: Reply) => void;
  readonly cancel: () => void;
}

export function createSession(urgentStream: Stream, bulkStream: Stream, options: SessionOptions): Session {
  const { limits, counters } = options;
  const pending = new Map<number, Pending>();
  let nextCorrelation = 1;
  let heardAt = performance.now();
  const pingsSent = new Map<number, number>();
  /** Number of the peer's requests being answered. */
  let serving = 0;
  let servingBytes = 0;
  const inLine = createLines();
  let open = true;

  const urgent = lane(urgentStream, urgentBytes);
  const bulk = lane(bulkStream, limits.frameBytes);

  function lane(stream: Stream, frameBytes: number): Lane {
    return createLane({
      stream,
      frameBytes,
      queuedBytes: limits.queuedBytes,
      received,
      heard(bytes) {
        heardAt = performance.now();
        counters.bytesIn += bytes;
      },
      malformed: () => violate("a malformed frame"),
      closed: close,
    });
  }

  function violate(reason: string): void {
    if (!open) return;
    options.violated(reason);
    close();
  }

  function close(): void {
    if (!open) return;
    open = false;
    urgent.close();
    bulk.close();
    for (const [correlation] of pending)
      settle(correlation, failed("unreachable", "the connection was lost before the answer"));
    options.closed();
  }

  function send(kind: FrameKind, correlation: number, payload: Uint8Array, protocol?: StreamProtocol): boolean {
    const lane = payload.length <= urgentBytes ? urgent : bulk;
    const sent = lane.send({ kind, correlation, protocol: protocol ?? "none", payload });
    if (sent) counters.bytesOut += payload.length;
    return sent;
  }

  function received(frame: Frame): void {
    if (!open) return;
    switch (frame.kind) {
      case "request":
        return serve(frame);
      case "response":
        counters.answered += 1;
        // A late answer finds no waiting request, which is no fault of the peer.
        return settle(frame.correlation, { kind: "ok", bytes: frame.payload });
      case "error":
        counters.failed += 1;
        return settle(frame.correlation, decodeFailure(frame.payload));
      case "key":
        return options.keyReceived(frame.payload);
      case "key-request":
        return options.keyAsked();
      case "ping":
        if (frame.payload.length > 0) return violate("a ping with a payload");
        send("pong", frame.correlation, empty);
        return;
      case "message":
        return options.message(frame.payload);
      case "reach":
        return options.reach(frame.payload) ? undefined : violate("a malformed list of peers");
      case "pong":
        return pong(frame.correlation);
    }
  }

  function pong(correlation: number): void {
    const sentAt = pingsSent.get(correlation);
    if (sentAt === undefined) return;
    pingsSent.clear();
    options.roundTrip(performance.now() - sentAt);
  }

  function settle(correlation: number, reply: Reply): void {
    const waiting = pending.get(correlation);
    if (!waiting) return;
    pending.delete(correlation);
    waiting.cancel();
    waiting.settle(reply);
  }

  function serve({ correlation, protocol, payload }: Frame): void {
    if (protocol === "none") return violate("a request for nothing");
    if (protocol === "unknown") return void send("error", correlation, encodeFailure("refused", "an unknown request"));
    if (serving >= limits.requestsInFlight || servingBytes + payload.length > limits.queuedBytes) {
      counters.overloaded += 1;
      return void send("error", correlation, encodeFailure("overloaded", "too many requests at once"));
    }
    serving += 1;
    servingBytes += payload.length;
    const isLarge = protocol === "fetch-batches" || protocol === "fetch-checkpoint";
    // While the peer does not read, no large answer is made for it.
    const answer = async () =>
      open && (!isLarge || bulk.queuedBytes <= limits.queuedBytes / 2) ? options.answer(protocol, payload) : undefined;
    inLine(protocol, answer)
      .then(
        (bytes) => {
          if (bytes && bytes.length > limits.frameBytes)
            return send("error", correlation, encodeFailure("refused", "too large"));
          if (bytes && send("response", correlation, bytes)) return true;
          counters.overloaded += 1;
          return send("error", correlation, encodeFailure("overloaded", "the queue to you is full"));
        },
        (reason: unknown) =>
          send("error", correlation, encodeFailure("refused", reason instanceof Error ? reason.message : "refused")),
      )
      .finally(() => {
        serving -= 1;
        servingBytes -= payload.length;
      });
  }

  return {
    request(protocol, bytes, timeoutMs) {
      if (!open) return Promise.resolve(failed("unreachable", "not connected"));
      if (bytes.length > limits.frameBytes)
        return Promise.resolve(failed("refused", `a request has at most ${limits.frameBytes} bytes`));
      if (pending.size >= limits.requestsInFlight) return Promise.resolve(overloaded());
      const correlation = nextCorrelation;
      nextCorrelation = (nextCorrelation + 1) >>> 0;
      return new Promise((resolve) => {
        const cancel = afterReading(timeoutMs, () => {
          counters.timedOut += 1;
          settle(correlation, failed("timeout", `no answer within ${timeoutMs} ms`));
        });
        pending.set(correlation, { settle: resolve, cancel });
        if (!send("request", correlation, bytes, protocol))
          settle(correlation, open ? overloaded() : failed("unreachable", "not connected"));
      });
    },
    message: (bytes) => send("message", 0, bytes),
    sendReach: (bytes) => void send("reach", 0, bytes),
    sendKey: (key) => void send("key", 0, key),
    askKey: () => void send("key-request", 0, empty),
    ping() {
      if (pingsSent.size >= mostPings) pingsSent.clear();
      pingsSent.set(nextCorrelation, performance.now());
      send("ping", nextCorrelation, empty);
      nextCorrelation = (nextCorrelation + 1) >>> 0;
    },
    get heardAt() {
      return heardAt;
    },
    get inFlight() {
      return pending.size;
    },
    get queuedBytes() {
      return urgent.queuedBytes + bulk.queuedBytes;
    },
    close,
  };

  function overloaded(): Reply {
    counters.overloaded += 1;
    return failed("overloaded", "too much is on its way to this peer");
  }
}

/**
 * The function that it returns runs the answers to fetches of a kind one after the other, with a turn for other work in
 * between: 50 bytes may ask for 8 MiB. A pushed batch is here already, so it waits for no other.
 */
function createLines() {
  const lines = new Map<StreamProtocol, Promise<unknown>>();
  return <T>(protocol: StreamProtocol, answer: () => Promise<T>): Promise<T> => {
    if (protocol === "batch") return answer();
    const next = (lines.get(protocol) ?? Promise.resolve()).then(answer);
    const over = next.catch(() => {}).then(() => new Promise(setImmediate));
    lines.set(protocol, over);
    return next;
  };
}

export function failed(kind: RequestFailure["kind"], message: string): Reply {
  return { kind: "failed", failure: { kind, message } };
}

/** Encodes the payload of an error frame: 1 for refused or 2 for overloaded, then a sentence in UTF-8. */
function encodeFailure(kind: "refused" | "overloaded", message: string): Uint8Array {
  return Buffer.concat([Buffer.of(kind === "refused" ? 1 : 2), Buffer.from(message).subarray(0, mostErrorBytes)]);
}

function decodeFailure(payload: Uint8Array): Reply {
  const message = Buffer.from(payload.subarray(1, 1 + mostErrorBytes)).toString("utf8");
  return failed(payload[0] === 2 ? "overloaded" : "refused", message);
}
