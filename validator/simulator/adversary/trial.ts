/** Runs one plan against one layout in virtual time, and measures how long payments wait. */
import { electLeader } from "../../../protocol/consensus/leader-election.ts";
import type { State } from "../../../protocol/consensus/state.ts";
import { type Observation, seatIndex } from "../../../protocol/consensus/types.ts";
import type { DriverContext } from "../../driver/options.ts";
import type { DriverEvent } from "../../driver/service-interfaces.ts";
import { createSwarm, type Swarm } from "../../driver/testing/swarm.ts";
import { followPlan } from "./faulty-member.ts";
import { type Layout, type LayoutName, layouts } from "./layouts.ts";
import type { Plan } from "./plan.ts";
import { createWaits, type Outcome, severityOf, type Waits } from "./waits.ts";

export interface Trial {
  readonly layout: LayoutName;
  readonly plan: Plan;
}

/** The faulty members attack for this long before the first payment, ms. */
const warmUpMs = 3_000;
const pingIntervalMs = 1_000;
const checkIntervalMs = 50;
/** Share of a core that a paced member seems to use. */
const pacedCpu = 0.3;

/** A trial ends once a payment has waited this many times its bound. */
const maxSeverity = 1.2;

const correctSeats = ({ regions, faulty }: Layout) => [...regions.keys()].filter((seat) => !faulty.includes(seat));

export async function runTrial({ layout: name, plan }: Trial): Promise<Outcome> {
  const layout: Layout = layouts[name];
  const correct = correctSeats(layout);
  const contexts: DriverContext[] = [];
  let paidUntil = 0;
  const waits = createWaits(() => swarm.world.now());
  const swarm: Swarm = createSwarm({
    seed: plan.seed,
    members: layout.regions.length,
    regions: layout.regions,
    roles: layout.roles,
    parameters: { idleInterval: 10_000, timeoutPolicy: plan.timeoutPolicy },
    clock: () => ({ cpu: plan.isPaced ? pacedCpu : 0 }),
    observe(node, event) {
      swarm.nodes[node]!.events.length = 0;
      if (plan.makesBatches && layout.faulty.includes(node)) payIfLeading(swarm, node, event, paidUntil);
      if (node === correct[0] && event.kind === "consensus")
        reportView(event.event, contexts[node]!.state(), layout, waits);
    },
    wrapContext(context, node) {
      contexts[node] = context;
      if (correct.includes(node)) return reportBatches(context, waits);
      return followPlan(context, { plan, faulty: layout.faulty, signers: swarm.signersOf(node) });
    },
  });
  connect(swarm, layout, plan, contexts);
  await swarm.startAll();
  paidUntil = pay(swarm, layout, plan);
  for (;;) {
    await swarm.world.runFor(checkIntervalMs);
    const [failure] = correct.flatMap((seat) => swarm.nodes[seat]!.failures);
    if (failure !== undefined) return { ...waits.outcome, failure: String(failure) };
    const isOver = !waits.check(correct.map((seat) => contexts[seat]!.state())) && swarm.world.now() >= paidUntil;
    if (isOver || severityOf(waits.outcome) > maxSeverity) return waits.outcome;
  }
}

function reportView(event: Observation, { config }: State, { faulty }: Layout, waits: Waits): void {
  if (event.kind === "entered-view") waits.entered(faulty.includes(event.leader));
  if (event.kind === "nullified" && !faulty.includes(electLeader(config, event.view))) waits.lost();
}

/** Has a faulty member make a batch when it enters a view that it leads, until this virtual time. */
function payIfLeading({ world, submit, message }: Swarm, node: number, event: DriverEvent, until: number): void {
  const isLeading = event.kind === "consensus" && event.event.kind === "entered-view" && event.event.leader === node;
  if (isLeading && world.now() < until)
    world.schedule(0, () => submit(node, message({ id: `own ${world.now()}`, institution: 1 })));
}

function reportBatches(context: DriverContext, waits: Waits): DriverContext {
  const feed: DriverContext["feed"] = (input, onAccepted) => {
    // A borrowed batch counts once a member pushes or offers it. Until then only the leader that named it has taken it.
    if (input.kind === "batch-held" && !input.isBorrowed) waits.held(input.batch.digest);
    context.feed(input, onAccepted);
  };
  return { ...context, feed };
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

/** Schedules the clients' messages, and returns the virtual time by which all are sent, ms. */
function pay({ world, submit, message }: Swarm, layout: Layout, plan: Plan): number {
  for (let sent = 0; sent * plan.paymentEveryMs < plan.payingMs; sent++) {
    const seats = plan.paysAtFaulty && sent % 2 === 0 ? layout.faulty : correctSeats(layout);
    const send = () => submit(seats[sent % seats.length]!, message({ id: `payment ${sent}`, payments: 2 }));
    world.schedule(warmUpMs + sent * plan.paymentEveryMs, send);
  }
  return world.now() + warmUpMs + plan.payingMs;
}
