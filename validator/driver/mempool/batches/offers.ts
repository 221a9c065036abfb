/**
 * Offers overdue batches to all members. A faulty creator may have given a batch to this member alone, and one that has
 * restarted pushes its own no more. Such a batch would wait until this member leads.
 */
import { encodeGossip, maxOffered } from "../../../../protocol/codec/gossip.ts";
import { isOrderable } from "../../../../protocol/consensus/batch-index.ts";
import { overdueAfterMs } from "../../../../protocol/consensus/state.ts";
import type { Digest } from "../../../../protocol/consensus/types.ts";
import type { DriverContext } from "../../options.ts";

/** Longest time between two offers of a batch, ms. */
const maxRepeatMs = 60_000;

/** Returns the check for overdue batches. Call it at least every `overdueAfterMs`. */
export function createOffers({
  clock,
  network,
  state,
}: Pick<DriverContext, "clock" | "network" | "state">): () => void {
  /** Monotonic time at which each batch that was offered is offered again. */
  let repeatAt = new Map<Digest, number>();
  let isScheduled = false;

  /** Returns the batches with the time of their next offer, earliest first. */
  function upcoming() {
    const entries = [...state().payload.values()].filter((entry) => isOrderable(state(), entry));
    const timed = entries.map((entry) => ({
      entry,
      at: repeatAt.get(entry.batch.digest) ?? entry.dueAt + overdueAfterMs,
    }));
    return timed.sort((a, b) => a.at - b.at);
  }

  function offer(): void {
    isScheduled = false;
    const now = clock.now().monotonic;
    const due = upcoming()
      .filter(({ at }) => at <= now + 1)
      .slice(0, maxOffered);
    repeatAt = new Map([...repeatAt].filter(([digest]) => state().payload.has(digest)));
    // While the chain stands still every member has overdue batches, so the time between offers doubles.
    for (const { entry } of due) repeatAt.set(entry.batch.digest, now + Math.min(now - entry.dueAt, maxRepeatMs));
    if (due.length > 0)
      network.broadcast(encodeGossip({ kind: "offer", digests: due.map(({ entry }) => entry.batch.digest) }));
  }

  return () => {
    if (isScheduled || state().self === undefined) return;
    const waitMs = (upcoming()[0]?.at ?? Number.POSITIVE_INFINITY) - clock.now().monotonic;
    if (waitMs > overdueAfterMs) return;
    isScheduled = true;
    clock.after(Math.max(0, waitMs), offer);
  };
}
