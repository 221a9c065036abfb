/** Statistics of a running swarm, from its settled blocks and its validators' reports. */

import { sleep } from "../../lib/async/sleep.ts";
import { createEmitter } from "../../lib/emitter.ts";
import { faultBudget } from "../../operator/api/validator-swarm.ts";
import type { SettledBlock } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { LiveSwarm } from "./observer.ts";
import type { SeatStatus } from "./seat-status.ts";
import type { ValidatorLink } from "./validator-status-stream.ts";

/** Statistics at one point in time. */
export interface SwarmStats {
  /** ms since the Unix epoch. */
  readonly time: number;
  readonly view: number;
  readonly height: number;
  readonly settledHeight: number;
  readonly paymentsPerSecond: number;
  readonly blocksPerSecond: number;
  /** Time from acceptance to settlement of recent messages, ms: the median over validators; undefined without any. */
  readonly p50: number | undefined;
  /** The 99th percentile of the slowest validator, ms. */
  readonly p99: number | undefined;
  readonly settledPayments: number;
  readonly votingPower: number;
  readonly totalPower: number;
  readonly faultPower: number;
  readonly quorum: number;
  readonly degradedRegions: readonly string[];
}

interface FinalBlock {
  readonly height: number;
  readonly view: number;
  readonly time: number;
  readonly hash: string;
  readonly payments: number;
}

export interface LiveStats {
  readonly stats: () => SwarmStats;
  /** Calls the listener when the first validator reports a new final block. */
  readonly onFinal: (listener: (block: FinalBlock) => void) => () => void;
  readonly onSettled: (listener: (block: SettledBlock, link: ValidatorLink) => void) => () => void;
  /** Returns when a validator reported a recent block as settled, on the clock of `performance.now`. */
  readonly settledAt: (height: number) => number | undefined;
  readonly close: () => Promise<void>;
}

/** Period over which rates are measured, ms. */
const windowMs = 3_000;
const maxSettlementTimes = 1_024;

export function startLiveStats(swarmView: LiveSwarm): LiveStats {
  const finals = createEmitter<[FinalBlock]>();
  const settlements = createEmitter<[SettledBlock, ValidatorLink]>();
  const recent: { readonly at: number; readonly payments: number; readonly blocks: number }[] = [];
  const settledAt = new Map<number, number>();
  let height = 0;
  const recordSample = (payments: number, blocks: number) => {
    const at = performance.now();
    recent.push({ at, payments, blocks });
    while ((recent[0]?.at ?? at) < at - windowMs) recent.shift();
  };

  const stopState = swarmView.state.watch((event) => {
    if (event.kind !== "seat" || event.view.status === undefined || !event.view.reachable) return;
    const { finalizedHeight, blockView, blockTime, block, blockPayments } = event.view.status;
    if (finalizedHeight <= height || block === "") return;
    // The first status covers the chain's whole past, which must not count in the rate.
    recordSample(0, height === 0 ? 0 : finalizedHeight - height);
    height = finalizedHeight;
    finals.emit({ height, view: blockView, time: blockTime, hash: block, payments: blockPayments });
  });
  const stopSettlements = followSettlements(
    () => swarmView.links,
    (block, link) => {
      settledAt.set(Number(block.height), performance.now());
      const [oldest] = settledAt.keys();
      if (settledAt.size > maxSettlementTimes && oldest !== undefined) settledAt.delete(oldest);
      const payments = block.messages.reduce((sum, { settled }) => sum + settled, 0);
      recordSample(payments + block.resolutions.filter(({ code }) => code === 0).length, 0);
      settlements.emit(block, link);
    },
  );

  return {
    stats: () => {
      const views = swarmView.state.seats();
      const totalPower = views.reduce((sum, { seat }) => sum + seat.power, 0);
      const { F: faultPower, Q: quorum } = faultBudget(totalPower, swarmView.swarm.spec.faultModel);
      const reachable = views.flatMap(({ reachable, status }) => (reachable && status ? [status] : []));
      const since = performance.now() - windowMs;
      const counted = recent.filter(({ at }) => at >= since);
      const rate = (what: "payments" | "blocks") =>
        counted.reduce((sum, each) => sum + each[what], 0) / (windowMs / 1000);
      // Statuses of unreachable validators count too, since the chain does not shrink.
      const seen = views.flatMap(({ status }) => status ?? []);
      const maxOf = (value: (status: SeatStatus) => number) => Math.max(0, ...seen.map(value));
      const voting = views.filter(({ reachable, status }) => reachable && status?.voting);
      return {
        time: Date.now(),
        view: maxOf(({ view }) => view),
        height: maxOf(({ finalizedHeight }) => finalizedHeight),
        settledHeight: maxOf(({ settledHeight }) => settledHeight),
        paymentsPerSecond: rate("payments"),
        blocksPerSecond: rate("blocks"),
        p50: median(reachable.map(({ settlementP50 }) => settlementP50).filter((ms) => ms > 0)),
        p99: maximum(reachable.map(({ settlementP99 }) => settlementP99).filter((ms) => ms > 0)),
        settledPayments: maxOf(({ settledPayments }) => settledPayments),
        votingPower: voting.reduce((sum, { seat }) => sum + seat.power, 0),
        totalPower,
        faultPower,
        quorum,
        degradedRegions: [...new Set(reachable.flatMap(({ degradedRegions }) => degradedRegions))].sort(),
      };
    },
    onFinal: finals.subscribe,
    onSettled: settlements.subscribe,
    settledAt: (at) => settledAt.get(at),
    close: async () => {
      stopState();
      await stopSettlements();
    },
  };
}

function median(values: readonly number[]): number | undefined {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.floor((sorted.length - 1) / 2)];
}

function maximum(values: readonly number[]): number | undefined {
  return values.length === 0 ? undefined : Math.max(...values);
}

/** Asks for the messages of every institution (protocol/proto/validator/v1/validator.proto). */
const allInstitutions = 0xffffffff;
const retryMs = 250;

/**
 * Follows settled blocks through any validator that answers. Calls `onBlock` once for each from now on, ascending, until
 * the returned function is called.
 */
function followSettlements(
  links: () => readonly ValidatorLink[],
  onBlock: (block: SettledBlock, link: ValidatorLink) => void,
): () => Promise<void> {
  const closing = new AbortController();
  const { signal } = closing;
  const follow = async () => {
    let next = 0n;
    for (let attempt = 0; !signal.aborted; attempt++) {
      const all = links();
      const link = all[attempt % all.length];
      try {
        const request = { fromHeight: next, institution: allInstitutions };
        for await (const block of link?.settlement.watchSettlements(request, { signal }) ?? []) {
          if (block.height < next) continue;
          next = block.height + 1n;
          if (link) onBlock(block, link);
        }
      } catch {
        // The next validator continues where this one stopped.
      }
      await sleep(retryMs, signal);
    }
  };
  const ended = follow();
  return async () => {
    closing.abort();
    await ended;
  };
}
