import type { ServerHttp2Session } from "node:http2";
import type { Socket } from "node:net";

/** Time between two pings of a client, ms, and how many it may leave without an answer. */
const pingIntervalMs = 20_000;
const maxUnansweredPings = 2;

/**
 * Closes the connection of a client that answers no ping, because it is gone or reads nothing. Its calls would hold
 * their slots and responses for as long as the system waits for it: a quarter of an hour, or forever.
 */
export function enforceKeepalive(session: ServerHttp2Session, sockets: ReadonlySet<Socket>): void {
  const { remoteAddress, remotePort } = session.socket;
  let unanswered = 0;
  const onPong = (error: Error | null) => {
    if (!error) unanswered = 0;
  };
  const timer = setInterval(() => {
    if (!session.destroyed && unanswered++ < maxUnansweredPings) return void session.ping(onPong);
    // A session that cannot write never ends by itself.
    for (const socket of sockets)
      if (socket.remotePort === remotePort && socket.remoteAddress === remoteAddress) socket.destroy();
  }, pingIntervalMs).unref();
  session.once("close", () => clearInterval(timer));
}
