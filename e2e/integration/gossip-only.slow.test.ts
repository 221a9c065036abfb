/** Checks on real validator processes which path consensus messages take, from the ValidatorSwarm to the metric. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { Devnet } from "../../devnet/devnet.ts";
import { findUnsettled, startLoad } from "../../devnet/load/load-generator.ts";
import { scrapeMetrics, sumOf } from "../../testkit/scrape-validator-metrics.ts";
import { quickstart, startQuickstart } from "../faults/rollouts/harness.ts";

const paymentsPerMessage = 50;
const polling = { interval: 200 };

/** Starts the quickstart's validators with additional fields of `spec.consensus`. */
async function startSwarm(consensus: object, signal: AbortSignal): Promise<Devnet> {
  const directory = mkdtempSync(join(tmpdir(), "gossip-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const spec = { consensus: { ...quickstart.spec.consensus, ...consensus }, gateway: { replicas: 0 } };
  const devnet = await startQuickstart({ portBase: 12_600, directory, direct: true, signal }, spec);
  onTestFinished(devnet.close);
  return devnet;
}

/** Submits at least 1,000 payments to these validators and waits until each of them has settled all. */
async function settleThousandPayments({ view, seeds }: Devnet, links = view.links): Promise<void> {
  const load = await startLoad({ view: { ...view, links }, seeds }, 50, paymentsPerMessage);
  await expect.poll(() => load.acknowledged.size * paymentsPerMessage).toBeGreaterThanOrEqual(1_000);
  await load.stop();
  for (const link of links)
    await expect.poll(() => findUnsettled(link, [...load.acknowledged.values()]), polling).toEqual([]);
  expect(view.state.divergedAt()).toBeUndefined();
}

async function readCounts({ metrics }: { readonly metrics: string }) {
  const text = await scrapeMetrics(metrics);
  return {
    direct: sumOf(text, "network_messages_total", 'path="direct"'),
    gossipReceived: sumOf(text, "network_messages_total", 'path="gossip",direction="received"'),
    height: sumOf(text, "consensus_height", 'state="final"'),
    peers: sumOf(text, "network_peers_connected"),
    penalties: sumOf(text, "network_penalties_total"),
    settled: sumOf(text, "ledger_payments_total", 'result="settled"'),
  };
}

test("a gossip-only swarm settles 1,000 payments, and 1,000 more after its leader is killed", async ({ signal }) => {
  const devnet = await startSwarm({ gossip: "all" }, signal);
  const { links, seats, endpoints } = devnet.view;
  await settleThousandPayments(devnet);
  for (const seat of endpoints.seats) expect(await readCounts(seat)).toMatchObject({ direct: 0, peers: 3 });

  const { leader } = await links[0]!.admin.getStatus({});
  const index = seats.findIndex(({ name }) => name === leader);
  const { identity } = seats[index]!;
  const pid = devnet.pidOf(identity)!;
  onTestFinished(devnet.killAndHold([identity]));
  await settleThousandPayments(devnet, links.toSpliced(index, 1));

  expect(() => process.kill(pid, 0)).toThrow("ESRCH");
  const survivors = await Promise.all(endpoints.seats.filter(({ seat }) => seat !== leader).map(readCounts));
  expect(survivors).toMatchObject(Array(3).fill({ direct: 0, peers: 2, penalties: 0 }));
  for (const { settled, gossipReceived, height } of survivors) {
    expect(settled).toBeGreaterThanOrEqual(2_000);
    expect(gossipReceived).toBeGreaterThan(2 * height);
  }
});

test("by default proposals arrive by gossip and votes on direct streams", async ({ signal }) => {
  const devnet = await startSwarm({}, signal);
  const readAll = () => Promise.all(devnet.view.endpoints.seats.map(readCounts));
  // Votes are gossiped too while links are missing, so the count starts once all are up.
  await expect.poll(readAll, polling).toMatchObject(Array(4).fill({ peers: 3 }));
  const before = await readAll();
  await settleThousandPayments(devnet);
  // A few blocks may have been proposed, but not finalized, before the first scrape.
  const startHeight = Math.max(...before.map(({ height }) => height)) + 4;
  const countBlocks = async () => Math.min(...(await readAll()).map(({ height }) => height)) - startHeight;
  await expect.poll(countBlocks, polling).toBeGreaterThanOrEqual(10);
  const blocks = await countBlocks();
  const after = await readAll();

  const increase = (name: "gossipReceived" | "direct") =>
    after.reduce((sum, counts, i) => sum + counts[name] - before[i]![name], 0);
  expect(increase("gossipReceived")).toBeGreaterThanOrEqual(3 * blocks);
  expect(increase("direct")).toBeGreaterThan(4 * increase("gossipReceived"));
});
