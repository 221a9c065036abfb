/** A bank's webhook. */
import { createServer, type IncomingMessage } from "node:http";
import { listenLocally } from "../../lib/testing/free-port.ts";

/** `answer`: returns the status code for a delivery. */
export async function startWebhookServer(answer: (request: IncomingMessage) => number) {
  const server = createServer((request, response) => {
    request.resume();
    response.statusCode = answer(request);
    response.end();
  });
  const port = await listenLocally(server);
  return {
    url: `http://127.0.0.1:${port}/`,
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}
