/** The answer of a relayer's `/status`. */
import { z } from "zod";

export const directions = ["toHub", "fromHub"] as const;
export type Direction = (typeof directions)[number];

/** Stale: no packet of the last minute is known. Withheld: the receiver has not credited all that was sent. */
export const linkStates = ["Current", "Withheld", "Stale", "Unknown"] as const;
export const staleSeconds = 60;
export const maxMessageLength = 1_000;

const directionSchema = z.object({
  state: z.enum(linkStates),
  /** Why no packet arrives; "" if they do. */
  message: z.string().max(maxMessageLength),
  /** Of the newest packet that the receiver has taken. Absent while unknown, and before the first. */
  ageSeconds: z.int().nonnegative().optional(),
});
export type DirectionStatus = z.output<typeof directionSchema>;

export const relayStatusSchema = z.object({ toHub: directionSchema, fromHub: directionSchema });
