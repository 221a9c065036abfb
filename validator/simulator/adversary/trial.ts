/** Runs one plan against one layout in virtual time, and measures how long payments wait. */
import { maxAllToAllMembers } from "../../../protocol/consensus/parameters.ts";
import type { State } from "../../../protocol/consensus/state.ts";
import { type Digest, seatIndex } from "../../../protocol/consensus/types.ts";
import type { DriverContext } from "../../driver/options.ts";
import { createSwarm, type Swarm } from "../../driver/testing/swarm.ts";
import { finalityBoundMs, settlementBoundMs } from "./bound.ts";
import { followPlan, withIdleInterval } from "./faulty-member.ts";
import { type Layout, type LayoutName, layouts } from "./layouts.ts";
import type { Plan } from "./plan.ts";

export interface Trial {
  readonly layout: LayoutName;
  readonly plan: Plan;
}

/** A payment's wait and its bound, ms. A payment that still waited when the trial ended counts with its wait so far. */
export interface Wait {
  readonly ms: number;
  readonly boundMs: number;
}

export interface Outcome {
  /** The waits that came closest to their bounds, or exceeded them most. */
  readonly final: Wait;
  readonly settled: Wait;
  /** Longest wait for finality, ms. */
  readonly longestMs: number;
  /** Number of final blocks. */
  readonly blocks: number;
  /** Why the trial broke off, if it did. */
  readonly failure?: string;
}

/** The faulty members attack for this long before the first payment, and then clients pay for this long, ms. */
const [warmUpMs, payingMs] = [3_000, 10_000];
const pingIntervalMs = 1_000;
const checkIntervalMs = 50;
/** Share of a core that a paced member seems to use. */
const pacedCpu = 0.3;

export async function runTrial({ layout: name, plan }: Trial): Promise<Outcome> {
  const layout: Layout = layouts[name];
  const contexts: DriverContext[] = [];
  const watch = createWatch(layout, plan.delayMs, () => swarm.world.now(), contexts);
  const swarm: Swarm = createSwarm({
    seed: plan.seed,
    members: layout.regions.length,
    regions: layout.regions,
    roles: layout.roles,
    parameters: { idleInterval: 10_000, timeoutPolicy: plan.timeoutPolicy },
    clock: () => ({ cpu: plan.isPaced ? pacedCpu : 0 }),
    observe(node, event) {
      swarm.nodes[node]!.events.length = 0;
      if (event.kind === "consensus" && event.event.kind === "entered-view") watch.entered(node, event.event.leader);
    },
    wrapContext(context, node) {
      contexts[node] = context;
      if (!layout.faulty.includes(node)) return watch.wrap(context);
      return followPlan(context, { plan, faulty: layout.faulty, signers: swarm.signersOf(node) });
    },
  });
  connect(swarm, layout, plan, contexts);
  await swarm.startAll();
  for (const seat of layout.faulty)
    contexts[seat]!.replaceCore(withIdleInterval(contexts[seat]!.state(), plan.emptyAfterMs));
  const paidUntil = pay(swarm, layout, plan);
  const failure = () =>
    swarm.nodes.find((node, seat) => !layout.faulty.includes(seat) && node.failures.length > 0)?.failures[0];
  while (!failure() && (watch.check() || swarm.world.now() < paidUntil)) await swarm.world.runFor(checkIntervalMs);
  return { ...watch.outcome(), ...(failure() !== undefined && { failure: String(failure()) }) };
}

/** Sets the links' delays, and reports round trips as the real network's pings do. */
function connect({ nodes, network, world }: Swarm, { faulty }: Layout, plan: Plan, contexts: readonly DriverContext[]) {
  const outlier = nodes.findLastIndex((_, seat) => !faulty.includes(seat));
  const delayMs = (...pair: number[]) => (plan.hasOutlier && !pair.includes(outlier) ? plan.delayMs / 4 : plan.delayMs);
  const pairs = nodes.flatMap((_, from) =>
    [...nodes.keys()].filter((to) => to !== from).map((to) => [from, to] as const),
  );
  for (const [from, to] of pairs)
    network.link(nodes[from]!.name, nodes[to]!.name, { delay: [0.9 * delayMs(from, to), delayMs(from, to)] });
  function ping(): void {
    for (const [from, to] of pairs) {
      const milliseconds = 2 * delayMs(from, to) * (faulty.includes(to) ? plan.feignedDistance : 1);
      contexts[from]?.feed({ kind: "round-trip", seat: seatIndex(to), milliseconds });
    }
    world.schedule(pingIntervalMs, ping);
  }
  world.schedule(pingIntervalMs, ping);
}

/** Schedules the clients' messages, and returns the time by which the last has reached a correct member, if it will. */
function pay({ world, submit, message }: Swarm, { regions, faulty }: Layout, plan: Plan): number {
  const correct = [...regions.keys()].filter((seat) => !faulty.includes(seat));
  for (let sent = 0; sent * plan.paymentEveryMs < payingMs; sent++) {
    const seats = plan.paysAtFaulty && sent % 2 === 0 ? faulty : correct;
    const send = () => submit(seats[sent % seats.length]!, message({ id: `payment ${sent}`, payments: 2 }));
    world.schedule(warmUpMs + sent * plan.paymentEveryMs, send);
  }
  return world.now() + warmUpMs + payingMs;
}

interface Payment {
  readonly heldAt: number;
  /** The longest run of faulty views so far. */
  faultyViews: number;
  isFinal: boolean;
}

/** Follows each batch from the first correct member that holds it until it is settled on all of them. */
function createWatch(
  { regions, faulty }: Layout,
  delayMs: number,
  now: () => number,
  contexts: readonly DriverContext[],
) {
  const correct = [...regions.keys()].filter((seat) => !faulty.includes(seat));
  const usesAggregators = regions.length > maxAllToAllMembers;
  const seen = new Set<Digest>();
  const waiting = new Map<Digest, Payment>();
  const runs = new Map<number, number>();
  const worst = { final: { ms: 0, boundMs: 1 }, settled: { ms: 0, boundMs: 1 }, longestMs: 0 };
  const states = (): State[] => correct.map((seat) => contexts[seat]!.state());

  function record(stage: "final" | "settled", wait: Wait): void {
    if (shareOfBound(wait) > shareOfBound(worst[stage])) worst[stage] = wait;
  }

  return {
    wrap: (context: DriverContext): DriverContext => ({
      ...context,
      feed(input, onAccepted) {
        if (input.kind === "batch-held" && !seen.has(input.batch.digest)) {
          seen.add(input.batch.digest);
          waiting.set(input.batch.digest, {
            heldAt: now(),
            faultyViews: Math.max(0, ...runs.values()),
            isFinal: false,
          });
        }
        context.feed(input, onAccepted);
      },
    }),
    entered(node: number, leader: number): void {
      if (faulty.includes(node)) return;
      const run = faulty.includes(leader) ? (runs.get(node) ?? 0) + 1 : 0;
      runs.set(node, run);
      for (const payment of waiting.values()) payment.faultyViews = Math.max(payment.faultyViews, run);
    },
    /** Returns whether a payment still waits, and not much longer than it may. */
    check(): boolean {
      for (const [digest, payment] of waiting) {
        const ms = Math.round(now() - payment.heldAt);
        const circumstances = { delayMs, usesAggregators, faultyViews: payment.faultyViews };
        if (!payment.isFinal) {
          record("final", { ms, boundMs: finalityBoundMs(circumstances) });
          worst.longestMs = Math.max(worst.longestMs, ms);
        }
        record("settled", { ms, boundMs: settlementBoundMs(circumstances) });
        payment.isFinal = states().every(({ finalBatches }) => finalBatches.has(digest));
        const isSettled = ({ finalBatches, coverage }: State) => (finalBatches.get(digest) ?? 0) <= coverage.settled;
        if (payment.isFinal && states().every(isSettled)) waiting.delete(digest);
      }
      return waiting.size > 0 && severityOf(worst) < 1.5;
    },
    outcome: (): Outcome => ({ ...worst, blocks: states()[0]!.finalized.height }),
  };
}

const shareOfBound = ({ ms, boundMs }: Wait): number => ms / boundMs;

/** Returns how bad an outcome is. Above 1, the stated bound is broken. */
export const severityOf = ({ final, settled, failure }: Pick<Outcome, "final" | "settled" | "failure">): number =>
  failure === undefined ? Math.max(shareOfBound(final), shareOfBound(settled)) : Number.POSITIVE_INFINITY;
