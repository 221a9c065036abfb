import { once } from "node:events";
import { createServer, type Server } from "node:net";
import { listen } from "../net/listen-host.ts";

const host = "127.0.0.1";
/** Above the swarms' ranges, and below the ports that the kernel gives to connections and to `listen(0)`. */
const firstPort = 32_000;
const endOfPorts = 32_768;

/** Binds the server to a free port of 127.0.0.1, and returns the port. */
export const listenLocally = (server: Server): Promise<number> => listen(server, { host, port: 0 });

/** Returns a server on this port, which keeps no process alive; undefined if the port is taken. */
export async function occupyPort(port: number): Promise<Server | undefined> {
  const server = createServer().unref();
  return listen(server, { host, port }).then(
    () => server,
    () => undefined,
  );
}

/** Returns a free port of 127.0.0.1, which neither the kernel nor this function gives away until this process ends. */
export async function findFreePort(): Promise<number> {
  for (let lockPort = firstPort; lockPort < endOfPorts; lockPort += 2) {
    // Each even port is a lock between test processes: its listener has reserved the odd port above it.
    const lock = await occupyPort(lockPort);
    const trial = lock && (await occupyPort(lockPort + 1));
    if (!trial) continue;
    await once(trial.close(), "close");
    return lockPort + 1;
  }
  throw new Error(`no port is free between ${firstPort} and ${endOfPorts}`);
}
