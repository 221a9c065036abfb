/** Where each bank pays. It has an account on every linked chain, but one home, which alone knows its duplicates. */
import { z } from "zod";
import { dayMs, maxScheduleMs } from "../remembered-ids/duplicate-window.ts";
import { homeNameSchema, hubName } from "./peer.ts";

const count = z.int().nonnegative();

/** A shard whose copy of a bank's row is older than the moves of so many hubs has to be restored from a newer checkpoint. */
export const maxOrderingHubs = 16;

/** The beginning of a hub's chain id, which each restore changes. */
export const hubIdSchema = z.string().regex(/^[0-9a-f]{16}$/);
export const hubIdOf = ({ chainId }: { readonly chainId: string }): string => chainId.slice(0, 16);

/** The hubs that have ordered a bank's moves, oldest first, each with the bank's `moves` after the last first step. */
export const movedBySchema = z.array(z.tuple([hubIdSchema, count])).max(maxOrderingHubs);
export type MovedBy = z.output<typeof movedBySchema>;

export const homeSchema = z.strictObject({
  /** Absent: the hub. */
  home: homeNameSchema.optional(),
  /** Absent until its first move. */
  firstHome: homeNameSchema.optional(),
  /** Counts the steps of its moves. After a first step, while the number is odd, the bank pays nowhere. */
  moves: count.optional(),
  /** A restored hub uses those numbers again, so only a number and a hub together identify a move. */
  movedBy: movedBySchema.optional(),
  /** Oldest first. `leftAt`: the hub's block time, ms. `height`: from there on, that chain has all the bank's payments. */
  formerHomes: z.array(z.strictObject({ name: homeNameSchema, leftAt: count, height: count })).optional(),
});
export type Home = z.output<typeof homeSchema>;

interface Chain {
  readonly links?: { readonly shard?: string | undefined } | undefined;
}

/** A chain without links is its own hub. */
export const nameOf = ({ links }: Chain): string => links?.shard ?? hubName;

/** While a bank moves, this is where it is going. */
export const homeOf = ({ home }: Home): string => home ?? hubName;

export const firstHomeOf = (bank: Home): string => bank.firstHome ?? homeOf(bank);

export const isMoving = ({ moves = 0 }: Home): boolean => moves % 2 === 1;

/**
 * Returns the entries of `later` that go beyond `earlier`; undefined if it lacks the newest move of `earlier`, or has
 * another move with that number.
 */
export function movesAfter(earlier: MovedBy = [], later: MovedBy = []): MovedBy | undefined {
  const [hub, newest = 0] = earlier.at(-1) ?? [];
  if (hub !== undefined && later.find(([, moves]) => moves >= newest)?.[0] !== hub) return undefined;
  return later.filter(([, moves]) => moves > newest);
}

export const withMoves = (earlier: MovedBy = [], added: MovedBy): MovedBy =>
  [...earlier.filter(([hub]) => added.every(([other]) => other !== hub)), ...added].slice(-maxOrderingHubs);

/** Returns whether the bank is moving out of the chain of that name. */
export const isLeaving = (bank: Home, name: string): boolean =>
  isMoving(bank) && bank.formerHomes?.at(-1)?.name === name;

export const paysOn = (chain: Chain, bank: Home): boolean => homeOf(bank) === nameOf(chain) && !isMoving(bank);

/**
 * Returns the former home that may still know a copy of the bank's next payment or message. Gateways ask it before they
 * sign, and the bank does not move again meanwhile. Times in ms.
 */
export function recentHomeOf({ formerHomes }: Home, duplicateWindow: number, time: number) {
  const last = formerHomes?.at(-1);
  // A date lasts for two days over all time zones.
  const until = last && last.leftAt + maxScheduleMs + duplicateWindow + 2 * dayMs;
  return until !== undefined && time < until ? { ...last!, until } : undefined;
}
