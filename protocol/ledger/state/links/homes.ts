/** Where each bank pays. It has an account on every linked chain, but one home, which alone knows its duplicates. */
import { z } from "zod";
import { dayMs, maxScheduleMs } from "../remembered-ids/duplicate-window.ts";
import { homeNameSchema, hubName } from "./peer.ts";

const count = z.int().nonnegative();

export const homeSchema = z.strictObject({
  /** Absent: the hub. */
  home: homeNameSchema.optional(),
  /** Counts the steps of its moves. After a first step, while the number is odd, the bank pays nowhere. */
  moves: count.optional(),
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

export const isMoving = ({ moves = 0 }: Home): boolean => moves % 2 === 1;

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
