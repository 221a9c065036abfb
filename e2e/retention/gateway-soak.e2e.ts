/**
 * A million payments with non-Latin names through a gateway process whose store holds a tenth of them. A fifth are
 * documents of their own, and the others come in files of 1,000. One validator answers for all seats.
 */
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { openSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { DatabaseSync } from "node:sqlite";
import { text } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";
import { inflateSync } from "node:zlib";
import { expect } from "vitest";
import { decodeFiles } from "../../gateway/store/file-record.ts";
import { BANKS } from "../../gateway/testing/directory-fixture.ts";
import { writeKeyFiles } from "../../gateway/testing/harness.ts";
import { writeFile } from "../../gateway/testing/pacs008-fixtures.ts";
import { runToCompletion } from "../../lib/async/cooperative-scheduler.ts";
import { findFreePort } from "../../lib/testing/free-port.ts";
import { mallocEnv } from "../../operator/objects/pod.ts";
import { scenario, useCleanup, useLogDirectory } from "../../testkit/scenario.ts";
import { SteppedSwarm } from "../../testkit/virtual-time/stepped-swarm.ts";

const total = Number(process.env["PAYMENTS"] ?? 1_000_000);
const round = { payments: 5_000, files: 4, singles: 1_000, connections: 200 };
const storeBytes = 16 * 2 ** 20;
/** The heap that Node takes under the 1 GiB of manifests/production/. */
const heapFlags = ["--max-old-space-size=512", "--max-semi-space-size=16"];
const debtorName = "山田 太郎 Ελένη Παπαδοπούλου";
const [sender, , , receiver] = BANKS;

const directory = useLogDirectory("gateway-soak-");
const defer = useCleanup();
const dataDir = join(directory, "data");
const port = await findFreePort();

async function startGateway() {
  const swarm = await SteppedSwarm.start();
  defer(() => swarm.close());
  const file = join(directory, "config.json");
  const institutions = await writeKeyFiles(directory);
  const settings = {
    dataDir,
    delegateKeyFile: join(directory, "delegate"),
    allowInsecureInstitutionHeader: true,
    limits: { storeBytes },
  };
  writeFileSync(file, JSON.stringify({ listen: { port }, validators: swarm.validators, institutions, ...settings }));
  const args = [...heapFlags, join(import.meta.dirname, "../../gateway/main.ts"), "--config", file];
  const env = { ...process.env, ...Object.fromEntries(mallocEnv.map(({ name, value }) => [name, value])) };
  const child = spawn(process.execPath, args, {
    env,
    stdio: ["ignore", openSync(join(directory, "log"), "w"), "inherit"],
  });
  defer(() => child.kill("SIGKILL"));
  await expect.poll(async () => (await fetch(`http://127.0.0.1:${port}/readyz`)).status, { timeout: 60_000 }).toBe(200);
  const blocks = setInterval(() => swarm.settle(), 100);
  defer(() => clearInterval(blocks));
  return { swarm, child };
}

async function send(bic: string, path: string, body?: string) {
  const options = { host: "127.0.0.1", port, path, method: body ? "POST" : "GET", headers: { "x-institution": bic } };
  return (await once(request(options).end(body), "response"))[0];
}

/** UETRs that were sent and have not been in each feed yet. */
const awaited = { feed: new Set<string>(), reports: new Set<string>() };

async function pay(count: number): Promise<void> {
  const payments = Array.from({ length: count }, () => ({ uetr: randomUUID(), debtorName }));
  for (const { uetr } of payments) for (const each of Object.values(awaited)) each.add(uetr);
  const body = writeFile({ messageId: randomUUID().slice(1), creationTime: new Date().toISOString(), payments });
  for (; ; await delay(250)) {
    const response = await send(sender, "/iso20022", body);
    const answer = await text(response);
    if (response.statusCode === 202) return;
    expect([429, 503], answer).toContain(response.statusCode);
  }
}

async function follow(bic: string, feed: keyof typeof awaited, content: string): Promise<never> {
  for await (const line of createInterface(await send(bic, `/institutions/${bic}/${feed}?follow=true`))) {
    if (line === "") continue;
    const { uetrs, xml }: { uetrs: string[]; xml: string } = JSON.parse(line);
    if (!xml.includes(content) || !uetrs.every((uetr) => awaited[feed].delete(uetr)))
      throw new Error(`wrong or repeated: ${line.slice(0, 500)}`);
  }
  throw new Error(`the ${feed} ended`);
}

async function payRound(): Promise<void> {
  const singles = Array.from({ length: round.connections }, async () => {
    for (let sent = 0; sent < round.singles / round.connections; sent++) await pay(1);
  });
  await Promise.all([...singles, ...Array.from({ length: round.files }, () => pay(1_000))]);
  await expect.poll(() => awaited.feed.size + awaited.reports.size, { timeout: 120_000, interval: 20 }).toBe(0);
}

function countStoredPayments(): number {
  using database = new DatabaseSync(join(dataDir, readdirSync(dataDir).find((name) => name.endsWith(".sqlite"))!));
  const rows = database.prepare("SELECT files FROM records").all();
  const files = rows.flatMap((row) => runToCompletion(decodeFiles(inflateSync(row["files"] as Uint8Array))));
  return files.reduce((sum, { payments }) => sum + payments.length, 0);
}

scenario("memory stays flat and below 400 MB, and each payment is delivered and reported once", async () => {
  const { swarm, child } = await startGateway();
  const megabytes = (field: string) =>
    Math.round(
      Number(new RegExp(`${field}:\\s+(\\d+)`).exec(readFileSync(`/proc/${child.pid}/status`, "utf8"))?.[1]) * 1.024e-3,
    );
  const readers = [follow(receiver, "feed", debtorName), follow(sender, "reports", "<TxSts>ACSC")];
  const resident: number[] = [];
  for (let sent = 0; sent < total; sent += round.payments) {
    await Promise.race([payRound(), ...readers]);
    swarm.submissions.length = 0;
    resident.push(megabytes("VmRSS"));
    const used = readdirSync(dataDir).reduce((sum, name) => sum + statSync(join(dataDir, name)).size, 0);
    expect(used).toBeLessThan(2 * storeBytes);
  }
  const peak = megabytes("VmHWM");
  child.kill();
  expect(await once(child, "exit")).toEqual([0, null]);
  const quarters = [0, 1, 2, 3].map((at) =>
    Math.max(...resident.slice((at * resident.length) / 4, ((at + 1) * resident.length) / 4)),
  );
  const stored = countStoredPayments();
  const figures = `${total} payments, ${stored} still stored; ${quarters.join(", ")} MB by quarter, ${peak} MB at most`;
  expect(stored, figures).toBeLessThanOrEqual(100_000);
  expect(peak, figures).toBeLessThanOrEqual(400);
  expect(quarters[3], figures).toBeLessThan(1.15 * quarters[1]!);
  return figures;
});
