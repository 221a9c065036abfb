/** How often links sweep and relay, and how long a shard pays without its hub. All in ms. */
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

/** It outlasts a weekend without the hub, and is well within the trusting period, so that the link resumes by itself. */
export const maxDirectoryAgeMs = 72 * 3_600_000;

/**
 * Returns whether a shard takes no payments at this block time, because its directory is too old or from a checkpoint.
 * A restored hub's directory is from a checkpoint too, until its shards have confirmed it.
 */
export const waitsForHub = (links: Links | undefined, time: number): boolean =>
  links?.awaitsShards === true ||
  (links?.shard !== undefined && (links.awaitsHub === true || time > (links.directoryAt ?? 0) + maxDirectoryAgeMs));

/** Returns the block time from which links need a block. `time`: the newest block's. */
export function nextSweep(links: Links | undefined, time: number): number {
  // Only a later header proves an outbox.
  if (links?.sweptAt === time || links?.governors) return 0;
  return links?.unswept ? links.sweptAt + sweepIntervalMs(links) : Number.POSITIVE_INFINITY;
}
