/**
 * Limits HTTP pipelining. One packet can hold a thousand requests, so they are served sequentially, and a connection
 * with too many is closed.
 */
import type { RequestListener } from "node:http";
import type { Socket } from "node:net";

/** Maximum requests per connection whose responses have not been read. */
const maxPipelined = 8;

/** Serves a request only once the answer to the one before it on the connection has been sent. */
export function limitPipelining(handle: RequestListener): RequestListener {
  const queues = new WeakMap<Socket, (() => void)[]>();
  return (request, response) => {
    const { socket } = request;
    const queue = queues.get(socket) ?? [];
    queues.set(socket, queue);
    if (queue.length === maxPipelined) socket.destroy();
    if (socket.destroyed) return;
    queue.push(() => handle(request, response));
    response.on("close", () => {
      queue.shift();
      if (!socket.destroyed) queue[0]?.();
    });
    if (queue.length === 1) handle(request, response);
  };
}
