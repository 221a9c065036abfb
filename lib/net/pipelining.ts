/**
 * Clients may send requests without waiting for answers. One packet holds a thousand, so they are served one after the
 * other, and a connection with too many is closed.
 */
import type { RequestListener } from "node:http";
import type { Socket } from "node:net";

/** Most requests of a connection whose answers have not been read. */
const mostUnread = 8;

/** Serves a request only once the answer to the one before it on the connection has been sent. */
export function inOrder(handle: RequestListener): RequestListener {
  const queues = new WeakMap<Socket, (() => void)[]>();
  return (request, response) => {
    const { socket } = request;
    const queue = queues.get(socket) ?? [];
    queues.set(socket, queue);
    if (queue.length === mostUnread) socket.destroy();
    if (socket.destroyed) return;
    queue.push(() => handle(request, response));
    response.once("close", () => {
      queue.shift();
      if (!socket.destroyed) queue[0]?.();
    });
    if (queue.length === 1) handle(request, response);
  };
}
