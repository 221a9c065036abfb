/** Webhooks with limits and firewalls, and senders that run into them. */

import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { BANKS } from "../../testing/directory-fixture.ts";
import { harness, until } from "../../testing/harness.ts";
import { writeHeld } from "../../testing/instant-fixtures.ts";
import { fetchChecked, readWholeFeed } from "../../testing/openapi-client.ts";
import { longestRemittance, uetrAt, writeFile } from "../../testing/pacs008-fixtures.ts";
import {
  startPushing,
  startWebhookServer,
  type WebhookAnswer,
  type WebhookCall,
} from "../../testing/webhook-server.ts";

const it = harness({ euro: { confirmInstant: true } });
const [honest, hostile, , payee] = BANKS;
const patiently = { timeout: 30_000 };
const never = new Promise<number>(() => {});
let paid = 0;

async function pay(bic: string, count = 1, { after = "", write = writeFile as typeof writeHeld } = {}) {
  const uetrs = Array.from({ length: count }, () => uetrAt(++paid));
  const payments = uetrs.map((uetr) => ({ uetr, amount: "0.01", debtorAgent: bic, after }));
  const file = write({ messageId: `F-${paid}`, instructingAgent: bic, payments });
  expect((await it.post(file, { "x-institution": bic })).status).toBe(200);
  await it.caughtUp();
  return uetrs;
}

/** Gives the payee a webhook without a cursor. `taken` has the requests that it has answered with 204. */
async function configure(answer: WebhookAnswer, settings = {}) {
  const taken: WebhookCall[] = [];
  const server = await startWebhookServer(async (call, response) => {
    const status = await answer(call, response);
    if (status === 204) taken.push(call);
    return status;
  });
  onTestFinished(server.close);
  const url = `${server.url.replace("//", "//bank:hunter2@")}?token=hunter2`;
  const webhook = { url, requestsUrl: url, secretFile: join(it.folder, "secret"), maxOpenRequests: 8 };
  const restart = (more = {}) => it.restartPayee({ webhook, ...settings, ...more });
  await restart();
  return { taken, restart, close: server.close, uetrs: () => taken.flatMap(({ data }) => data.uetrs) };
}

async function receive(answer: WebhookAnswer, settings = {}) {
  const bank = await configure(answer, settings);
  await startPushing(it.base);
  return bank;
}

const read = async (path: string) => (await it.get(path, payee)).json();
const status = () => read(`/institutions/${payee}/webhook`);
const feedStatus = async () => (await status()).feeds[0];
const stoppedMetric = async (feed = "feed") =>
  (await it.metrics()).match(`\ngateway_webhook_stopped{bic="${payee}",feed="${feed}",shard=""} (.)`)?.[1];
async function replay(query: string, headers = {}): Promise<number> {
  const request = { method: "POST", headers: { "x-institution": payee, ...headers } };
  return (await fetchChecked(`${it.base}/institutions/${payee}/webhook/replay?${query}`, request)).status;
}

test("a file of 2,000 payments comes in requests of at most 100 kB, which have the feed's entries", async () => {
  const bank = await receive(({ body }) => (Buffer.byteLength(body) > 100_000 ? 500 : 204));
  const uetrs = await pay(hostile, 2_000);
  await until(() => bank.uetrs().length >= uetrs.length);
  expect(bank.uetrs()).toEqual(uetrs);
  expect(bank.taken.map(({ data }) => data)).toEqual(await it.feedOf(payee));
});

const refusing =
  (code: number): WebhookAnswer =>
  ({ entryPath }, response) => {
    response.setHeader("x-entry-fetched", "true");
    return entryPath ? 204 : code;
  };

test.for([
  ["is larger than a request", longestRemittance, refusing(500)],
  ["gets 413", "", refusing(413)],
  ["a firewall refuses", "", refusing(403)],
] as const)("a payment or request that %s comes with the path of its XML", async ([, after, answer]) => {
  const { taken } = await receive(answer);
  for (const [feed, write] of [
    ["feed", writeFile],
    ["requests", writeHeld],
  ] as const) {
    await pay(hostile, feed === "feed" ? 3 : 1, { after, write });
    const entries = await it.feedOf(payee, "?wait=10", feed);
    await until(() => taken.length >= Math.max(1, entries.length));
    for (const [at, { type, data, entryPath = "" }] of taken.splice(0).entries()) {
      expect([type, data]).toEqual([`${feed}.entry`, { ...entries[at], xml: "" }]);
      expect(await read(entryPath)).toEqual(entries[at]);
      expect(await read(entryPath.replace(data.messageId, "OTHER"))).toMatchObject({ status: 404 });
    }
  }
});

test.for([
  ["follows other faults", [500, 500, 403]],
  ["is not about its content", [403, 403, 403]],
] as const)("a payment keeps its XML after a 403 that %s", async ([, statuses]) => {
  let calls = 0;
  const { taken } = await receive(() => statuses[calls++] ?? 204);
  await pay(honest);
  await expect.poll(() => [taken.at(-1)?.data], patiently).toEqual(await it.feedOf(payee));
});

test("a receiver that ignores entryPath is told so, and loses no payment", async () => {
  const bank = await receive(() => 204);
  await pay(hostile, 1, { after: longestRemittance });
  const [other] = await pay(honest);
  await expect.poll(bank.uetrs, patiently).toContain(other);
  const lastError = { reason: expect.stringContaining("x-entry-fetched"), from: hostile };
  await expect.poll(feedStatus, patiently).toMatchObject({ state: "failing", backlog: { entries: 1 }, lastError });
  await bank.restart({ maxEntryBytes: 2 ** 20 });
  const [whole] = await it.feedOf(payee, "?wait=10");
  await until(() => bank.taken.some(({ data }) => data.xml === whole!.xml));
});

test("a sender whose entries are refused delays only itself, also beyond its queue and across a restart", async () => {
  let refused: string = hostile;
  const bank = await receive(({ data }) => (data.from === refused ? 422 : 204), { maxEntryBytes: 2 ** 20 });
  const stuck: string[] = [];
  // Twelve megabytes, of which a queue takes eight.
  for (let file = 0; file < 3; file++) stuck.push(...(await pay(hostile, 5, { after: longestRemittance })));
  const passed = await pay(honest);
  await until(() => bank.taken.length === 1);
  await bank.restart();
  passed.push(...(await pay(honest)));
  await until(() => bank.taken.length === 2);
  const lastError = { reason: "HTTP 422", from: hostile };
  await expect.poll(feedStatus, patiently).toMatchObject({ state: "failing", backlog: { entries: 15 }, lastError });
  expect(await it.metrics()).toContain(`_backlog_entries{bic="${payee}",feed="feed",shard=""} 15`);
  refused = "";
  await expect.poll(feedStatus, patiently).toMatchObject({ state: "current", backlog: { entries: 0 } });
  // A block may have a file's messages in any order.
  const inOrder = (await readWholeFeed(it.base, payee, "feed")).flatMap(({ uetrs }) => uetrs);
  expect(bank.uetrs()).toEqual([...passed, ...stuck.sort((a, b) => inOrder.indexOf(a) - inOrder.indexOf(b))]);
});

test("a refused entry whose block is pruned delays only its sender, also after a restart", async () => {
  const bank = await receive(({ data }) => (data.from === hostile ? 422 : 204));
  await pay(hostile);
  const passed = await pay(honest);
  await until(() => bank.taken.length === 1);
  it.swarm.validator.keptFrom = it.swarm.height;
  await bank.restart();
  await expect.poll(async () => (await feedStatus()).lastError.reason, patiently).toContain("no longer kept");
  passed.push(...(await pay(honest)));
  await expect.poll(bank.uetrs, patiently).toEqual(passed);
  await expect.poll(feedStatus, patiently).toMatchObject({ state: "stopped", backlog: { entries: 1 } });
  expect((await feedStatus()).cursor).toContain(".");
});

test("a payment overtakes a file that comes payment by payment, and its cursor misses none of that", async () => {
  const bank = await receive(({ data }) => (data.from === hostile ? never : 204), { profile: "T2" });
  const bulk = await pay(hostile, 50);
  const single = await pay(honest);
  await expect.poll(bank.uetrs, patiently).toEqual(single);
  const rest = await it.feedOf(payee, `?wait=10&from=${bank.taken[0]!.data.cursor}`);
  expect(rest.map(({ uetrs }) => uetrs)).toEqual(bulk.map((uetr) => [uetr]));
});

test("a sender whose decision requests hang gets half of the open ones", async () => {
  let hanging = 0;
  const bank = await receive(({ data }) => (data.from === hostile && ++hanging ? never : 204));
  await pay(hostile, 50, { write: writeHeld });
  await until(() => hanging >= 4);
  const asked = await pay(honest, 10, { write: writeHeld });
  await until(() => bank.taken.length === asked.length);
  expect(hanging).toBe(4);
});

test("a receiver that lowers its limit in the middle of a file gets each payment once", async () => {
  let calls = 0;
  const bank = await receive(({ body }) => (++calls === 1 || body.length < 16_000 ? 204 : 500));
  const uetrs = await pay(honest, 200);
  await until(() => calls > 1);
  await bank.restart({ maxEntryBytes: 16_000 });
  await expect.poll(bank.uetrs, patiently).toEqual(uetrs);
  expect(new Set(bank.taken.map(({ headers }) => headers["webhook-id"])).size).toBe(bank.taken.length);
});

test("a replay repeats entries under their ids, and takes only the bank's own request with a true cursor", async () => {
  expect([(await status()).status, await replay("from=0")]).toEqual([404, 404]);
  const { taken, uetrs } = await receive(() => 204);
  await pay(honest, 200);
  await until(() => uetrs().length === 200);
  const [first, ...rest] = taken.splice(0);
  const { cursor } = first!.data;
  const refused = {
    "": 400,
    "from=x": 400,
    [`from=${cursor}000`]: 400,
    "from=00000000-1": 410,
    "from=0&feed=netting": 404,
  };
  for (const [query, code] of Object.entries(refused)) expect(await replay(query), query).toBe(code);
  expect(await replay("from=0", { "x-institution": hostile })).toBe(403);
  expect(await replay("from=0", { origin: it.base })).toBe(403);
  expect(await replay(`from=${cursor}`)).toBe(202);
  const summarize = ({ headers, body }: WebhookCall) => [headers["webhook-id"], body];
  await expect.poll(() => taken.map(summarize), patiently).toEqual(rest.map(summarize));
});

test("after a replay that skips a sender's entry, the status has the cursor that brings it back", async () => {
  let refused: string = hostile;
  const bank = await receive(({ data }) => (data.from === refused ? 422 : 204));
  const stuck = await pay(hostile);
  await pay(honest);
  await until(() => bank.taken.length === 1);
  expect(await replay(`from=${bank.taken[0]!.data.cursor}`)).toBe(202);
  expect((await feedStatus()).lastError.reason).toBe("HTTP 422");
  expect(await replay(`from=${(await it.feedOf(payee)).at(-1)!.cursor}`)).toBe(202);
  await expect.poll(feedStatus, patiently).toMatchObject({ state: "current" });
  const { reason } = (await feedStatus()).lastError;
  expect(reason).toContain("may have skipped");
  refused = "";
  expect(await replay(`from=${reason.split(" ").at(-1)}`)).toBe(202);
  await expect.poll(bank.uetrs, patiently).toContain(stuck[0]);
});

test("the status of a webhook that is down has the reason, and nothing of its URL", async () => {
  (await receive(() => 204)).close();
  await pay(honest);
  await pay(honest, 1, { write: writeHeld });
  const error = { reason: "ECONNREFUSED", from: honest };
  await expect.poll(status, patiently).toMatchObject({ feeds: [{ lastError: error }, {}], lastRequestError: error });
  expect(JSON.stringify(await status())).not.toMatch(/hunter2|127\.0/);
});

test("a sender that reaches no validator does not call its webhook current", async () => {
  await receive(() => 204);
  await expect.poll(feedStatus, patiently).toMatchObject({ state: "current" });
  it.swarm.scriptAll({ getDirectory: () => Promise.reject(new Error("cut off")) });
  await expect.poll(feedStatus, patiently).toMatchObject({ state: "unknown" });
  it.swarm.scripts.clear();
  await expect.poll(feedStatus, patiently).toMatchObject({ state: "current" });
});

test("a webhook without a cursor stops and raises its metric, until a replay starts that feed", async () => {
  const before = await pay(honest);
  const bank = await configure(() => 204);
  const after = await pay(honest);
  await expect.poll(() => stoppedMetric(), patiently).toBe("1");
  expect((await status()).feeds).toEqual(["feed", "reports"].map((feed) => ({ feed, state: "stopped" })));
  expect(bank.taken).toEqual([]);
  expect(await replay("from=0")).toBe(202);
  await expect.poll(bank.uetrs, patiently).toEqual([...before, ...after]);
  await expect.poll(status, patiently).toMatchObject({ feeds: [{ state: "current" }, { state: "stopped" }] });
  expect([await stoppedMetric(), await stoppedMetric("reports")]).toEqual(["0", "1"]);
});

test("a webhook whose cursor is lost neither skips nor repeats, and goes on from the bank's own", async () => {
  const bank = await receive(() => 204);
  const paid = await pay(honest);
  await expect.poll(bank.uetrs, patiently).toEqual(paid);
  const dataDir = join(it.folder, "empty");
  await it.restart({ institutions: it.gateway.config.institutions, dataDir });
  paid.push(...(await pay(honest)));
  await expect.poll(() => stoppedMetric(), patiently).toBe("1");
  expect(bank.taken).toHaveLength(1);
  expect(await replay(`from=${bank.taken[0]!.data.cursor}`)).toBe(202);
  await expect.poll(bank.uetrs, patiently).toEqual(paid);
});

test("a webhook stops at a gap, and only the bank's replay skips it", async () => {
  const bank = await receive(() => 204);
  const first = await pay(honest);
  await expect.poll(bank.uetrs, patiently).toEqual(first);
  await it.restart();
  await pay(honest);
  const last = await pay(honest);
  it.swarm.validator.keptFrom = it.swarm.height;
  await bank.restart();
  const lastError = { reason: expect.stringContaining("no longer kept") };
  await expect.poll(feedStatus, patiently).toMatchObject({ state: "stopped", lastError });
  last.push(...(await pay(honest)));
  await bank.restart();
  await expect.poll(feedStatus, patiently).toMatchObject({ state: "stopped", lastError });
  expect([await stoppedMetric(), bank.uetrs()]).toEqual(["1", first]);
  expect(await replay(`from=${(await feedStatus()).lastError.reason.split(" ").at(-1)}`)).toBe(202);
  await expect.poll(bank.uetrs, patiently).toEqual([...first, ...last]);
  await expect.poll(() => stoppedMetric(), patiently).toBe("0");
});
