/** Implements the `Clock` port with the machine's own clocks. */
import { uptime } from "node:os";
import { setTimeoutAfterIo } from "../../lib/async/timeout-after-io.ts";
import type { Clock } from "./io-interfaces.ts";

export function createSystemClock(): Clock {
  return {
    now: () => ({ monotonic: performance.now(), wall: Date.now() }),
    // Only their difference matters: the system's uptime counts the time asleep.
    suspendedMs: () => 1_000 * uptime() - performance.now(),
    cpuMs() {
      const { user, system } = process.cpuUsage();
      return (user + system) / 1_000;
    },
    // Timers run after pending socket reads, so that a view is not given up while its votes wait there.
    after: setTimeoutAfterIo,
    yield: () => new Promise((resolve) => setImmediate(resolve)),
  };
}
