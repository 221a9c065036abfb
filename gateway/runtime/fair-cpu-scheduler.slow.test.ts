/** Files that are large in any respect do not block the gateway's event loop or delay other clients. */

import { once } from "node:events";
import { mkdtemp, writeFile as writeToDisk } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { type ProgramProcess, startProgram } from "../../lib/testing/program-process.ts";
import { sharedFolder } from "../../lib/testing/temporary-folder.ts";
import { limitOf, recordBound } from "../../testkit/bounds.ts";
import { isLong, sized } from "../../testkit/size.ts";
import { SteppedSwarm } from "../../testkit/virtual-time/stepped-swarm.ts";
import { BANKS } from "../testing/directory-fixture.ts";
import { writeKeyFiles } from "../testing/harness.ts";
import { LARGE_FILES } from "../testing/large-files.ts";
import { fetchChecked, readWholeFeed } from "../testing/openapi-client.ts";
import { uetrAt } from "../testing/pacs008-fixtures.ts";
import { startPushing, startWebhookServer } from "../testing/webhook-server.ts";
import { runAsInstitution, runCooperatively, stringifyChunks } from "./fair-cpu-scheduler.ts";

const ATTEMPTS = 8;
/** Size of the file of payments, bytes. Gateways accept up to 64 MiB. */
const largest = sized({ usual: 8 * 1024 * 1024, long: 66_000_000 });

const root = sharedFolder();
let swarm: SteppedSwarm;
let gateway: ProgramProcess;
let metricsUrl: string;
let base: string;
let pushed = 0;
/** Webhook that receives Stockholm's deliveries. */
const hook = await startWebhookServer(() => {
  pushed += 1;
  return 200;
});

async function startGateway(): Promise<void> {
  const folder = await mkdtemp(join(root, "gateway-"));
  swarm = await SteppedSwarm.start();
  const keyOf = (bic: string) => join(folder, bic);
  await writeKeyFiles(folder);
  const webhook = { url: hook.url, secretFile: keyOf("secret") };
  await writeToDisk(webhook.secretFile, `whsec_${"A".repeat(32)}`);
  const config = {
    listen: { port: 0 },
    metrics: { port: 0 },
    validators: swarm.validators,
    institutions: BANKS.map((bic) => ({ bic, keyFile: keyOf(bic), ...(bic === "QSWDSESSXXX" ? { webhook } : {}) })),
    dataDir: join(folder, "data"),
    allowInsecureInstitutionHeader: true,
  };
  swarm.permit(config.institutions);
  await writeToDisk(join(folder, "config.json"), JSON.stringify(config));
  const meter = ["--import", join(import.meta.dirname, "../testing/event-loop-meter.ts")];
  const args = [...meter, join(import.meta.dirname, "../main.ts"), "--config", join(folder, "config.json")];
  gateway = startProgram(args, { stdio: ["ignore", "pipe", "pipe", "ipc"] });
  const { port, metricsPort } = await gateway.logged("started");
  metricsUrl = `http://127.0.0.1:${metricsPort}/metrics`;
  await gateway.logged("directory agreed");
  base = `http://127.0.0.1:${port}`;
  await startPushing(base);
}

async function stopGateway(): Promise<void> {
  await gateway.kill("SIGKILL");
  await swarm.close();
}

beforeAll(startGateway);
afterAll(() => stopGateway().finally(hook.close));

const get = (path: string, bic = "QSWADEFFXXX") =>
  fetchChecked(`${base}${path}`, { headers: { "x-institution": bic } });

/** Returns the longest turn since the last call, ms of CPU time. */
async function longestTurn(): Promise<number> {
  const answered = once(gateway.child, "message");
  gateway.child.send("longest turn?");
  const [longest] = await answered;
  return longest;
}

/**
 * Repeats the work: only a turn that is really too long is so each time. A virtual machine counts its host's pauses as
 * CPU time, and under load even an empty loop had a turn of 100 ms every ten seconds, which one attempt may take.
 */
async function measureTurns(work: (attempt: number) => Promise<void>): Promise<void> {
  const limit = limitOf("components/gateway-turn");
  const longest: number[] = [];
  for (let attempt = 1; attempt <= ATTEMPTS && !longest.some((turn) => turn < limit); attempt++) {
    await longestTurn();
    await work(attempt);
    longest.push(await longestTurn());
  }
  recordBound("components/gateway-turn", Math.min(...longest));
}

/** Files of small elements take more work for their size, so they are made smaller except in the long run. */
const kinds = Object.entries(LARGE_FILES).map(([kind, make], at) => {
  const bytes = isLong || kind.startsWith("payments") ? largest : largest / 8;
  return { kind, file: (attempt: number) => make(bytes, `LARGE-${at}-${attempt}`) };
});

async function post(body: Buffer<ArrayBuffer>): Promise<number> {
  const headers = { "x-institution": "QSWADEFFXXX", "content-type": "application/xml", accept: "application/xml" };
  const answer = await fetchChecked(`${base}/iso20022`, { method: "POST", body, headers });
  await answer.text();
  return answer.status;
}

test.each(kinds)("the gateway answers a large file of: $kind", async ({ file }) => {
  await measureTurns(async (attempt) => {
    expect([200, 400, 422]).toContain(await post(file(attempt)));
  });
});

test("large files settle, and are reported, delivered and asked for", async () => {
  await measureTurns(async (attempt) => {
    // The files from above, and an earlier attempt, have used up these UETRs.
    await stopGateway();
    await startGateway();
    await longestTurn();
    pushed = 0;
    const messageId = `SETTLES-${attempt}`;
    expect(await post(LARGE_FILES["payments"]!(largest, messageId))).toBe(200);
    await expect
      .poll(async () => (await fetch(metricsUrl)).text())
      .toContain(`gateway_settled_height{shard=""} ${swarm.height}\n`);
    const paths = ["/institutions/QSWADEFFXXX/reports", `/messages/${messageId}`, `/payments/${uetrAt(1)}`];
    for (const path of paths) expect((await (await get(path)).text()).length).toBeGreaterThan(0);
    const delivered = await readWholeFeed(base, "QSWDSESSXXX", "feed");
    await expect.poll(() => pushed).toBe(delivered.length);
  });
});

test("a failing task does not affect others", async () => {
  const work = function* (name: string): Generator<void, string> {
    yield;
    if (name === "b") throw new Error("b fails");
    return name;
  };
  const all = await Promise.allSettled([runCooperatively(work("a")), runCooperatively(work("b"))]);
  expect(all.map((one) => (one.status === "fulfilled" ? one.value : one.reason.message))).toEqual(["a", "b fails"]);
});

test("an institution does not wait for another's backlog, nor a short request for long ones", async () => {
  let steps = 0;
  const clocks = [
    vi.spyOn(performance, "now").mockImplementation(() => steps / 2),
    vi.spyOn(process, "threadCpuUsage").mockImplementation(() => ({ user: 500 * steps, system: 0 })),
  ];
  const work = function* (count: number): Generator<void, number> {
    for (let step = 0; step < count; step++) {
      steps++;
      yield;
    }
    return steps;
  };
  const piled = Array.from({ length: 40 }, () => runAsInstitution("A", () => runCooperatively(work(10))));
  const short = runAsInstitution("A", () => runCooperatively(work(1)));
  const others = runAsInstitution("B", () => runCooperatively(work(10)));
  expect(await others).toBeLessThan(40);
  expect(await short).toBeLessThan(200);
  await Promise.all(piled);
  for (const clock of clocks) clock.mockRestore();
});

test("chunked JSON equals JSON.stringify", () => {
  const value = { a: "ü", none: undefined, list: [1, { b: 'x"' }], empty: [], last: null };
  expect([...stringifyChunks(value)].join("")).toBe(JSON.stringify(value));
  expect([...stringifyChunks({})].join("")).toBe("{}");
});
