/** How often links sweep and relay. All in ms. */
import type { Links } from "./state.ts";

/**
 * Returns the least time between two sweeps, unless governance is urgent. Each of a shard's costs the hub some blocks,
 * whereas the hub mostly sweeps in a block that a packet has caused.
 */
export const sweepIntervalMs = ({ shard }: Pick<Links, "shard">): number => (shard ? 3_000 : 1_000);

/** Returns the least time between a link's packets. With 200 links it is still below a shard's sweep interval. */
export const relayIntervalMs = (links: number): number => Math.max(1_000, 12 * links);

/** Pause between a relayer's rounds. A change of an outbox waits half of it on average. */
export const relayRoundMs = 500;

/** Returns the block time from which links need a block. `time`: the newest block's. */
export function nextSweep(links: Links | undefined, time: number): number {
  // Only a later header proves an outbox.
  if (links?.sweptAt === time || links?.governors) return 0;
  return links?.unswept ? links.sweptAt + sweepIntervalMs(links) : Number.POSITIVE_INFINITY;
}
