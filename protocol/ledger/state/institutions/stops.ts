/**
 * The events that end a bank's pending payments. The state records them, because a shard sees only some of the
 * hub's states, and a revocation may be followed by a new key before the next one.
 */
import { z } from "zod";

export const stopsSchema = z.partialRecord(z.enum(["key", "delegate", "suspension"]), z.int().nonnegative());
/** Block time of the latest revocation of the key, of the delegate, and of the latest suspension, ms. */
export type Stops = z.output<typeof stopsSchema>;
type Stop = keyof Stops;

interface Bank {
  readonly stoppedAt?: Stops | undefined;
}

/** Returns the bank's stops with one more. Times are used rather than counts, which a restored hub would repeat. */
export const recordStop = ({ stoppedAt }: Bank, stop: Stop, time: number): Stops => ({
  ...stoppedAt,
  [stop]: Math.max(time, (stoppedAt?.[stop] ?? 0) + 1),
});

export const isStoppedBetween = (was: Bank, is: Bank, stop: Stop): boolean =>
  (is.stoppedAt?.[stop] ?? 0) > (was.stoppedAt?.[stop] ?? 0);
