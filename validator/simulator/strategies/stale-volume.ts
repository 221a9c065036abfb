import type { Strategy } from "./strategy.ts";

/**
 * An honest process whose whole volume may be restored from an old copy at a restart. Its peers report what its keys
 * have signed since, and then it must never sign again.
 */
export const staleVolume: Strategy = { name: "stale-volume", restores: true, misbehave: () => ({}) };
