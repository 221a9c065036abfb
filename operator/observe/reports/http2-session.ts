/**
 * One HTTP/2 session to a server that may send anything. The library's own session manager stops listening for errors
 * once it has dropped a connection, so that a hostile server could end the process.
 */
import { type ClientHttp2Session, connect, type SecureClientSessionOptions } from "node:http2";
import { lookup } from "../../../lib/net/dns-lookup.ts";
import type { Session as SessionManager } from "../../../lib/net/http2-session.ts";
import type { Clock } from "../../kube/clock.ts";

/** A session manager for Connect's transport that has exactly one session; once that has ended, every request fails. */
export interface Session extends Omit<SessionManager, "end" | "isSilent" | "roundTripMs"> {
  /** Ends the session and all its requests; calling it again does nothing. */
  readonly end: (reason: string) => void;
}

const connectMs = 10_000;
const limits = { maxSessionMemory: 16, settings: { enablePush: false, maxHeaderListSize: 16_384 } };

type Tls = Pick<SecureClientSessionOptions, "ca" | "cert" | "key" | "servername">;

/** Connects at once; the first request reports a failure to connect. */
export function openSession(url: string, tls: Tls, clock: Clock): Session {
  const { origin: authority } = new URL(url);
  try {
    return sessionOf(connect(url, { lookup, ...tls, ...limits }), authority, clock);
  } catch (error) {
    // The certificate or its key is malformed.
    return { authority, request: () => Promise.reject(error), notifyResponseByteRead: () => {}, end: () => {} };
  }
}

function sessionOf(connection: ClientHttp2Session, authority: string, clock: Clock): Session {
  let failure = "the connection is closed";
  connection.on("error", (error: Error) => {
    failure = error.message;
  });
  const end = (reason: string) => {
    cancel();
    if (!connection.destroyed) connection.destroy(new Error(reason));
  };
  const cancel = clock.after(connectMs, () => end(`no connection within ${connectMs / 1_000} s`));
  connection.once("connect", cancel);
  connection.once("close", cancel);
  return {
    authority,
    async request(method, path, headers, options) {
      if (connection.destroyed || connection.closed) throw new Error(failure);
      return connection.request({ ...headers, ":method": method, ":path": path }, options);
    },
    notifyResponseByteRead: () => {},
    end,
  };
}
