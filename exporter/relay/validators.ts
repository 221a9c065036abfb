/** Spreads a relayer's calls over one chain's validators. Any of them may lie, hang or be down. */
import { randomInt } from "node:crypto";
import type { SettlementClient } from "../../client/connect.ts";
import { messageOf } from "../status.ts";

export interface Source {
  readonly name: string;
  readonly settlement: Pick<SettlementClient, "getLinks" | "getPacket" | "submit" | "requestBlocks">;
}

/** Makes one call at one validator. Rejects with that validator's name. */
export type Ask = <Answer>(
  call: (source: Source, options: { timeoutMs: number; signal: AbortSignal }) => Promise<Answer>,
) => Promise<Answer>;

const timeoutMs = 3_000;
/** A call that takes longer counts as slow, ms. */
const slowMs = 1_000;
/** After a slow call, its validator is left out for so many times the call's duration. */
const penaltyFactor = 20;

/** Chooses at random: in a fixed order, a liar of one chain could always meet a liar of the other. */
export function askAnyOf(sources: readonly Source[], signal: AbortSignal): Ask {
  const slowUntil = new Map<Source, number>();
  const penaltyOf = (source: Source) => Math.max(0, (slowUntil.get(source) ?? 0) - performance.now());
  return async (call) => {
    if (sources.length === 0) throw new Error("no validator is configured");
    const fast = sources.filter((source) => penaltyOf(source) === 0).length;
    // More than half stay in the draw, so that a quick liar never gets all calls.
    const drawn = randomInt(Math.max(fast, (sources.length >> 1) + 1));
    const source = sources.toSorted((a, b) => penaltyOf(a) - penaltyOf(b))[drawn]!;
    const start = performance.now();
    try {
      return await call(source, { timeoutMs, signal });
    } catch (error) {
      throw new Error(`${source.name}: ${messageOf(error)}`);
    } finally {
      const took = performance.now() - start;
      if (took > slowMs) slowUntil.set(source, performance.now() + penaltyFactor * took);
    }
  };
}
