/** A kubelet's side of port forwarding over WebSockets, for pods that are processes of this machine. */
import type { Server } from "node:http";
import { connect } from "node:net";
import { createWebSocketStream, WebSocketServer } from "ws";

const streams = { data: 0, error: 1 };

/** Answers the server's upgrades. The query names the port: `ports` from a client, `port` from an API server. */
export function servePortForwarding(server: Pick<Server, "on">): void {
  const webSockets = new WebSocketServer({ noServer: true });
  server.on("upgrade", (request, socket, head) =>
    webSockets.handleUpgrade(request, socket, head, (webSocket) => {
      const port = Number(/[?&]ports?=(\d+)/.exec(request.url ?? "")?.[1]);
      const channel = createWebSocketStream(webSocket, { readableObjectMode: true });
      const send = (stream: number, bytes: Buffer) => channel.write(Buffer.concat([Buffer.of(stream), bytes]));
      for (const stream of Object.values(streams)) send(stream, Buffer.of(port & 0xff, port >> 8));
      const pod = connect(port, "127.0.0.1");
      pod.on("data", (bytes: Buffer) => send(streams.data, bytes));
      pod.on("error", ({ message }) => send(streams.error, Buffer.from(`error forwarding port ${port}: ${message}`)));
      pod.on("close", () => channel.end());
      channel.on("data", (message: Buffer) => pod.write(message.subarray(1)));
      for (const event of ["end", "error"]) channel.on(event, () => pod.destroy());
    }),
  );
}
