/** Measures what a small block costs this process, for pacing: its CPU time from the vote until the execution. */
import { countPayments } from "../../protocol/consensus/block-tree.ts";
import { fullBlockPayments, paceMs } from "../../protocol/consensus/pacing.ts";
import type { Block } from "../../protocol/consensus/types.ts";
import type { DriverContext } from "./options.ts";

export interface CostMeter {
  voted(block: Block): void;
  executed(block: Block): void;
}

export function createCostMeter(context: Pick<DriverContext, "clock" | "feed" | "observe" | "state">): CostMeter {
  const { clock, feed, observe, state } = context;
  const cpuMs = () => clock.cpuMs?.() ?? 0;
  /** Only the newest block is timed: one that the next overtakes would be charged for that one too. */
  let timed: { readonly hash: string; readonly from: number } | undefined;
  return {
    voted({ hash, body }) {
      timed = countPayments(body.batches) < fullBlockPayments ? { hash, from: cpuMs() } : undefined;
    },
    executed({ hash }) {
      const milliseconds = timed?.hash === hash ? cpuMs() - timed.from : 0;
      if (milliseconds <= 0) return;
      feed({ kind: "block-cost", milliseconds });
      observe({ kind: "block-cost", milliseconds, pace: paceMs(state()) });
    },
  };
}
