/** The quickstart with twenty seats: real processes, sockets and signatures, run by the operator. */
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { beforeAll, expect } from "vitest";
import type { Devnet } from "../../../devnet/devnet.ts";
import { writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import { aggregatorsOf } from "../../../protocol/consensus/aggregation/aggregators.ts";
import { view } from "../../../protocol/consensus/types.ts";
import { followedChainOf } from "../../../protocol/crypto/followed-chain.ts";
import { scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { scrapeMetrics, sumOf } from "../../../testkit/scrape-validator-metrics.ts";
import { startQuickstart } from "../../faults/rollouts/harness.ts";

type Seat = Devnet["view"]["endpoints"]["seats"][number];

const directory = useLogDirectory("scale-");
const defer = useCleanup();
const members = 20;
const patience = { timeout: 180_000, interval: 250 };
let devnet: Devnet;
let seats: readonly Seat[];
let paid = 0;

beforeAll(async () => {
  const { signal } = new AbortController();
  devnet = await startQuickstart({ portBase: 27_000, directory, direct: true, signal }, { replicas: members });
  defer(devnet.close);
  ({ seats } = devnet.view.endpoints);
});

const read = (of: readonly Seat[], metric: string, label?: string) =>
  Promise.all(of.map(async ({ metrics }) => sumOf(await scrapeMetrics(metrics), metric, label)));
const expectSettledAt = (of: readonly Seat[]) =>
  expect.poll(() => read(of, "ledger_payments_total", '"settled"'), patience).toEqual(of.map(() => paid));

/** Pays one after another, so that each payment takes its own blocks. */
async function pay(count: number, running: readonly Seat[]): Promise<void> {
  const headers = { "x-institution": "QSWADEFFXXX", "content-type": "application/xml" };
  for (let n = 0; n < count; n++) {
    const body = writeFile({ messageId: randomUUID().slice(1), payments: [{ uetr: randomUUID() }] });
    const post = () => fetch(new URL("/iso20022", devnet.view.endpoints.gateway), { method: "POST", headers, body });
    await expect.poll(async () => (await post()).ok, patience).toBe(true);
    paid += 1;
    await expectSettledAt(running.slice(0, 1));
  }
  await expectSettledAt(running);
}

/** All-to-all, a member would count two votes of every member for each block. */
async function settleThroughAggregators(running: readonly Seat[]): Promise<string> {
  const counters = [
    ["consensus_blocks_total"],
    ["consensus_votes_total", '"prepare"'],
    ["consensus_votes_total", '"commit"'],
    ["consensus_vote_fallbacks_total"],
    ["network_messages_total", '"received"'],
  ] as const;
  async function totals(): Promise<number[]> {
    const scraped = (await Promise.all(running.map(({ metrics }) => scrapeMetrics(metrics)))).join("\n");
    return counters.map(([metric, label]) => sumOf(scraped, metric, label));
  }
  const before = await totals();
  await pay(15, running);
  const [blocks = 0, ...others] = (await totals()).map((total, at) => total - before[at]!);
  const [notarize = 0, finalize = 0, fallbacks = 0, broadcasts = 0] = others.map((count) => count / blocks);
  const summary = `per member and block: ${(notarize + finalize).toFixed(1)} votes, ${fallbacks.toFixed(2)} fallbacks, ${broadcasts.toFixed(1)} consensus messages`;
  expect(notarize + finalize, summary).toBeLessThan(members);
  return summary;
}

scenario("twenty validators settle through aggregators", async () => {
  expect(new Set(seats.map(({ identity }) => devnet.pidOf(identity))).size).toBe(members);
  await pay(5, seats);
  return settleThroughAggregators(seats);
});

scenario("they go on while an aggregator is killed, which then catches up", async () => {
  const { config } = followedChainOf({ genesis: readFileSync(devnet.view.layout.genesis, "utf8") }).anchor;
  const currentView = async (of: readonly Seat[]) => Math.max(...(await read(of, "consensus_view")));
  const turn = (await currentView(seats)) + 8;
  const { id } = config.members[aggregatorsOf(config, view(turn))[0]!]!;
  const victim = seats.find(({ seat }) => seat === id)!;
  const others = seats.filter((seat) => seat !== victim);
  const pid = devnet.pidOf(victim.identity)!;
  const release = devnet.killAndHold([victim.identity]);
  try {
    await expect.poll(() => devnet.pidOf(victim.identity), patience).not.toBe(pid);
    expect(await currentView(others)).toBeLessThan(turn);
    expect(await read(others.slice(0, 1), "consensus_epoch")).toEqual([config.epoch]);
    const summary = await settleThroughAggregators(others);
    const [height = 0] = await read(others.slice(0, 1), "consensus_height", '"settled"');
    release();
    await expect
      .poll(async () => (await read([victim], "consensus_height", '"settled"'))[0], patience)
      .toBeGreaterThanOrEqual(height);
    return summary;
  } finally {
    release();
  }
});
