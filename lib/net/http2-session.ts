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
  /** Ends the connection and its requests. */
  readonly end: () => void;
}

/** Ping interval, ms. A lost machine closes nothing, so a connection that is silent for two intervals is dropped. */
const pingEveryMs = 2_500;
/** Shortest interval between pings that `isSilent` sends, ms. */
const probeEveryMs = 100;
/** A ping is overdue after this time, which is longer than a round trip between any two data centres, ms. */
const silentAfterMs = 450;

/**
 * HTTP/2 flow-control windows, per stream and per connection. If one response could fill the connection's, servers
 * would finish a large one before sending any other. A stream gets at most one window per round trip, which takes 150
 * ms between regions or busy processes: this one suffices for 85,000 single payments a second.
 */
const streamWindowBytes = 1 << 20;
const connectionWindowBytes = 8 << 20;

/** Creates a session. Each new connection uses what `tls` returns at that time. */
export function createSession(url: string, tls: () => SecureClientSessionOptions): Session {
  let connection: ClientHttp2Session | undefined;
  /** The newest ping of `isSilent`, or the handshake. */
  let probe = { sentAt: 0, isAnswered: true };

  /** Starts a probe, and returns the function that notes its answer. */
  function startProbe(): () => void {
    const started = { sentAt: performance.now(), isAnswered: false };
    probe = started;
    return () => {
      started.isAnswered = true;
    };
  }

  function open(): ClientHttp2Session {
    const opened = connect(url, { lookup, ...tls(), settings: { initialWindowSize: streamWindowBytes } });
    let missedPings = 0;
    const markAlive = () => {
      missedPings = 0;
    };
    const timer = setInterval(() => {
      if (++missedPings > 2) opened.destroy(new Error(`${url} does not answer`));
      else if (!opened.connecting && !opened.destroyed) opened.ping(markAlive);
    }, pingEveryMs).unref();
    opened.once("connect", () => {
      markAlive();
      // Node reports the connection one turn later, when it may have ended again.
      if (!opened.destroyed) opened.setLocalWindowSize(connectionWindowBytes);
    });
    opened.once("connect", startProbe());
    opened.once("close", () => clearInterval(timer));
    // In-flight requests report the error themselves; without any, it can be ignored.
    opened.on("error", () => {});
    return opened;
  }

  return {
    authority: new URL(url).origin,
    async request(method, path, headers, options) {
      if (!connection || connection.closed || connection.destroyed) connection = open();
      return connection.request({ ...headers, ":method": method, ":path": path }, options);
    },
    notifyResponseByteRead: () => {},
    isSilent() {
      if (!connection || connection.closed || connection.destroyed) return false;
      const ageMs = performance.now() - probe.sentAt;
      if (!probe.isAnswered) return ageMs > silentAfterMs;
      if (ageMs > probeEveryMs) connection.ping(startProbe());
      return false;
    },
    end: () => connection?.destroy(),
  };
}
