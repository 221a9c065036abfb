/** Two of four members lose power while a payment is under way, and return; the others' trails show it. */

import { beforeAll, expect, test } from "vitest";
import { createSwarm, type Swarm } from "../../validator/driver/testing/swarm.ts";
import { allSettled, submitUntilAccepted } from "../../validator/driver/testing/swarm-helpers.ts";
import { anchorOf } from "../../validator/driver/testing/trust-anchor.ts";
import { digestOf, testBlock } from "../../validator/storage/testing.ts";
import { readTrailFiles } from "../../validator/testing/recorded-trails.ts";
import { encodeGossip } from "../codec/gossip.ts";
import { self, vote } from "../consensus/testing/single-member-harness.ts";
import { createIncidentAnalyzer, type IncidentOptions } from "./incident-analyzer.ts";
import { renderIncidentDraft } from "./incident-html.ts";
import { createValuation } from "./payment-value-totals.ts";
import { batchRecord, type Files, verifyFiles } from "./testing/trails.ts";
import { createChainReader } from "./trail/final-blocks.ts";
import { mergeTrails, readAll } from "./trail/record-reader.ts";
import { iterateRecords } from "./trail/verification.ts";

const outageMs = 20_000;
let swarm: Swarm;
const trails: Files[] = [];

/** Reads the trails of the members that are there, up to a time. */
function report(options: Partial<IncidentOptions> = {}, end = Number.POSITIVE_INFINITY) {
  const incidents = createIncidentAnalyzer({ from: 0, until: Number.MAX_SAFE_INTEGER, late: 5_000, ...options });
  const reader = createChainReader(anchorOf(swarm), incidents.addFinalBlocks);
  const reading = trails.map((contents, i) => {
    const files = { read: (path: string) => contents.get(path) };
    return { origin: `seat-${i}`, records: iterateRecords(files, verifyFiles(contents)) };
  });
  readAll(mergeTrails(reading), ({ origin, record }) => {
    if (record.time > end) return;
    reader.addRecord(record);
    incidents.addRecord(origin, record);
  });
  reader.end();
  return incidents.report();
}

beforeAll(async () => {
  swarm = createSwarm({ seed: 94, trails: true, parameters: { idleInterval: 500 } });
  await swarm.startAll();
  await submitUntilAccepted(swarm, 0, "before");
  await swarm.until(allSettled(swarm, 10), 20_000);
  for (const node of [2, 3]) swarm.crash(node);
  const during = swarm.message({ id: "during", payments: 3, amount: 125 });
  const other = swarm.message({ id: "other", institution: 1, amount: 500 });
  // The gateway has no answer from one validator yet, and asks another, which packs the payments with one more.
  const sent = [swarm.submit(0, during), swarm.submit(1, other), swarm.submit(1, during)];
  await swarm.until(() => sent.every(({ result }) => result !== undefined), 10_000);
  const end = swarm.world.now() + outageMs;
  await swarm.until(() => swarm.world.now() >= end, 2 * outageMs);
  await swarm.start(2);
  await swarm.until(allSettled(swarm, 14, [0, 1, 2]), 60_000);
  // Blocks that the last member misses.
  const { finalizedHeight } = swarm.driver(0).services.status();
  await swarm.until(() => swarm.driver(0).services.status().finalizedHeight > finalizedHeight + 20, 60_000);
  for (const node of [0, 1, 2]) {
    await swarm.nodes[node]!.store!.trail!.publish();
    trails.push(await readTrailFiles(swarm, node));
  }
});

test("reports the delayed payment, its delay and the absent members", () => {
  const incident = report()!;
  const uetrs = [swarm.uetr("other", 0, 1), ...[0, 1, 2].map((i) => swarm.uetr("during", i))].map((uetr) =>
    Buffer.from(uetr).toString("hex"),
  );
  expect([...incident.late].sort()).toEqual(uetrs.sort());
  expect(incident.open).toEqual([]);
  expect([...new Set(incident.silent.map(({ seat }) => seat))].sort()).toEqual(["seat-2", "seat-3"]);
  expect(incident.longest).toBeGreaterThanOrEqual(outageMs - 1_000);
  expect(incident.until - incident.from).toBe(incident.longest);
  const page = renderIncidentDraft(incident, "0.03 EUR", swarm.chain.chainId, []);
  for (const text of [...uetrs, "all became final, once", "0.03 EUR"]) expect(page).toContain(text);
});

test("an ongoing incident lists pending payments, and none that was final before", () => {
  const { from, late } = report()!;
  const lasting = report({}, from + outageMs / 2)!;
  expect([...lasting.open].sort()).toEqual([...late].sort());
  expect(lasting.longest).toBeGreaterThan(outageMs / 4);
  expect(report({}, from + 1_000)).toBeUndefined();
});

test("a payment accepted by two validators counts once, and its value comes from the block that settled it", async () => {
  const { late: slow, batches } = report()!;
  expect([slow.length, [...batches.values()].flat().length]).toEqual([4, 4]);
  const valuation = createValuation(batches);
  expect(valuation.unproven).toBe(4);
  const { disk } = swarm.nodes[1]!;
  for (const path of disk.files().keys()) {
    if (!path.startsWith("/volume/log/")) continue;
    const file = await disk.open(path, { create: false });
    const bytes = await file.read(0, await file.size());
    // Read twice, since several volumes have each block.
    for (let times = 0; times < 2; times++) valuation.scan(bytes);
  }
  expect([valuation.unproven, valuation.totals]).toEqual([0, [{ currency: 978, payments: 4, amount: 875n }]]);
});

test("reports the last of several incidents, or all since a given time", () => {
  const hour = 3_600_000;
  const [one, two] = ["01".repeat(16), "02".repeat(16)];
  const reportOf = (from: number, until = Number.MAX_SAFE_INTEGER) => {
    const incidents = createIncidentAnalyzer({ from, until, late: 5_000 });
    for (const [at, uetr] of [
      [1, one],
      [2, two],
    ] as const) {
      const batch = digestOf(uetr);
      incidents.addRecord("seat-0", batchRecord(at * hour, batch, uetr));
      const block = testBlock(at, [batch], at * hour + 10_000);
      const proposal = { block, signature: new Uint8Array(64), finalization: undefined };
      const content = encodeGossip({ kind: "proposal", proposal });
      const { time } = block.header;
      incidents.addRecord("seat-0", { kind: "message", direction: "sent", time, party: "", content });
      incidents.addFinalBlocks([{ hash: block.hash, header: block.header, set: swarm.genesisConfig }]);
    }
    return incidents.report();
  };
  const last = reportOf(0)!;
  expect(last.late).toEqual([two]);
  expect(reportOf(0, last.earlier)).toMatchObject({ late: [one], until: last.earlier, earlier: 0 });
  expect(reportOf(1)).toMatchObject({ late: [one, two], earlier: 0 });
});

test("a period without delayed payments is not an incident", () => {
  const { from } = report()!;
  expect(report({ until: from - 1 })).toBeUndefined();
  expect(report({ late: 10 * outageMs })).toBeUndefined();
});

test("in a large swarm, a member is not silent while its votes go to other aggregators", () => {
  const incidents = createIncidentAnalyzer({ from: 0, until: Number.MAX_SAFE_INTEGER, late: 5_000 });
  const content = encodeGossip({ kind: "vote", vote: vote("notarize", 1, self, testBlock(1, [], 0)) });
  incidents.addRecord("seat-0", batchRecord(1_000, digestOf("batch"), "01".repeat(16)));
  for (let second = 1; second < 100; second++) {
    const record = { kind: "message", time: 1_000 * second, content } as const;
    incidents.addRecord("seat-0", { ...record, direction: "sent", party: "" });
    // This validator aggregates every ten seconds. Seat 1 votes only the first time.
    for (let seat = second === 1 ? 1 : 2; seat < 20 && second % 10 === 1; seat++)
      incidents.addRecord("seat-0", { ...record, direction: "received", party: `seat-${seat}` });
  }
  expect(incidents.report()?.silent.map(({ seat }) => seat)).toEqual(["seat-1"]);
});
