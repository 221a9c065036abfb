/**
 * Runs shipped validators in virtual time under worldwide delays, with some poor leaders. Takes an `Experiment` as JSON
 * in its argument and prints an `Outcome`. Start it with `--import ./validator/simulator/signatures/install.ts`.
 */

import { decodeGossip } from "../../../protocol/codec/gossip.ts";
import { oneWayDelayMs, regions } from "../../../testkit/latency-matrix.ts";
import { createWorldwideNetwork } from "../../../testkit/virtual-time/worldwide-network.ts";
import type { Network } from "../../../validator/driver/io-interfaces.ts";
import { createSwarm, type Swarm } from "../../../validator/driver/testing/swarm.ts";

export interface Experiment {
  readonly members?: number;
  readonly seed?: number;
  /** `slow`: proposes 250 ms late. `mute`: only votes. `far`: is 200 ms further away. */
  readonly fault?: "slow" | "mute" | "far";
  /** Number of seats with the fault, the last ones. */
  readonly faulty?: number;
  readonly parameters?: Record<string, number>;
  /** Blocks before the measurement, and during it. */
  readonly blocks: readonly [number, number];
  /** `repair`: the fault ends. `turbulence`: idling, bursts and restarts, with clocks 250 ms apart. */
  readonly afterwards?: "repair" | "turbulence";
}

export interface Outcome {
  /** From submission to settlement, ms. */
  readonly p50: number;
  readonly p90: number;
  readonly lowestScore: number;
  /** Each new epoch, with "seat reason" of its demoted seats. */
  readonly epochs: readonly { readonly height: number; readonly demoted: readonly string[] }[];
}

const experiment: Experiment = JSON.parse(process.argv[2] ?? "");
const { members = 4, seed = 1, faulty = 1, parameters = {}, blocks, afterwards } = experiment;
let { fault } = experiment;
const faultOf = (seat: number) => (seat >= members - faulty ? fault : undefined);
const epochs: Outcome["epochs"][number][] = [];
const latencies: number[] = [];
let [height, lowestScore, paid, intervalMs] = [0, 100, 0, 67];

const submittedAt = regions.map((): number[] => []);

const withFault = (seat: number, port: Network): Network => ({
  ...port,
  broadcast(...message) {
    const decoded = faultOf(seat) && fault !== "far" ? decodeGossip(message[0]) : undefined;
    if (decoded?.kind !== "ok" || decoded.value.kind !== "proposal") port.broadcast(...message);
    else if (fault === "slow") swarm.world.schedule(250, () => port.broadcast(...message));
  },
});

const swarm: Swarm = createSwarm({
  seed,
  members,
  // Under this light load, a leader that is late by less than `maxPace` could not be told from one that paces.
  parameters: { ...(fault && { maxPace: 0 }), ...parameters },
  clock: (seat) => (afterwards === "turbulence" ? { offset: 250 * (seat % 2) } : {}),
  port: (seat, port) => withFault(seat, large?.portOf(seat, port) ?? port),
  observe(seat, event) {
    swarm.nodes[seat]?.events.splice(0);
    if (event.kind === "message-settled") latencies.push(swarm.world.now() - submittedAt[seat]!.shift()!);
    if (seat > 0 || !swarm.nodes[0]?.driver || (event.kind !== "epoch" && event.kind !== "block-executed")) return;
    const { standings, executedHeight } = swarm.status(0);
    height = executedHeight;
    lowestScore = Math.min(lowestScore, ...standings.map(({ score }) => score));
    const demoted = standings.filter((each) => each.demoted).map(({ id, reason }) => `${id} ${reason}`);
    if (event.kind === "epoch") epochs.push({ height, demoted });
  },
});

const names = swarm.nodes.map(({ name }) => name);
/** Much faster for many members, but without restarts or distant seats. */
const large =
  members > 16 ? createWorldwideNetwork({ world: swarm.world, names, kindOf: () => "", count() {} }) : undefined;
const accessMs = (seat: number) => (faultOf(seat) === "far" ? 201 : 1);
for (const [a, from] of large ? [] : swarm.nodes.entries())
  for (const [b, to] of swarm.nodes.entries()) {
    const delay = oneWayDelayMs(regions[a % 4]!, regions[b % 4]!) + accessMs(a) + accessMs(b);
    swarm.network.link(from.name, to.name, { delay: [delay, delay + 4] });
  }

function pay(): void {
  const seat = paid++ % 3;
  submittedAt[seat]!.push(swarm.world.now());
  if (swarm.nodes[seat]?.driver) swarm.submit(seat, swarm.message({ id: `p${paid}`, institution: paid % 4 }));
  swarm.world.schedule(intervalMs, pay);
}

async function turbulence(): Promise<void> {
  for (const seat of swarm.nodes.keys()) {
    for (const [interval, duration] of [
      [10_000, 19_000],
      [10, 1_500],
      [200, 2_000],
    ] as const) {
      intervalMs = interval;
      await swarm.world.runFor(duration);
    }
    swarm.kill(seat);
    await swarm.world.runFor(20_000);
    await swarm.start(seat);
    await swarm.world.runFor(5_000);
  }
}

await swarm.startAll();
for (const seat of names.keys()) large?.connect(seat);
await swarm.until(() => [0, 1, 2].every((seat) => swarm.status(seat).finalizedHeight > 0), 30_000);
pay();
await swarm.until(() => height >= blocks[0], 600_000);
latencies.length = 0;
await swarm.until(() => height >= blocks[0] + blocks[1], 600_000);
const sorted = latencies.toSorted((a, b) => a - b);
const percentile = (share: number) => Math.round(sorted[Math.floor(share * sorted.length)] ?? Number.NaN);
if (afterwards === "turbulence") await turbulence();
if (afterwards === "repair") {
  [fault, intervalMs] = [undefined, 10_000];
  await swarm.until(() => epochs.length > 1, 1_800_000);
}
const outcome: Outcome = { p50: percentile(0.5), p90: percentile(0.9), lowestScore, epochs };
console.log(JSON.stringify(outcome));
