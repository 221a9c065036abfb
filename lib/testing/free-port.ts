import { once } from "node:events";
import { createServer, type Server } from "node:net";
import { listen } from "../net/listen-host.ts";

/** Binds the server to a free port of 127.0.0.1, and returns the port. */
export const listenLocally = (server: Server): Promise<number> => listen(server, { host: "127.0.0.1", port: 0 });

/** Returns a port of 127.0.0.1 that was free a moment ago. */
export async function findFreePort(): Promise<number> {
  const server = createServer();
  const port = await listenLocally(server);
  await once(server.close(), "close");
  return port;
}
