/**
 * Exchanges requests, answers, sender keys and pings with one peer over two long-lived streams: `urgent` for small
 * frames, `bulk` for large ones. So an acknowledgement never waits behind a batch.
 */
import { performance } from "node:perf_hooks";
import type { Stream } from "@libp2p/interface";
import { setTimeoutAfterIo } from "../../../lib/async/timeout-after-io.ts";
import type { Reply, RequestFailure, StreamProtocol } from "../../driver/io-interfaces.ts";
import { createFramedStream, type FramedStream } from "../framed-stream.ts";
import type { Frame, FrameKind } from "../frames.ts";
import type { NetworkLimits } from "../limits.ts";

export const urgentProtocol = "/validator-swarm/1/requests";
export const bulkProtocol = "/validator-swarm/1/bulk";

/** Largest payload on the urgent stream. Larger frames take the other one. */
const urgentBytes = 16 * 1024;
const maxErrorBytes = 256;
/** Maximum outstanding pings. */
const maxPings = 60;
const empty = new Uint8Array(0);

export interface SessionOptions {
  readonly limits: NetworkLimits;
  readonly handleRequest: (protocol: StreamProtocol, bytes: Uint8Array) => Promise<Uint8Array>;
  /** Called with the peer's sender key. */
  readonly onKey: (key: Uint8Array) => void;
  readonly onKeyRequest: () => void;
  /** Called with a broadcast that the peer itself sent. */
  readonly message: (bytes: Uint8Array) => void;
  /** Called with the peer's list of connections. Returns false if it is malformed (`peers/connectivity-graph.ts`). */
  readonly onConnectionList: (bytes: Uint8Array) => boolean;
  readonly roundTrip: (milliseconds: number) => void;
  /** Called when the peer broke the framing rules. */
  readonly onViolation: (reason: string) => void;
  /** Called when one of the streams ended. */
  readonly closed: () => void;
}

export interface Session {
  request(protocol: StreamProtocol, bytes: Uint8Array, timeoutMs: number): Promise<Reply>;
  /** Sends a message without an answer. Returns false if the peer's queue is full or the peer is gone. */
  message(bytes: Uint8Array): boolean;
  sendConnectionList(bytes: Uint8Array): void;
  sendKey(key: Uint8Array): void;
  requestKey(): void;
  /** Sends a ping. It does not wait for the answer to an earlier one: either may have met a full queue. */
  ping(): void;
  /** Time when the peer's last byte arrived, by `performance.now()`. */
  readonly lastReceivedAt: number;
  readonly queuedBytes: number;
  /** Ends the streams. Own requests end as unreachable. */
  close(): void;
}

interface Pending {
  readonly settle: (reply: Reply) => void;
  readonly cancel: () => void;
}

export function createSession(urgentStream: Stream, bulkStream: Stream, options: SessionOptions): Session {
  const { limits } = options;
  const pending = new Map<number, Pending>();
  let nextCorrelation = 1;
  let lastReceivedAt = performance.now();
  const pingsSent = new Map<number, number>();
  /** Number of the peer's requests being answered. */
  let serving = 0;
  let servingBytes = 0;
  const runSerialized = createFetchQueues();
  let open = true;

  const urgent = wrapStream(urgentStream, urgentBytes);
  const bulk = wrapStream(bulkStream, limits.frameBytes);

  function wrapStream(stream: Stream, frameBytes: number): FramedStream {
    return createFramedStream({
      stream,
      frameBytes,
      queuedBytes: limits.queuedBytes,
      onFrame: handleFrame,
      onBytes() {
        lastReceivedAt = performance.now();
      },
      onMalformed: () => violate("a malformed frame"),
      onClosed: close,
    });
  }

  function violate(reason: string): void {
    if (!open) return;
    options.onViolation(reason);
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
    const target = payload.length <= urgentBytes ? urgent : bulk;
    return target.send({ kind, correlation, protocol: protocol ?? "none", payload });
  }

  function handleFrame(frame: Frame): void {
    if (!open) return;
    switch (frame.kind) {
      case "request":
        return serve(frame);
      case "response":
        // A late answer finds no waiting request, which is no fault of the peer.
        return settle(frame.correlation, { kind: "ok", bytes: frame.payload });
      case "error":
        return settle(frame.correlation, decodeFailure(frame.payload));
      case "key":
        return options.onKey(frame.payload);
      case "key-request":
        return options.onKeyRequest();
      case "ping":
        if (frame.payload.length > 0) return violate("a ping with a payload");
        send("pong", frame.correlation, empty);
        return;
      case "message":
        return options.message(frame.payload);
      case "reach":
        return options.onConnectionList(frame.payload) ? undefined : violate("a malformed list of peers");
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
      return void send("error", correlation, encodeFailure("overloaded", "too many requests at once"));
    }
    serving += 1;
    servingBytes += payload.length;
    const isLarge = !["batch", "fetch-blocks", "fetch-signed"].includes(protocol);
    // While the peer does not read, no large answer is made for it.
    const answer = async () =>
      open && (!isLarge || bulk.queuedBytes <= limits.queuedBytes / 2)
        ? options.handleRequest(protocol, payload)
        : undefined;
    runSerialized(protocol, answer)
      .then(
        (bytes) => {
          if (bytes && bytes.length > limits.frameBytes)
            return send("error", correlation, encodeFailure("refused", "too large"));
          if (bytes && send("response", correlation, bytes)) return true;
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
        const cancel = setTimeoutAfterIo(timeoutMs, () => {
          settle(correlation, failed("timeout", `no answer within ${timeoutMs} ms`));
        });
        pending.set(correlation, { settle: resolve, cancel });
        if (!send("request", correlation, bytes, protocol))
          settle(correlation, open ? overloaded() : failed("unreachable", "not connected"));
      });
    },
    message: (bytes) => send("message", 0, bytes),
    sendConnectionList: (bytes) => void send("reach", 0, bytes),
    sendKey: (key) => void send("key", 0, key),
    requestKey: () => void send("key-request", 0, empty),
    ping() {
      if (pingsSent.size >= maxPings) pingsSent.clear();
      pingsSent.set(nextCorrelation, performance.now());
      send("ping", nextCorrelation, empty);
      nextCorrelation = (nextCorrelation + 1) >>> 0;
    },
    get lastReceivedAt() {
      return lastReceivedAt;
    },
    get queuedBytes() {
      return urgent.queuedBytes + bulk.queuedBytes;
    },
    close,
  };

  function overloaded(): Reply {
    return failed("overloaded", "too much is on its way to this peer");
  }
}

/**
 * Returns a function that serves the fetches of each protocol one at a time, yielding in between: a 50-byte request may
 * ask for 8 MiB. A pushed batch has already arrived, so it is not queued.
 */
function createFetchQueues() {
  const queues = new Map<StreamProtocol, Promise<unknown>>();
  return <T>(protocol: StreamProtocol, answer: () => Promise<T>): Promise<T> => {
    if (protocol === "batch") return answer();
    const next = (queues.get(protocol) ?? Promise.resolve()).then(answer);
    const over = next.catch(() => {}).then(() => new Promise(setImmediate));
    queues.set(protocol, over);
    return next;
  };
}

export function failed(kind: RequestFailure["kind"], message: string): Reply {
  return { kind: "failed", failure: { kind, message } };
}

/** Encodes the payload of an error frame: 1 for refused or 2 for overloaded, then a sentence in UTF-8. */
function encodeFailure(kind: "refused" | "overloaded", message: string): Uint8Array {
  return Buffer.concat([Buffer.of(kind === "refused" ? 1 : 2), Buffer.from(message).subarray(0, maxErrorBytes)]);
}

function decodeFailure(payload: Uint8Array): Reply {
  const message = Buffer.from(payload.subarray(1, 1 + maxErrorBytes)).toString("utf8");
  return failed(payload[0] === 2 ? "overloaded" : "refused", message);
}
