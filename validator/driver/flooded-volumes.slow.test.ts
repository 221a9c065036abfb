import { expect, test } from "vitest";
import { createMetrics } from "../rpc/monitoring/metrics.ts";
import { observeShares } from "../rpc/monitoring/share-metrics.ts";
import { createSwarm, type Swarm, type SwarmOptions } from "./testing/swarm.ts";
import { allMembers, allSettled } from "./testing/swarm-helpers.ts";

const volumeBytes = 1 << 20;

async function start(options: Partial<SwarmOptions> = {}) {
  const swarm = createSwarm({ seed: 1, segmentBytes: 1 << 17, parameters: { checkpointInterval: 16 }, ...options });
  for (const { disk } of swarm.nodes) disk.capacity = volumeBytes;
  await swarm.startAll();
  await swarm.world.runFor(100);
  return swarm;
}

/** Bank 3 sends notices, which need no money, to member 3. Returns the answer once it is turned away for 20 s. */
async function flood(swarm: Swarm) {
  for (let i = 0, acceptedAt = 0; i < 200; i++) {
    const sent = swarm.submit(
      3,
      swarm.message({ id: `${i}`, institution: 3, payments: 300, terms: { type: "notice" } }),
    );
    await swarm.until(() => sent.result !== undefined, 20_000);
    if (sent.result?.kind === "accepted") acceptedAt = swarm.world.now();
    else if (swarm.world.now() > acceptedAt + 20_000) return sent.result;
    await swarm.world.runFor(sent.result?.kind === "accepted" ? 1_000 : 7_000);
  }
  throw new Error("the flood was never turned away");
}

async function expectSuspension(swarm: Swarm) {
  const { services } = swarm.driver(0);
  const bank = () => services.directory().institutions[3]!;
  await services.submitGovernance(swarm.governance(0, { kind: "suspend-institution", bic: bank().bic }).bytes);
  await swarm.until(() => bank().suspended, 5_000);
  for (const { events } of swarm.nodes) expect(events.filter(({ kind }) => kind === "disk")).toEqual([]);
}

test("a bank's notices end at its share, and the other banks and governance go on", async () => {
  const swarm = await start({ genesis: { defaultShare: { keys: 2_000 } } });
  expect(await flood(swarm)).toEqual({ kind: "not-ready", reason: expect.stringContaining("share of executed keys") });
  const metrics = createMetrics("one");
  observeShares(metrics, swarm.driver(0).services.shares);
  expect((await metrics.scrape()).text).toMatch(/ledger_share_used_ratio\{bic="QSWD\w+",resource="keys".*\} 0\.9015/);
  swarm.submit(3, swarm.message({ id: "other" }));
  await swarm.until(allSettled(swarm, 1), 2_000);
  await expectSuspension(swarm);
});

test("volumes that are too small for the shares keep room for governance, though one member has more", async () => {
  const swarm = await start();
  swarm.nodes[3]!.disk.capacity = 64 * volumeBytes;
  await flood(swarm);
  const refused = swarm.submit(0, swarm.message({ id: "early" }));
  await expectSuspension(swarm);
  expect(refused.result).toEqual({ kind: "not-ready", reason: expect.stringContaining("reserve for governance") });

  for (const { disk } of swarm.nodes) disk.capacity = 64 * volumeBytes;
  await swarm.until(() => allMembers.every((i) => swarm.nodes[i]!.store!.space.left > volumeBytes), 10_000);
  swarm.submit(0, swarm.message({ id: "other" }));
  await swarm.until(allSettled(swarm, 1), 20_000);
});
