/** Two of four members lose power while a payment is under way, and return; the others' trails show it. */
import { beforeAll, expect, test } from "vitest";
import { anchorOf } from "../../validator/driver/testing/anchor.ts";
import { accept, allSettled } from "../../validator/driver/testing/settling.ts";
import { createSwarm, type Swarm } from "../../validator/driver/testing/swarm.ts";
import { digestOf, testBlock } from "../../validator/storage/testing.ts";
import { filesOf } from "../../validator/testing/recorded.ts";
import { encodeGossip } from "../codec/peer.ts";
import { createChainShown } from "./chain.ts";
import { createIncidents, type IncidentOptions } from "./incident.ts";
import { draftOf } from "./incident-document.ts";
import { readAll, readTogether } from "./reader.ts";
import { batchRecord, check, type Files } from "./testing/trails.ts";
import { recordsIn } from "./verify.ts";
import { createValuation } from "./worth.ts";

const away = 20_000;
let swarm: Swarm;
const trails: Files[] = [];

/** Reads the trails of the members that are there, up to a time. */
function report(options: Partial<IncidentOptions> = {}, end = Number.POSITIVE_INFINITY) {
  const incidents = createIncidents({ from: 0, until: Number.MAX_SAFE_INTEGER, late: 5_000, ...options });
  const shown = createChainShown(anchorOf(swarm), incidents.settle);
  const reading = trails.map((contents, i) => {
    const files = { read: (path: string) => contents.get(path) };
    return { origin: `seat-${i}`, records: recordsIn(files, check(contents)) };
  });
  readAll(readTogether(reading), ({ origin, record }) => {
    if (record.time > end) return;
    shown.heed(record);
    incidents.heed(origin, record);
  });
  shown.end();
  return incidents.report();
}

beforeAll(async () => {
  swarm = createSwarm({ seed: 94, protocolVersion: 5, trails: true, parameters: { idleInterval: 500 } });
  await swarm.startAll();
  await accept(swarm, 0, "before");
  await swarm.until(allSettled(swarm, 10), 20_000);
  for (const node of [2, 3]) swarm.crash(node);
  const during = swarm.message({ id: "during", payments: 3, amount: 125 });
  const other = swarm.message({ id: "other", institution: 1, amount: 500 });
  // The gateway has no answer from one validator yet, and asks another, which packs the payments with one more.
  const sent = [swarm.submit(0, during), swarm.submit(1, other), swarm.submit(1, during)];
  await swarm.until(() => sent.every(({ result }) => result !== undefined), 10_000);
  const end = swarm.world.now() + away;
  await swarm.until(() => swarm.world.now() >= end, 2 * away);
  await swarm.start(2);
  await swarm.until(allSettled(swarm, 14, [0, 1, 2]), 60_000);
  // Blocks that the last member misses.
  const { finalizedHeight } = swarm.driver(0).services.status();
  await swarm.until(() => swarm.driver(0).services.status().finalizedHeight > finalizedHeight + 20, 60_000);
  for (const node of [0, 1, 2]) {
    await swarm.nodes[node]!.store!.trail!.publish();
    trails.push(await filesOf(swarm, node));
  }
});

test("the payment that waited is named, with how long, and who was away", () => {
  const incident = report()!;
  const uetrs = [swarm.uetr("other", 0, 1), ...[0, 1, 2].map((i) => swarm.uetr("during", i))].map((uetr) =>
    Buffer.from(uetr).toString("hex"),
  );
  expect([...incident.late].sort()).toEqual(uetrs.sort());
  expect(incident.open).toEqual([]);
  expect([...new Set(incident.silent.map(({ seat }) => seat))].sort()).toEqual(["seat-2", "seat-3"]);
  expect(incident.longest).toBeGreaterThanOrEqual(away - 1_000);
  expect(incident.until - incident.from).toBe(incident.longest);
  const page = draftOf(incident, "0.03 EUR", swarm.chain.chainId, []);
  for (const text of [...uetrs, "all became final, once", "0.03 EUR"]) expect(page).toContain(text);
});

test("while it lasts, the payments that wait are named, and none that was final before", () => {
  const { from, late } = report()!;
  const lasting = report({}, from + away / 2)!;
  expect([...lasting.open].sort()).toEqual([...late].sort());
  expect(lasting.longest).toBeGreaterThan(away / 4);
  expect(report({}, from + 1_000)).toBeUndefined();
});

test("a payment that two validators took waited once, and its value comes from the block that settled it", async () => {
  const { late: slow, batches } = report()!;
  expect([slow.length, [...batches.values()].flat().length]).toEqual([4, 4]);
  const valuation = createValuation(batches);
  expect(valuation.unproven).toBe(4);
  const { disk } = swarm.nodes[1]!;
  for (const path of disk.files().keys()) {
    if (!path.startsWith("/volume/log/")) continue;
    const file = await disk.open(path, { create: false });
    const bytes = await file.read(0, await file.size());
    // Heard twice, since several volumes have each block.
    for (let times = 0; times < 2; times++) valuation.heed(bytes);
  }
  expect([valuation.unproven, valuation.worth]).toEqual([0, [{ currency: 978, payments: 4, amount: 875n }]]);
});

test("of several incidents the last one is reported, with a time all from then on", () => {
  const hour = 3_600_000;
  const [one, two] = ["01".repeat(16), "02".repeat(16)];
  const reportOf = (from: number, until = Number.MAX_SAFE_INTEGER) => {
    const incidents = createIncidents({ from, until, late: 5_000 });
    for (const [at, uetr] of [
      [1, one],
      [2, two],
    ] as const) {
      const batch = digestOf(uetr);
      incidents.heed("seat-0", batchRecord(at * hour, batch, uetr));
      const block = testBlock(at, [batch], at * hour + 10_000);
      const proposal = { block, signature: new Uint8Array(64), finalization: undefined };
      const content = encodeGossip({ kind: "proposal", proposal });
      incidents.heed("seat-0", { kind: "message", direction: "sent", time: block.header.time, party: "", content });
      incidents.settle([{ hash: block.hash, header: block.header, set: swarm.genesisConfig }]);
    }
    return incidents.report();
  };
  const last = reportOf(0)!;
  expect(last.late).toEqual([two]);
  expect(reportOf(0, last.earlier)).toMatchObject({ late: [one], until: last.earlier, earlier: 0 });
  expect(reportOf(1)).toMatchObject({ late: [one, two], earlier: 0 });
});

test("a time in which nothing waited is no incident", () => {
  const { from } = report()!;
  expect(report({ until: from - 1 })).toBeUndefined();
  expect(report({ late: 10 * away })).toBeUndefined();
});
