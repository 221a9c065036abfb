/** Token bucket: a rate limit that allows short bursts. */
import { createCache } from "../cache.ts";

interface Clock {
  /** ms since any fixed moment. */
  readonly monotonic: () => number;
}

export interface Rate {
  readonly perSecond: number;
  /** Number of tokens available at once after a quiet time. */
  readonly burst: number;
}

export interface TokenBucket {
  /** Takes a token, in advance if necessary; returns the ms until it is available. */
  readonly reserve: () => number;
  /** Takes tokens, by default one, if so many are available; returns whether it did. */
  readonly take: (count?: number) => boolean;
}

export function createTokenBucket(clock: Clock, { perSecond, burst }: Rate): TokenBucket {
  let tokens = burst;
  let filledAt = clock.monotonic();
  const fill = () => {
    const now = clock.monotonic();
    tokens = Math.min(burst, tokens + ((now - filledAt) / 1_000) * perSecond);
    filledAt = now;
  };
  return {
    reserve() {
      fill();
      tokens -= 1;
      return tokens >= 0 ? 0 : (-tokens / perSecond) * 1_000;
    },
    take(count = 1) {
      fill();
      if (tokens < count) return false;
      tokens -= count;
      return true;
    },
  };
}

/** Takes tokens from a party's own bucket, all or none; returns whether it did. */
export type RateLimit = (party: string, count?: number) => boolean;

/** Parties whose buckets are kept. The one that has been quiet for longest starts anew. */
const maxParties = 10_000;

export function createRateLimit(rate: Rate, clock: Clock = { monotonic: () => performance.now() }): RateLimit {
  const buckets = createCache<string, TokenBucket>(maxParties);
  return (party, count) => {
    if (!buckets.has(party)) buckets.set(party, createTokenBucket(clock, rate));
    return buckets.get(party)!.take(count);
  };
}
