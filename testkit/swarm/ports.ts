/** Ranges of free ports, so that the swarms of several processes can run side by side. */
import { isPortFree, NoPortsLeft } from "../../devnet/port-allocator.ts";
import { occupyPort } from "../../lib/testing/free-port.ts";

/** Enough for 28 seats with a link for each ordered pair, or for `npm start -- --banks 4`. */
const rangeSize = 1_000;
const firstPort = 10_000;
/** Below the ports of `findFreePort`, and those that the kernel gives to outgoing connections. */
const lastPort = 32_000;

/** Reserves 999 ports of 127.0.0.1 from `base` on, until `release` or the end of this process. Throws `NoPortsLeft`. */
export async function reservePorts(): Promise<{ readonly base: number; readonly release: () => void }> {
  for (let lockPort = firstPort; lockPort < lastPort; lockPort += rangeSize) {
    // Whoever listens on a range's first port owns the range.
    const lock = await occupyPort(lockPort);
    if (!lock) continue;
    const base = lockPort + 1;
    const free = await Promise.all(Array.from({ length: rangeSize - 1 }, (_, at) => isPortFree(base + at)));
    if (free.every(Boolean)) return { base, release: () => void lock.close() };
    lock.close();
  }
  throw new NoPortsLeft(`no ${rangeSize} ports in a row are free between ${firstPort} and ${lastPort}`);
}
