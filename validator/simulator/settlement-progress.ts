/** Tracks what has settled as facts arrive, and determines when a healed world is done. */
import type { Fact } from "./run-history-types.ts";

export interface Progress {
  onFact(fact: Fact): void;
  isAcknowledged(message: string): boolean;
  /** Returns whether everything acknowledged is settled, at a height that all these members have settled. */
  isSettledEverywhere(members: readonly number[], settledHeight: (node: number) => number): boolean;
  /** Returns the height of the newest settled block with payments. */
  height(): number;
  /** Returns the newest height that any member's settlement stream has delivered. */
  streamed(): number;
  healedAt(): number;
  /** Returns when all members had caught up. */
  doneAt(): number;
}

export function createProgress(): Progress {
  const acknowledged = new Set<string>();
  const settled = new Map<string, number>();
  /** Messages acknowledged and not settled yet. */
  const open = new Set<string>();
  let newest = 0;
  let streamed = 0;
  let healedAt = 0;
  let doneAt = 0;
  let fresh: string | undefined;
  return {
    onFact(fact) {
      if (fact.kind === "settled") streamed = Math.max(streamed, fact.height);
      if (fact.kind === "acknowledged") {
        acknowledged.add(fact.message);
        if (!settled.has(fact.message)) open.add(fact.message);
      } else if (fact.kind === "settled" && fact.messages.length > 0) {
        newest = Math.max(newest, fact.height);
        for (const { hash } of fact.messages) {
          settled.set(hash, fact.height);
          open.delete(hash);
        }
      } else if (fact.kind === "healed") {
        healedAt = fact.at;
        fresh = fact.message;
      } else if (fact.kind === "caught-up") doneAt = fact.at;
    },
    isAcknowledged: (message) => acknowledged.has(message),
    isSettledEverywhere: (members, settledHeight) =>
      open.size === 0 &&
      fresh !== undefined &&
      settled.has(fresh) &&
      members.every((node) => settledHeight(node) >= newest),
    height: () => newest,
    streamed: () => streamed,
    healedAt: () => healedAt,
    doneAt: () => doneAt,
  };
}
