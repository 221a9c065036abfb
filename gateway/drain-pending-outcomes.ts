/**
 * Graceful shutdown. The gateway may be scaled away, and no other gateway knows its files, resubmits their messages if
 * a validator lost them, or reports their expiry.
 */
import { sleep } from "../lib/async/sleep.ts";
import type { Gateway } from "./gateway.ts";

/** Interval between checks. */
const POLL_INTERVAL_MS = 100;

/**
 * Resolves once every accepted payment has an outcome that is also in the feeds; earlier if the signal aborts, or too
 * few validators of this chain are reachable for a quorum.
 */
export async function awaitPendingOutcomes(
  { files, store, notReady }: Pick<Gateway, "files" | "store" | "notReady">,
  signal: AbortSignal,
): Promise<void> {
  if (!files.hasOpen()) return;
  const shouldStop = () => signal.aborted || notReady() !== undefined;
  while (files.hasOpen() && !shouldStop()) await sleep(POLL_INTERVAL_MS, signal);
  const { appliedHeight } = store;
  while (store.height < appliedHeight && !shouldStop()) await sleep(POLL_INTERVAL_MS, signal);
}
