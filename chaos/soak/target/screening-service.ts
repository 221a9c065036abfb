/** A sanctions service for the devnet's gateways, which holds the payments of one name and clears all others. */
import { once } from "node:events";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";

export const heldName = "Zorvat Quilonek";

/** Listens on 127.0.0.1. Rejects if the port is taken. */
export async function startScreeningService(port: number): Promise<Disposable> {
  const server = createServer(async (request, response) => {
    // A gateway may be killed in the middle of its request.
    const body = await json(request).catch(() => undefined);
    const { subjects = [] } = Object(body) as { subjects?: { id: string; details?: string }[] };
    const results = subjects.map(({ id, details }) => ({
      id,
      verdict: details?.includes(heldName) ? "hold" : "clear",
    }));
    response.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify({ listVersion: "1", results }));
  });
  await once(server.listen(port, "127.0.0.1"), "listening");
  return { [Symbol.dispose]: () => server.close().closeAllConnections() };
}
