/**
 * What a gateway does before it stops. It may have been scaled away: nobody else knows the files that it took, sends
 * their messages again if a validator lost them, or reports that they expired.
 */
import { pause } from "../lib/async/sleep.ts";
import type { Gateway } from "./gateway.ts";

/** Interval between looks, ms. */
const LOOK = 100;

/**
 * Resolves once every accepted payment has an outcome, and the feeds have it, too; earlier when the signal aborts, or
 * too few validators of this chain answer to tell an outcome.
 */
export async function untilSettled(
  { files, intake, notReady }: Pick<Gateway, "files" | "intake" | "notReady">,
  signal: AbortSignal,
): Promise<void> {
  if (!files.hasOpen()) return;
  const isOver = () => signal.aborted || notReady() !== undefined;
  while (files.hasOpen() && !isOver()) await pause(LOOK, signal);
  const { taken } = intake;
  while (intake.height < taken && !isOver()) await pause(LOOK, signal);
}
