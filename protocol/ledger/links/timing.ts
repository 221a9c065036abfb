/** How often links sweep and relay. All in ms. */
import type { Links } from "./state.ts";

export const sweepIntervalMs = 1_000;

/** Returns the time between a partition's packets that keeps a hub with so many links at 50 packets a second. */
export const relayIntervalMs = (links: number): number => Math.max(sweepIntervalMs, 20 * links);

/** Returns the block time from which links need a block. `time`: the newest block's. */
export function nextSweep(links: Links | undefined, time: number): number {
  // Only a later header proves an outbox.
  if (links?.sweptAt === time || links?.governors) return 0;
  return links?.unswept ? links.sweptAt + sweepIntervalMs : Number.POSITIVE_INFINITY;
}
