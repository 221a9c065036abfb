/** A bank's webhook. */
import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";

/** `answer`: returns the status code for a delivery. */
export async function startWebhookServer(answer: (request: IncomingMessage) => number) {
  const server = createServer((request, response) => {
    request.resume();
    response.statusCode = answer(request);
    response.end();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}
