/** Checks on real validator processes which path consensus messages take, from the ValidatorSwarm to the metric. */

import { expect, test } from "vitest";
import { findUnsettled, startLoad } from "../../cli/live/load/load-generator.ts";
import { sumOf } from "../../testkit/scrape-validator-metrics.ts";
import type { Validator } from "../../testkit/swarm/pods.ts";
import { type Swarm, startSwarm } from "../../testkit/swarm/swarm.ts";

const paymentsPerMessage = 50;
const polling = { interval: 200 };

const validatorsOnly = { gateway: { replicas: 0 }, archive: null };

/** Submits at least 1,000 payments to these validators and waits until each of them has settled all. */
async function settleThousandPayments({ view, seeds }: Swarm, links = view.links): Promise<void> {
  const load = await startLoad({ view: { ...view, links }, seeds }, 50, paymentsPerMessage);
  await expect.poll(() => load.acknowledged.size * paymentsPerMessage).toBeGreaterThanOrEqual(1_000);
  await load.stop();
  for (const link of links)
    await expect.poll(() => findUnsettled(link, load.payer, [...load.acknowledged.values()]), polling).toEqual([]);
  expect(view.state.divergedAt()).toBeUndefined();
}

async function readCounts(validator: Validator) {
  const text = await validator.metrics();
  return {
    direct: sumOf(text, "network_messages_total", 'path="direct"'),
    gossipReceived: sumOf(text, "network_messages_total", 'path="gossip",direction="received"'),
    height: sumOf(text, "consensus_height", 'state="final"'),
    peers: sumOf(text, "network_peers_connected"),
    penalties: sumOf(text, "network_penalties_total"),
    settled: sumOf(text, "ledger_payments_total", 'result="settled"'),
  };
}

test("a gossip-only swarm settles 1,000 payments, and 1,000 more after its leader is killed", async () => {
  await using swarm = await startSwarm("quickstart", { ...validatorsOnly, consensus: { advanced: { gossip: "all" } } });
  await settleThousandPayments(swarm);
  for (const each of swarm.validators()) expect(await readCounts(each)).toMatchObject({ direct: 0, peers: 3 });

  const leader = await swarm.leader();
  const survives = ({ seat }: { seat: string }) => seat !== leader.seat;
  await leader.hold();
  await settleThousandPayments(swarm, swarm.view.links.filter(survives));

  const survivors = await Promise.all(swarm.validators().filter(survives).map(readCounts));
  expect(survivors).toMatchObject(Array(3).fill({ direct: 0, peers: 2, penalties: 0 }));
  for (const { settled, gossipReceived, height } of survivors) {
    expect(settled).toBeGreaterThanOrEqual(2_000);
    expect(gossipReceived).toBeGreaterThan(2 * height);
  }
});

test("by default proposals arrive by gossip and votes on direct streams", async () => {
  await using swarm = await startSwarm("quickstart", {
    ...validatorsOnly,
    consensus: { advanced: { idleInterval: 1_000 } },
  });
  const readAll = () => Promise.all(swarm.validators().map(readCounts));
  // Votes are gossiped too while links are missing, so the count starts once all are up.
  await expect.poll(readAll, polling).toMatchObject(Array(4).fill({ peers: 3 }));
  const before = await readAll();
  await settleThousandPayments(swarm);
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
