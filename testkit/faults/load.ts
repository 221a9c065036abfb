/** A load on the validators while a fault happens. It needs no gateway, so it leaves the cores to the validators. */
import assert from "node:assert/strict";
import { watchGaps } from "../../cli/live/load/commit-gaps.ts";
import { type Load, startLoad } from "../../cli/live/load/load-generator.ts";
import type { Payer } from "../../cli/live/load/payer.ts";
import { assertAllSettled } from "../../cli/live/load/settlement-check.ts";
import { scaledNow } from "../../lib/testing/cpu-speed-clock.ts";
import { timeBound } from "../bounds.ts";
import type { Swarm } from "../swarm/swarm.ts";
import { eventually } from "../wait.ts";
import { waitForBlocks } from "./blocks.ts";

interface LoadOptions {
  readonly intervalMs: number;
  readonly paymentsPerMessage: number;
  /** Waits between messages. Default: in scaled time, so that a slower host gets less load. */
  readonly sleep?: (ms: number) => Promise<void>;
}

/** All times are scaled. */
export interface LoadFigures {
  /** Acknowledged, and settled. */
  readonly payments: number;
  /** The ids of their messages. */
  readonly messages: readonly Uint8Array[];
  readonly payer: Payer;
  readonly paymentsPerSecond: number;
  readonly commitGapMs: number;
  /** From the end of the load until its last message had settled. */
  readonly lastSettledMs: number;
  readonly summary: string;
}

/**
 * Submits a message every `intervalMs` while `work` runs. Rejects unless every acknowledged message then
 * settles on every seat, with equal state roots.
 */
export async function underLoad(
  swarm: Swarm,
  { intervalMs, paymentsPerMessage, sleep }: LoadOptions,
  work: (load: Load) => Promise<unknown>,
): Promise<LoadFigures> {
  await using running = new AsyncDisposableStack();
  const load = await startLoad(swarm, intervalMs, paymentsPerMessage, sleep);
  running.defer(load.stop);
  const began = scaledNow();
  await waitForBlocks(swarm, 5);
  const gaps = watchGaps(swarm, { clock: scaledNow });
  running.defer(gaps.stop);
  await work(load);
  const commitGapMs = gaps.commit();
  const settlementGapMs = gaps.settlement();
  await running.disposeAsync();

  const payments = load.acknowledged.size * paymentsPerMessage;
  const paymentsPerSecond = Math.floor((1_000 * payments) / (scaledNow() - began));
  assert(payments > 0, "no message was acknowledged");
  const stoppedAt = scaledNow();
  await assertAllSettled(swarm, load, new Set(), 360_000);
  const lastSettledMs = scaledNow() - stoppedAt;
  await timeBound("faults/load-settles", () => assertSeatsAgree(swarm));
  const summary = `${payments} payments settled at ${paymentsPerSecond}/s; commit gap ${commitGapMs} ms, settlement gap ${settlementGapMs} ms`;
  const messages = [...load.acknowledged.values()];
  return { payments, messages, payer: load.payer, paymentsPerSecond, commitGapMs, lastSettledMs, summary };
}

/** Compares heights and roots, because an identity that joined late cannot look up the earlier messages. */
async function assertSeatsAgree({ view }: Swarm): Promise<void> {
  const statuses = await eventually(() => Promise.all(view.links.map(({ admin }) => admin.getStatus({}))));
  const height = Math.max(...statuses.map(({ settledHeight }) => Number(settledHeight)));
  await eventually(() => {
    for (const { seat, status } of view.state.seats())
      assert(status && status.settledHeight >= height, `${seat.name} has not settled block ${height}`);
  });
  assert(view.state.divergedAt() === undefined, `state roots differ at block ${view.state.divergedAt()}`);
}
