/**
 * A connection to a validator, opened when first used and again after it was lost. Connect's own session manager can
 * end the process when a server closes or loses the connection (connect-es issues 1768 and 1795).
 */
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  type OutgoingHttpHeaders,
  type SecureClientSessionOptions,
} from "node:http2";
import { lookup } from "./dns-lookup.ts";
import { hybridOnly } from "./key-exchange.ts";

/** The interface of Connect's session manager. */
export interface Session {
  /** Origin of the URL. */
  readonly authority: string;
  readonly request: (
    method: string,
    path: string,
    headers: OutgoingHttpHeaders,
    options: object,
  ) => Promise<ClientHttp2Stream>;
  readonly notifyResponseByteRead: () => void;
  /** Returns true while a ping or the handshake is overdue. Each call may send a ping, so repeated calls notice a loss. */
  readonly isSilent: () => boolean;
  /** Returns the shortest round trip of the connection's pings, ms; infinite before the first. */
  readonly roundTripMs: () => number;
  /** Ends the connection and its requests. */
  readonly end: () => void;
}

export interface SessionOptions {
  /** A lost machine closes nothing, so a connection that is silent for two of these intervals is dropped. */
  readonly pingEveryMs?: number;
  /** What a server may send on one stream in each round trip. */
  readonly streamWindowBytes?: number;
}

const defaultPingMs = 2_500;
/** Shortest interval between pings that `isSilent` sends, ms. */
const probeEveryMs = 100;
/**
 * A ping is overdue after this many ticks, which is longer than a round trip between any two data centres. Sockets are
 * read between ticks, so a process that stalls does not take its peers for silent and multiply its own work.
 */
const silentAfterTicks = 5;
const tickMs = 90;

/**
 * HTTP/2 flow-control windows, per stream and per connection. If one response could fill the connection's, servers
 * would finish a large one before sending any other. A stream gets at most one window per round trip, which takes 150
 * ms between regions or busy processes: this one suffices for 85,000 single payments a second.
 */
const defaultWindowBytes = 1 << 20;
const connectionWindowBytes = 8 << 20;

/** Creates a session. Each new connection uses what `tls` returns at that time. It keeps no idle process alive. */
export function createSession(
  url: string,
  tls: () => SecureClientSessionOptions,
  settings: SessionOptions = {},
): Session {
  let connection: ReturnType<typeof open> | undefined;
  return {
    authority: new URL(url).origin,
    async request(method, path, headers, options) {
      if (!connection || isEnded(connection.session)) connection = open(url, tls(), settings);
      return connection.request({ ...headers, ":method": method, ":path": path }, options);
    },
    notifyResponseByteRead: () => {},
    isSilent: () => connection?.isSilent() ?? false,
    roundTripMs: () => connection?.roundTripMs() ?? Number.POSITIVE_INFINITY,
    end: () => connection?.session.destroy(),
  };
}

const isEnded = ({ closed, destroyed }: ClientHttp2Session) => closed || destroyed;

function open(url: string, tls: SecureClientSessionOptions, options: SessionOptions) {
  const { pingEveryMs = defaultPingMs, streamWindowBytes = defaultWindowBytes } = options;
  // The server may be hostile.
  const settings = { initialWindowSize: streamWindowBytes, enablePush: false, maxHeaderListSize: 16_384 };
  const session = connect(url, { lookup, ...tls, ...hybridOnly, settings, maxSessionMemory: 16 });
  /** The newest ping, at first the handshake. Intervals are counted, so a stall of this process drops no connection. */
  let probe = { sentAt: performance.now(), isAnswered: false, intervals: 0, ticks: 0 };
  const ticker = setTimeout(() => {
    if (probe.isAnswered) return;
    probe.ticks++;
    if (probe.ticks < silentAfterTicks) ticker.refresh();
  }, tickMs).unref();
  const markAnswered = () => {
    probe.isAnswered = true;
  };
  let shortestMs = Number.POSITIVE_INFINITY;
  const onPong = (error: Error | null, durationMs: number) => {
    if (!error) shortestMs = Math.min(shortestMs, durationMs);
    markAnswered();
  };
  const ping = (intervals: number) => {
    probe = { sentAt: performance.now(), isAnswered: false, intervals, ticks: 0 };
    ticker.refresh();
    if (!session.destroyed) session.ping(onPong);
  };
  const timer = setInterval(() => {
    if (probe.isAnswered) ping(1);
    else if (++probe.intervals > 2) session.destroy(new Error(`${url} does not answer`));
  }, pingEveryMs).unref();
  session.once("connect", () => {
    markAnswered();
    // Node reports the connection one turn later, when it may have ended again.
    if (!session.destroyed) session.setLocalWindowSize(connectionWindowBytes);
  });
  session.once("close", () => clearInterval(timer));
  // In-flight requests report the error themselves; without any, it can be ignored.
  session.on("error", () => {});
  function isSilent(): boolean {
    if (isEnded(session)) return false;
    if (!probe.isAnswered) return probe.ticks >= silentAfterTicks;
    if (performance.now() - probe.sentAt > probeEveryMs) ping(0);
    return false;
  }
  let openStreams = 0;
  const onStreamClosed = () => {
    if (--openStreams === 0) session.unref();
  };
  function request(headers: OutgoingHttpHeaders, streamOptions: object): ClientHttp2Stream {
    const stream = session.request(headers, streamOptions);
    if (++openStreams === 1) session.ref();
    return stream.on("close", onStreamClosed);
  }
  return { session, request, isSilent, roundTripMs: () => shortestMs };
}
