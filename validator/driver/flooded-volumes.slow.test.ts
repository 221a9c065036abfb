import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { decodeGossip } from "../../protocol/codec/gossip.ts";
import { createMetrics } from "../rpc/monitoring/metrics.ts";
import { observeShares } from "../rpc/monitoring/share-metrics.ts";
import { flood, startSmall, volumeBytes } from "./testing/notice-flood.ts";
import type { Swarm } from "./testing/swarm.ts";
import { allMembers, allSettled } from "./testing/swarm-helpers.ts";

async function expectSuspension(swarm: Swarm) {
  const { services } = swarm.driver(0);
  const bank = () => services.directory().institutions[3]!;
  await services.submitGovernance(swarm.governance(0, { kind: "suspend-institution", bic: bank().bic }).bytes);
  await swarm.until(() => bank().suspended, 5_000);
  for (const { events } of swarm.nodes) expect(events.filter(({ kind }) => kind === "disk")).toEqual([]);
}

test("a bank's notices end at its share, and the other banks and governance go on", async () => {
  const swarm = await startSmall({ genesis: { defaultShare: { ids: 2_000 } } });
  expect(await flood(swarm)).toEqual({ kind: "not-ready", reason: expect.stringContaining("share of remembered ids") });
  const metrics = createMetrics("one");
  observeShares(metrics, swarm.driver(0).services.shares);
  expect((await metrics.scrape()).text).toMatch(/ledger_share_used_ratio\{bic="QSWD\w+",resource="ids".*\} 0\.9015/);
  swarm.submit(3, swarm.message({ id: "other" }));
  await swarm.until(allSettled(swarm, 1), 2_000);
  await expectSuspension(swarm);
});

test("on volumes that are too small for the default shares, a bank's notices leave room for the others", async () => {
  const swarm = await startSmall();
  expect(await flood(swarm)).toEqual({ kind: "not-ready", reason: expect.stringContaining("its part of the volume") });
  swarm.submit(3, swarm.message({ id: "other", payments: 300 }));
  await swarm.until(allSettled(swarm, 300), 2_000);
  await expectSuspension(swarm);
});

test("volumes that a flood fills through a member with more room keep their reserve for governance", async () => {
  const swarm = await startSmall();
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

test("a member that a quorum needs notices that its volume has grown, although no block becomes final", async () => {
  const swarm = await startSmall();
  const full = swarm.nodes[2]!;
  const space = () => full.store!.space;
  full.disk.capacity -= space().left - space().reserve / 2;
  await swarm.world.runFor(10_000);
  expect(space().left).toBeLessThan(space().reserve);
  // Member 3 is mute, and the full member's own empty blocks are lost.
  swarm.network.tap((from, _to, bytes) => {
    const message = decodeGossip(bytes);
    const isProposal = message.kind === "ok" && message.value.kind === "proposal";
    return from === swarm.nodes[3]!.name || (from === full.name && isProposal) ? undefined : bytes;
  });
  swarm.submit(0, swarm.message({ id: "waiting" }));
  await swarm.world.runFor(3_000);
  expect(swarm.settled(0)).toBe(0);

  full.disk.capacity = 64 * volumeBytes;
  await swarm.until(() => swarm.settled(0) === 1, 30_000);
});

const expiryScript = `
import { flood, startSmall } from "./testing/notice-flood.ts";
const swarm = await startSmall();
swarm.nodes[3].disk.capacity *= 64;
await flood(swarm);
const suspension = swarm.governance(0, { kind: "suspend-institution", bic: "QSWDDEFFXXX" });
await swarm.driver(0).services.submitGovernance(suspension.bytes);
await swarm.until(() => swarm.driver(0).services.directory().institutions[3].suspended, 5_000);
async function payAfter(hours, runMs) {
  swarm.world.suspend(hours * 3_600_000);
  await swarm.world.runFor(runMs);
  swarm.submit(0, swarm.message({ id: "after " + hours, payments: 10 }));
  await swarm.world.runFor(2_000);
  return { ids: swarm.nodes[0].store.ids.size, settled: swarm.settled(0) };
}
// The window counts from the next retention mark, and files go only with the checkpoints that name them.
console.log(JSON.stringify([await payAfter(1, 20_000), await payAfter(6 * 24, 60_000)]));
`;

test("full volumes take payments again once the flood's ids have expired", async () => {
  // Only a process of the simulator has eras short enough to be forgotten.
  const flags = ["--import", "../simulator/signatures/install.ts", "--input-type=module", "--eval", expiryScript];
  const { stdout } = await promisify(execFile)(process.execPath, flags, { cwd: import.meta.dirname });
  const [full, expired] = JSON.parse(stdout);
  expect([full.settled, expired.settled]).toEqual([0, 10]);
  expect(expired.ids).toBeLessThan(full.ids / 10);
});
