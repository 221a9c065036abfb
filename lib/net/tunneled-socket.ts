/** Hands a connection through a proxy to an agent of `node:http`. */
import type { Duplex } from "node:stream";

/**
 * Node fails a request with "socket hang up" if bytes are waiting on its socket, unless that is still connecting. In a
 * tunnel, TLS greets the server at once, and the answer may arrive before the request takes the socket. So a new socket
 * counts as connecting until the end of this turn of the event loop, by when the request has it.
 */
export function asConnecting(socket: Duplex): Duplex {
  setImmediate(() => socket.destroyed || Object.assign(socket, { connecting: false }).emit("connect"));
  return Object.assign(socket, { connecting: true });
}
