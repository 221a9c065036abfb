/** Feeds, webhooks and decisions of a gateway in front of a hub and two shards. */
import { connect } from "node:http2";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { Feed } from "../protocol/proto/gateway/v1/gateway_pb.js";
import { BANKS } from "./testing/directory-fixture.ts";
import { openFeed } from "./testing/grpc-client.ts";
import { harness, serveGateway, shardsOf, until } from "./testing/harness.ts";
import { outcomesIn, writeDecision, writeHeld } from "./testing/instant-fixtures.ts";
import { fetchChecked } from "./testing/openapi-client.ts";
import { uetrAt, writeFile } from "./testing/pacs008-fixtures.ts";
import { startPushing, startWebhookServer, type WebhookAnswer, type WebhookCall } from "./testing/webhook-server.ts";

const [first, second, third, payee] = BANKS;
const senders = { p1: first, p2: second, hub: third };
const it = harness({ shards: { p1: [first], p2: [second] }, euro: { confirmInstant: true } });
const asPayee = { "x-institution": payee };
const fail = () => Promise.reject(new Error("down"));
const uetrsOf = (entries: readonly { readonly uetrs: readonly string[] }[]) => entries.flatMap(({ uetrs }) => uetrs);

async function pay(home: keyof typeof senders, n: number, write = writeFile as typeof writeHeld, chain: string = home) {
  const bic = senders[home];
  const file = write({ messageId: `F-${n}`, instructingAgent: bic, payments: [{ uetr: uetrAt(n), debtorAgent: bic }] });
  expect((await it.submit(file, { "x-institution": bic })).status).toBe(202);
  await it.settleOn(chain);
}

const read = async (path: string, bic: string = payee) => (await it.get(`/institutions/${bic}/${path}`, bic)).json();

const replay = (from: string) =>
  fetchChecked(`${it.base}/institutions/${payee}/webhook/replay?feed=feed&from=${from}`, {
    method: "POST",
    headers: asPayee,
  });

/** Reads pages of one entry until it has this many. */
async function drain(count: number, from = "0", feed = "feed") {
  const entries = [];
  while (entries.length < count) {
    const page = await read(`${feed}?limit=1&wait=5&from=${from}`);
    entries.push(...page.entries);
    from = page.next;
  }
  return { entries, uetrs: uetrsOf(entries), from };
}

/** Makes blocks on a shard until the work is done. */
async function settling<T>(name: string, work: Promise<T>): Promise<T> {
  while (!(await Promise.race([work.then(() => true), delay(50, false)]))) await it.settleOn(name);
  return work;
}

async function receive(answer: WebhookAnswer) {
  const calls: WebhookCall[] = [];
  const server = await startWebhookServer((call, response) => {
    calls.push(call);
    return answer(call, response);
  });
  onTestFinished(server.close);
  const webhook = { url: server.url, requestsUrl: server.url, secretFile: join(it.folder, "secret") };
  await it.restartPayee({ webhook });
  await startPushing(it.base);
  const status = async () => (await read("webhook")).feeds[0];
  await expect.poll(status).toMatchObject({ state: "current" });
  return { calls, status, uetrs: () => uetrsOf(calls.map(({ data }) => data)) };
}

test("one cursor reads every chain once and in order, at any gateway, over HTTP and gRPC, without packets", async () => {
  for (const [at, home] of (["p1", "p2", "hub", "p1", "p2", "hub"] as const).entries()) await pay(home, at + 1);
  await it.swarm.relayAll();
  await it.allCaughtUp();
  expect(uetrsOf((await read("reports", first)).entries)).toEqual([1, 4].map(uetrAt));
  const start = await drain(2);
  await it.restart();
  const rest = await drain(4, start.from);
  const all = [...start.uetrs, ...rest.uetrs];
  for (const n of [1, 2, 3])
    expect(all.filter((uetr) => uetr === uetrAt(n) || uetr === uetrAt(n + 3))).toEqual([n, n + 3].map(uetrAt));
  expect(new Set([...start.entries, ...rest.entries].map(({ messageId }) => messageId)).size).toBe(6);
  expect(await read(`feed?from=${rest.from}`)).toEqual({ entries: [], next: expect.any(String) });

  const session = connect(`http://127.0.0.1:${it.served.grpcPort}`).on("error", () => {});
  onTestFinished(() => session.destroy());
  const call = openFeed(session, Feed.DELIVERIES, rest.entries.at(-1).cursor, asPayee);
  expect(await call.next()).toMatchObject({ caughtUp: true });
  await pay("p2", 7);
  const { entries } = await call.next();
  expect(uetrsOf(entries)).toEqual([uetrAt(7)]);
  expect((await read(`feed?from=${entries[0]!.cursor}`)).entries).toEqual([]);
});

test("a shard that is away or slow is named, holds up no other, and gets its turn", async () => {
  for (const [at, home] of (["p2", "p2", "p1"] as const).entries()) await pay(home, at + 1);
  await it.restart({ shards: shardsOf(it.swarm).slice(0, 1) });
  const page = await read("feed");
  expect([uetrsOf(page.entries), page.delayedChains]).toEqual([[uetrAt(3)], ["p2"]]);

  await it.restart();
  let fetches = 0;
  it.swarm.chain("p2").forgePrivate = async (content) => delay(600, content).finally(() => fetches++);
  const seen: string[] = [];
  let from = page.next;
  for (let n = 4; !seen.includes(uetrAt(2)); n++) {
    expect(n).toBeLessThan(40);
    await pay("p1", n);
    const next = await read(`feed?from=${from}`);
    if (n === 4) expect([uetrsOf(next.entries), next.delayedChains]).toEqual([[uetrAt(4)], ["p2"]]);
    seen.push(...uetrsOf(next.entries));
    from = next.next;
  }
  expect(fetches).toBeGreaterThan(0);
  expect(seen.filter((uetr) => uetr <= uetrAt(3))).toEqual([1, 2].map(uetrAt));
});

test("a restored shard alone is gone from the cursor", async () => {
  await pay("p1", 1);
  const backup = await it.swarm.chain("p1").validator.backup();
  await pay("p1", 2);
  await pay("p2", 3);
  const { from, entries } = await drain(3);
  expect(entries.map(({ shard }) => shard).sort()).toEqual(["p1", "p1", "p2"]);
  await pay("p2", 4);
  await it.swarm.chain("p1").restore(backup);
  await it.restart();
  const gone = await read(`feed?from=${from}`);
  expect(gone).toMatchObject({ status: 410, detail: expect.stringContaining("p1: the ledger was restored") });
  const undone = entries.filter(({ shard, height }) => shard === gone.shard && height > gone.restoredHeight);
  expect(uetrsOf(undone)).toEqual([uetrAt(2)]);
  expect((await drain(1, gone.from)).uetrs).toEqual([uetrAt(4)]);
});

test("a webhook gets every chain, also an added one, and is replayed from one cursor", async () => {
  const bank = await receive(({ entryPath, data }, response) => {
    response.setHeader("x-entry-fetched", "true");
    return entryPath || data.uetrs[0] !== uetrAt(3) ? 204 : 413;
  });
  await pay("p1", 2);
  await until(() => bank.calls.length === 1);
  await expect.poll(bank.status).toMatchObject({ state: "current" });
  const { cursor } = await bank.status();
  await pay("p2", 3);
  await until(() => bank.calls.length === 3);
  expect(await (await it.get(bank.calls[2]!.entryPath!, payee)).json()).toMatchObject({ uetrs: [uetrAt(3)] });
  expect((await read(`feed?from=${bank.calls[2]!.data.cursor}`)).entries).toEqual([]);

  await it.swarm.addShard("p3");
  await it.swarm.move("begin", third, "p3");
  await it.swarm.move("finish", third, "p3");
  await it.allCaughtUp();
  expect(await bank.status()).toMatchObject({ state: "unknown" });
  it.gateway.useValidators({ validators: it.swarm.validators, shards: shardsOf(it.swarm) });
  await it.allCaughtUp();
  await pay("hub", 4, writeFile, "p3");
  await until(() => bank.calls.length === 4);
  expect(bank.uetrs()).toEqual([2, 3, 3, 4].map(uetrAt));

  bank.calls.length = 0;
  expect((await replay(cursor)).status).toBe(202);
  await until(() => bank.calls.length === 3);
  expect(bank.uetrs().sort()).toEqual([3, 3, 4].map(uetrAt));
});

test("holds are listed together, and decided in their shard by a gateway that has not read them", async () => {
  await pay("p1", 1, writeHeld);
  await pay("p2", 2, writeHeld);
  const listed = [];
  for (let after: string | undefined = ""; after !== undefined;) {
    const response = await it.get(`/pending?limit=1&after=${after}`, payee);
    const page: { payments: { requestId: string }[]; next?: string } = await response.json();
    listed.push(...page.payments.map(({ requestId }) => requestId));
    after = page.next;
  }
  const { entries } = await drain(2, "0", "requests");
  expect(entries.map(({ messageId }) => messageId).sort()).toEqual(listed.toSorted());
  await it.restart();
  it.swarm.chain("p1").scriptAll({ findPending: fail });
  const decide = (messageId: string) => it.post(writeDecision({ messageId }), asPayee);
  expect(outcomesIn(await (await settling("p2", decide(listed[1]!))).text())).toBe("ACSC");
  expect((await decide(listed[0]!)).status).toBe(503);
});

test("a webhook's answer decides in the sender's shard", async () => {
  const bank = await receive(({ type, data }) =>
    type === "requests.entry" ? writeDecision({ messageId: data.messageId }) : 204,
  );
  await pay("p1", 1, writeHeld);
  await settling(
    "p1",
    until(() => bank.calls.some(({ type }) => type === "feed.entry")),
  );
  expect(await it.statusOf("F-1")).toMatchObject({ status: "ACSC" });
});

test("the status that follows ACWP goes from the creditor's home to the debtor", async () => {
  await pay("p1", 1, writeHeld);
  const [{ messageId }] = (await drain(1, "0", "requests")).entries;
  const answer = (status: string) => it.post(writeDecision({ messageId }).replace("ACCP", status), asPayee);
  expect((await settling("p1", answer("ACWP"))).status).toBe(200);
  expect((await settling("hub", answer("ACCC"))).status).toBe(200);
  expect((await read("feed?wait=5", first)).entries).toMatchObject([{ xml: expect.stringContaining("ACCC") }]);
});

test("a gateway that starts while the hub is down serves and pushes a shard's entries", async () => {
  const bank = await receive(() => 204);
  const { config } = it.gateway;
  await it.stop();
  it.swarm.scriptAll({ getDirectory: fail });
  const { gateway, port, close } = await serveGateway(config);
  await until(() => "files" in gateway.chains.named("p1") && gateway.chains.directory() !== undefined);
  const headers = { "x-institution": first, "content-type": "application/xml", prefer: "respond-async" };
  const base = `http://127.0.0.1:${port}`;
  expect((await fetch(`${base}/iso20022`, { method: "POST", body: writeFile(), headers })).status).toBe(202);
  await it.swarm.chain("p1").settle();
  const page = await (await fetch(`${base}/institutions/${payee}/feed?wait=5`, { headers: asPayee })).json();
  expect([uetrsOf(page.entries), page.delayedChains]).toEqual([[uetrAt(1)], expect.arrayContaining(["hub"])]);
  await until(() => bank.calls.length > 0);
  await close();
  it.swarm.scripts.clear();
  await it.start();
});

test("a fenced file has no report, until it is executed in its new home", async () => {
  const thaw = Promise.withResolvers<never>();
  thaw.promise.catch(() => {});
  const chains = ["hub", "p1", "p2"].map((name) => it.swarm.chain(name));
  for (const chain of chains) chain.scriptAll({ getDirectory: () => thaw.promise });
  await it.swarm.move("begin", first, "p2");
  const file = writeFile();
  expect((await it.submit(file)).status).toBe(202);
  await it.swarm.chain("p1").settle();
  for (const chain of chains) chain.scripts.clear();
  thaw.reject(new Error("ask again"));
  await it.allCaughtUp();
  await it.settleOn("p1");
  const fenced = await read("reports", first);
  expect(fenced.entries).toEqual([]);

  await it.swarm.move("finish", first, "p2");
  await it.allCaughtUp();
  expect((await it.submit(file)).status).toBe(202);
  await it.settleOn("p2");
  const { entries } = await read(`reports?wait=5&from=${fenced.next}`, first);
  expect(entries).toMatchObject([{ shard: "p2", xml: expect.stringContaining("ACSC") }]);
});

test("feed and webhook replay answer 410 for a newer shard's pruned blocks, and cursor `0` skips them", async () => {
  await pay("hub", 1);
  const { next } = await read("feed");
  await it.swarm.addShard("p3");
  for (const step of ["begin", "finish"] as const) await it.swarm.move(step, third, "p3");
  await it.restart();
  await it.allCaughtUp();
  await pay("hub", 2, writeFile, "p3");
  await it.swarm.chain("p3").prune();
  await pay("hub", 3, writeFile, "p3");
  await it.restart();
  await it.allCaughtUp();
  const gone = await read(`feed?from=${next}`);
  const isGone = { status: 410, detail: expect.stringMatching(/^p3: blocks 1 to/) };
  expect(gone).toMatchObject(isGone);
  expect((await drain(1, gone.from)).uetrs).toEqual([uetrAt(3)]);
  expect((await drain(2)).uetrs.toSorted()).toEqual([1, 3].map(uetrAt));

  await receive(() => 204);
  expect(await (await replay(next)).json()).toMatchObject(isGone);
  for (const from of [gone.from, "0"]) expect((await replay(from)).status).toBe(202);
});

test("a sender that cannot read a shard calls the webhook's state unknown, and the shard unusable", async () => {
  await receive(() => 204);
  const { config } = it.gateway;
  await it.stop();
  it.swarm.chain("p1").scriptAll({ getDirectory: fail });
  const { gateway, port, close } = await serveGateway(config);
  const get = (path: string) => fetch(`http://127.0.0.1:${port}${path}`, { headers: asPayee });
  const metrics = async () => (await gateway.metrics.scrape()).text;
  const isPushing = async () => /^gateway_webhook_lag_blocks.*"feed".*"p2"/m.test(await metrics());
  await expect.poll(isPushing).toBe(true);
  const answer = await get(`/institutions/${payee}/webhook`);
  expect((await answer.json()).feeds[0].state).toBe("unknown");
  const usable = async () => (await metrics()).match(/(?<=^gateway_shard_usable).*/gm);
  await expect.poll(usable).toEqual(['{shard="p1"} 0', '{shard="p2"} 1']);
  await close();
  it.swarm.chain("p1").scripts.clear();
  await it.start();
});

test("a webhook sees a shard's restore in that part of the cursor, and the feed then says what to reverse", async () => {
  const { calls, uetrs } = await receive(() => 204);
  const restore = await it.backUp("p1");
  await pay("p1", 1);
  await until(() => uetrs().length === 1);
  const trusting = it.swarm.chain("p1").validator.peer.chainId;
  await restore();
  await it.swarm.govern({ kind: "set-link", name: "p1", trusting, peer: it.swarm.chain("p1").validator.peer });
  await it.swarm.relay("hub", "p1");
  await it.swarm.relayAll();
  await it.restartPayee({ webhook: it.gateway.config.institutions.at(-1)!.webhook });
  await pay("p1", 1);
  await until(() => uetrs().length === 2);
  const [undone, again] = calls.map(({ data }) => data.cursor);
  const prefixOf = (cursor = "") => /_p1\.(\w+)/.exec(cursor)![1];
  expect(prefixOf(again)).not.toBe(prefixOf(undone));
  expect(await read(`feed?from=${undone}`)).toMatchObject({ status: 410, shard: "p1" });
});
