/** Lets the components that ask peers, and ask again, wait longer while the swarm is slow (docs/internals/driver.md). */
import { stretchTimers } from "../../lib/async/slowdown.ts";
import type { Network } from "./io-interfaces.ts";
import type { DriverContext } from "./options.ts";

/** Returns the context with timers and request timeouts that are stretched by the swarm's slowdown. */
export function withPatience(context: DriverContext): DriverContext {
  const { clock, network, slowdown } = context;
  const request: Network["request"] = (peer, protocol, bytes, timeoutMs) =>
    network.request(peer, protocol, bytes, timeoutMs * slowdown());
  return {
    ...context,
    clock: { ...clock, after: stretchTimers(clock.after, slowdown) },
    network: { ...network, request },
  };
}
