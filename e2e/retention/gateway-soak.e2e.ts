/** Payments with non-Latin names through a gateway. A fifth are documents of their own, the others in files of 1,000. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { get } from "node:https";
import { createInterface } from "node:readline";
import { expect } from "vitest";
import { writeFile } from "../../gateway/testing/pacs008-fixtures.ts";
import type { Bank } from "../../testkit/bank/bank.ts";
import type { FeedEntry } from "../../testkit/bank/connection.ts";
import { peakResidentBytes, residentBytes } from "../../testkit/process-stats.ts";
import { scenario } from "../../testkit/scenario.ts";
import { sized } from "../../testkit/size.ts";
import { frankfurt, stockholm } from "../../testkit/swarm/manifests.ts";
import { type SwarmOptions, startSwarm } from "../../testkit/swarm/swarm.ts";
import { eventually } from "../../testkit/wait.ts";

const total = sized({ usual: 200_000, long: 1_000_000 });
const round = { payments: 5_000, files: 4, singles: 1_000, connections: 200 };
const debtorName = "山田 太郎 Ελένη Παπαδοπούλου";
const options: SwarmOptions = {
  // The heap that Node takes under the 1 GiB of manifests/production/.
  env: { NODE_OPTIONS: "--max-old-space-size=512 --max-semi-space-size=16" },
};

/** UETRs that were sent and have not been in each feed yet. */
const awaited = { feed: new Set<string>(), reports: new Set<string>() };
const megabytes = (bytes: number) => Math.round(bytes / 1e6);

async function pay(bank: Bank, count: number): Promise<void> {
  const payments = Array.from({ length: count }, () => ({ uetr: randomUUID(), amount: "1.00", debtorName }));
  for (const { uetr } of payments) for (const each of Object.values(awaited)) each.add(uetr);
  const file = writeFile({ messageId: randomUUID().slice(1), creationTime: new Date().toISOString(), payments });
  const { status, body } = await bank.submit(file);
  assert(status === 202, body);
}

/** Reads one response for the whole run, so that a leak in a long-lived stream counts. */
async function follow(bank: Bank, url: string, feed: keyof typeof awaited, content: string): Promise<void> {
  const request = get(new URL(`/institutions/${bank.bic}/${feed}?follow=true`, url), bank.tls);
  const [response] = await once(request, "response");
  for await (const line of createInterface(response)) {
    if (line === "") continue;
    const { uetrs, xml }: FeedEntry = JSON.parse(line);
    if (!xml.includes(content) || !uetrs.every((uetr) => awaited[feed].delete(uetr)))
      throw new Error(`wrong or repeated: ${xml.slice(0, 500)}`);
  }
  throw new Error(`the stream of ${feed} ended`);
}

async function payRound(bank: Bank): Promise<void> {
  const singles = Array.from({ length: round.connections }, async () => {
    for (let sent = 0; sent < round.singles / round.connections; sent++) await pay(bank, 1);
  });
  await Promise.all([...singles, ...Array.from({ length: round.files }, () => pay(bank, 1_000))]);
  await expect.poll(() => awaited.feed.size + awaited.reports.size, { timeout: 120_000 }).toBe(0);
}

scenario("memory stays flat and below 400 MB, and each payment is delivered and reported once", async () => {
  await using swarm = await startSwarm("quickstart", { archive: null }, options);
  const gateway = swarm.gateway(0);
  const pid = gateway.pid()!;
  const sender = swarm.bank(frankfurt);
  const receiver = swarm.bank(stockholm);
  const readers = [
    follow(receiver, gateway.url, "feed", debtorName),
    follow(sender, gateway.url, "reports", "<TxSts>ACSC"),
  ];
  const resident: number[] = [];
  for (let sent = 0; sent < total; sent += round.payments) {
    await Promise.race([payRound(sender), ...readers]);
    resident.push(megabytes(residentBytes(pid)));
  }
  const peak = megabytes(peakResidentBytes(pid));
  await gateway.hold("SIGTERM");
  await eventually(() => expect(JSON.stringify(swarm.observer.pod(gateway.name))).toContain('"exitCode":0'));
  const quarters = [0, 1, 2, 3].map((at) =>
    Math.max(...resident.slice((at * resident.length) / 4, ((at + 1) * resident.length) / 4)),
  );
  const figures = `${total} payments; ${quarters.join(", ")} MB by quarter, ${peak} MB at most`;
  expect(peak, figures).toBeLessThanOrEqual(400);
  expect(quarters[3], figures).toBeLessThan(1.15 * quarters[1]!);
  return figures;
});
