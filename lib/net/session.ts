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
import { lookup } from "./lookup.ts";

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
  /** Ends the connection and its requests. */
  readonly end: () => void;
}

/** Ping interval, ms. A lost machine closes nothing, so a connection that is silent for two intervals is dropped. */
const pingEveryMs = 2_500;

/**
 * Bytes that a server may send before they are read: of one answer, and of all together. If one answer could take all,
 * servers would finish a large one before they send any other. A stream gets at most one window in each round trip,
 * which takes 150 ms between regions or busy processes: this one is enough for 85,000 single payments a second.
 */
const windowOfOne = 1 << 20;
const windowOfAll = 8 << 20;

/** Creates a session. Each new connection uses what `tls` returns at that time. */
export function createSession(url: string, tls: () => SecureClientSessionOptions): Session {
  let connection: ClientHttp2Session | undefined;

  function open(): ClientHttp2Session {
    const opened = connect(url, { lookup, ...tls(), settings: { initialWindowSize: windowOfOne } });
    let silent = 0;
    const heard = () => {
      silent = 0;
    };
    const timer = setInterval(() => {
      if (++silent > 2) opened.destroy(new Error(`${url} does not answer`));
      else if (!opened.connecting && !opened.destroyed) opened.ping(heard);
    }, pingEveryMs).unref();
    opened.once("connect", () => {
      heard();
      // Node reports the connection one turn later, when it may have ended again.
      if (!opened.destroyed) opened.setLocalWindowSize(windowOfAll);
    });
    opened.once("close", () => clearInterval(timer));
    // Requests under way report the error themselves; without any, nobody needs it.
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
    end: () => connection?.destroy(),
  };
}
