/**
 * What a block costs each member: the shipped driver, storage, ledger and signatures under worldwide delays.
 *
 *     node bench/scale/worldwide.ts '{ "members": 50, "blocks": 10, "parameters": { "aggregators": 0 } }'
 *
 * With `node --import ./validator/simulator/signatures/install.ts` the counts are the same, and signatures cost nothing.
 */
import blst from "@chainsafe/blst";
import { decodeGossip } from "../../protocol/codec/gossip.ts";
import { regions } from "../../testkit/latency-matrix.ts";
import { createWorldwideNetwork, regionOf } from "../../testkit/virtual-time/worldwide-network.ts";
import { createSwarm, type Swarm, type SwarmOptions } from "../../validator/driver/testing/swarm.ts";

export interface WorldwideOptions extends Partial<SwarmOptions> {
  readonly members: number;
  /** Blocks to measure, after `warmupBlocks`. */
  readonly blocks: number;
  readonly warmupBlocks?: number;
  /** Single payments a second. */
  readonly rate?: number;
}

export type WorldwideResult = Awaited<ReturnType<typeof simulateWorldwide>>;

function kindOf(bytes: Uint8Array): string {
  const decoded = decodeGossip(bytes);
  return decoded.kind === "refused" ? "other" : decoded.value.kind;
}

/** Calls `count` with the number of signatures or aggregates in each BLS verification of this process. */
function countBlsChecks(count: (checks: number) => void): void {
  for (const name of ["verify", "fastAggregateVerify", "verifyMultipleAggregateSignatures"] as const) {
    const original = blst[name];
    const counted = (...args: unknown[]) => {
      count(Array.isArray(args[0]) ? args[0].length : 1);
      return Reflect.apply(original, blst, args);
    };
    Object.assign(blst, { [name]: counted });
  }
}

/** Submits to one member of each region in turn. Returns each one's queue of submission times. */
function startPaying(swarm: Swarm, rate: number): number[][] {
  const submittedAt = regions.map((): number[] => []);
  function pay(number: number): void {
    const maker = number % regions.length;
    submittedAt[maker]!.push(swarm.world.now());
    swarm.submit(maker, swarm.bundle([{ id: `payment ${number}`, institution: maker }]).message);
    swarm.world.schedule(1_000 / rate, () => pay(number + 1));
  }
  pay(0);
  return submittedAt;
}

/** Costs are means per member and block. Latency is from submission to settlement at the same member, virtual ms. */
async function simulateWorldwide({ blocks, warmupBlocks = 6, rate = 200, ...options }: WorldwideOptions) {
  const members = Array.from({ length: options.members }, (_, member) => member);
  const newTally = () => ({
    blocks: 0,
    checks: 0,
    bytes: 0,
    kinds: new Map<string, number>(),
    sent: members.map(() => 0),
    latencies: [] as number[],
  });
  let tally = newTally();
  countBlsChecks((checks) => {
    tally.checks += checks;
  });
  const swarm: Swarm = createSwarm({
    seed: 1,
    regions: members.map(regionOf),
    ...options,
    port: (member, port) => network.portOf(member, port),
    observe(member, { kind }) {
      swarm.nodes[member]!.events.length = 0;
      if (kind === "block-final") tally.blocks += 1;
      if (kind === "message-settled") tally.latencies.push(world.now() - submittedAt[member]!.shift()!);
    },
  });
  const { world, nodes } = swarm;
  const network = createWorldwideNetwork({
    ...{ world, kindOf, names: nodes.map(({ name }) => name) },
    count(member, kind, messages, bytesEach) {
      tally.kinds.set(kind, (tally.kinds.get(kind) ?? 0) + messages);
      tally.sent[member]! += messages;
      tally.bytes += messages * bytesEach;
    },
  });
  async function runBlocks(count: number): Promise<void> {
    tally = newTally();
    if (!(await world.until(() => tally.blocks >= count * members.length, 5_000 * count)))
      throw nodes.flatMap(({ failures }) => failures)[0] ?? new Error("the chain stands still");
  }
  await swarm.startAll();
  for (const member of members) network.connect(member);
  await swarm.until(() => regions.every((_, maker) => swarm.status(maker).notReady === ""), 30_000);
  const submittedAt = startPaying(swarm, rate);
  await runBlocks(warmupBlocks);
  const [cpuBefore, startedAt] = [process.cpuUsage(), world.now()];
  await runBlocks(blocks);
  const { user, system } = process.cpuUsage(cpuBefore);
  const latencies = tally.latencies.toSorted((a, b) => a - b);
  return {
    messages: tally.sent.reduce((sum, sent) => sum + sent) / tally.blocks,
    busiestMessages: Math.max(...tally.sent) / blocks,
    byKind: Object.fromEntries([...tally.kinds].map(([kind, count]) => [kind, count / tally.blocks])),
    kilobytes: tally.bytes / 1_000 / tally.blocks,
    blsChecks: tally.checks / tally.blocks,
    cpuMs: (user + system) / 1_000 / tally.blocks,
    blocksPerSecond: (1_000 * blocks) / (world.now() - startedAt),
    payments: latencies.length,
    p50: latencies[Math.floor(0.5 * latencies.length)]!,
    p90: latencies[Math.floor(0.9 * latencies.length)]!,
  };
}

const result = await simulateWorldwide({ members: 4, blocks: 50, ...JSON.parse(process.argv[2] ?? "{}") });
console.log(JSON.stringify(result, (_, value) => (typeof value === "number" ? Number(value.toFixed(2)) : value)));
