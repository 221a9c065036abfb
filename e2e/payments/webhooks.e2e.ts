/** The quickstart with three gateways, a bank in the EU, and two webhooks in its ValidatorSwarm. */

import { randomUUID } from "node:crypto";
import { pino } from "pino";
import { expect } from "vitest";
import { readHistory } from "../../gateway/chain/block-history.ts";
import { archiveScope } from "../../gateway/chain/message-lookup.ts";
import { readPayment } from "../../gateway/chain/payment-lookup.ts";
import { RecentBlocks } from "../../gateway/chain/recent-blocks.ts";
import { connectValidators, fetchDirectory } from "../../gateway/chain/validator-client.ts";
import { MessageReader } from "../../gateway/outcomes/message-reader.ts";
import { SentMessages } from "../../gateway/outcomes/sent-messages.ts";
import { createMetrics } from "../../gateway/runtime/metrics.ts";
import { outcomesIn, writeDecision, writeInstant } from "../../gateway/testing/instant-fixtures.ts";
import { startWebhookServer, type WebhookCall } from "../../gateway/testing/webhook-server.ts";
import { configMaps, leases, secrets } from "../../operator/kube/kinds.ts";
import { messageIdHash } from "../../protocol/codec/payment-message.ts";
import { paymentFile } from "../../testkit/bank/payments.ts";
import { lazy, scenario, step, useCleanup, useSwarm } from "../../testkit/scenario.ts";
import { startNginx } from "../../testkit/servers/nginx.ts";
import { frankfurt, newYork, singapore, stockholm } from "../../testkit/swarm/manifests.ts";
import type { Swarm } from "../../testkit/swarm/swarm.ts";
import { eventually } from "../../testkit/wait.ts";
import { installVerifiers } from "./webhook-libraries/verifiers.ts";

const defer = useCleanup();
const { signal } = new AbortController();
/** Cursors of the acknowledged deliveries. */
const pushed: string[] = [];
let isDown = false;
const webhook = await startWebhookServer(({ type, data }) => {
  if (isDown) return 503;
  if (type === "feed.entry") pushed.push(data.cursor);
  return 204;
});
defer(webhook.close);

/** Singapore is behind nginx, and accepts each instant payment whose request passes `checkRequest`. */
const proxied: WebhookCall[] = [];
let checkRequest: ((call: WebhookCall) => Promise<void>) | undefined;
const backend = await startWebhookServer(async (call) => {
  proxied.push(call);
  if (call.type !== "requests.entry") return 204;
  await checkRequest?.(call);
  return writeDecision({ messageId: call.data.messageId });
});
defer(backend.close);
const nginx = await startNginx(new URL(backend.url).origin);
defer(async () => nginx[Symbol.asyncDispose]());
const verifiers = installVerifiers();

const institutions = [
  { bic: frankfurt, zone: "EU" },
  { bic: stockholm, webhook: { url: webhook.url } },
  { bic: singapore, webhook: { url: `${nginx.url}/entry`, requestsUrl: `${nginx.url}/decide` } },
];
const shared = useSwarm("quickstart", { gateway: { replicas: 3, institutions } });
const ordinals = [0, 1, 2];

async function payTenThroughEach(swarm: Swarm, gateways: readonly number[]): Promise<void> {
  const runs = gateways.map((at) => swarm.bank(frankfurt).at(at).pay(stockholm, { count: 10 }));
  await Promise.all(runs.map((payments) => payments.accepted()));
}

/** Waits until the Lease has the newest cursor, then compares the deliveries with every gateway's feed. */
async function expectDeliveries(swarm: Swarm, count: number): Promise<void> {
  const placeOf = (cursor = "") => Number(cursor.split("-")[1]);
  await eventually(async () => {
    expect(pushed).toHaveLength(count);
    const { metadata } = await swarm.objects.get(leases, "quickstart-webhooks");
    const saved = JSON.parse(Object.values(metadata.annotations ?? {})[0] ?? "{}");
    expect(placeOf(saved[`${stockholm}/feed`].cursor)).toBeGreaterThanOrEqual(placeOf(pushed.at(-1)));
    for (const at of ordinals)
      expect((await swarm.bank(stockholm).at(at).feed()).map(({ cursor }) => cursor)).toEqual(pushed);
  });
}

/** Returns the ordinal of the one gateway that holds the Lease. */
async function senderOf(swarm: Swarm): Promise<number> {
  const sending = await Promise.all(swarm.gateways().map((each) => each.metric("gateway_webhook_sender")));
  expect(sending.toSorted()).toEqual([0, 0, 1]);
  return sending.indexOf(1);
}

const paid = step("thirty payments through three gateways are pushed once each", async () => {
  const swarm = await shared();
  await swarm.bank(stockholm).startWebhook();
  await payTenThroughEach(swarm, ordinals);
  await expectDeliveries(swarm, 30);
});

scenario("the gateways run in the EU, and have no volume", async () => {
  await paid();
  const swarm = await shared();
  for (const gateway of swarm.gateways()) {
    expect(swarm.observer.pod(gateway.name)).toMatchObject({ spec: { nodeName: expect.stringContaining("eu-") } });
    expect(JSON.stringify(swarm.observer.pod(gateway.name))).not.toContain("persistentVolumeClaim");
  }
});

const replaced = step("after the sender is killed, nothing is repeated or left out", async () => {
  await paid();
  const swarm = await shared();
  const sender = await senderOf(swarm);
  await swarm.gateway(sender).hold();
  await payTenThroughEach(swarm, ordinals.toSpliced(sender, 1));
  await swarm.gateway(sender).release();
  await expectDeliveries(swarm, 50);
});

const recovered = step(
  "a failing webhook shows at every gateway, and outlasts the loss of its Lease and sender",
  async () => {
    await replaced();
    const swarm = await shared();
    isDown = true;
    await payTenThroughEach(swarm, [0]);
    const failing = { state: "failing", backlog: { entries: 10 }, lastError: { reason: "HTTP 503", from: frankfurt } };
    for (const at of ordinals)
      await eventually(async () => {
        const { feeds } = await swarm.bank(stockholm).at(at).get(`/institutions/${stockholm}/webhook`);
        expect(feeds[0]).toMatchObject(failing);
      });
    const { stdout } = await swarm.cli("bank", "webhook", "status", stockholm);
    expect(stdout).toMatch(/feed +failing +10 .*Last error of feed: HTTP 503/s);

    const sender = await senderOf(swarm);
    await swarm.gateway(sender).hold();
    await swarm.objects.delete(leases, "quickstart-webhooks");
    isDown = false;
    // Only the two gateways that still run have the cursor.
    await swarm.gateway(sender).release();
    await expectDeliveries(swarm, 60);
  },
);

const restarted = step("with its Lease and every gateway lost, a webhook waits for the bank's cursor", async () => {
  await recovered();
  const swarm = await shared();
  await Promise.all(swarm.gateways().map((each) => each.hold()));
  await swarm.objects.delete(leases, "quickstart-webhooks");
  await Promise.all(swarm.gateways().map((each) => each.release()));
  await payTenThroughEach(swarm, [0]);
  await eventually(async () => {
    const sender = swarm.gateway(await senderOf(swarm));
    expect(await sender.metric("gateway_webhook_stopped", `bic="${stockholm}",feed="feed"`)).toBe(1);
  });
  expect((await swarm.cli("bank", "webhook", "status", stockholm)).stdout).toMatch(/feed +stopped/);
  expect(pushed).toHaveLength(60);
  const replay = await swarm.cli("bank", "webhook", "replay", stockholm, "--from", pushed.at(-1)!);
  expect(replay).toMatchObject({ code: 0 });
  await expectDeliveries(swarm, 70);
});

scenario("a webhook is replayed through a gateway that does not send it, and by the command", async () => {
  await restarted();
  const swarm = await shared();
  const bank = swarm.bank(stockholm).at(((await senderOf(swarm)) + 1) % 3);
  pushed.length = 40;
  const path = `/institutions/${stockholm}/webhook/replay?from=${pushed.at(-1)}`;
  expect(await bank.send(path, { method: "POST" })).toMatchObject({ status: 202 });
  await expectDeliveries(swarm, 70);
  const replay = (cursor: string) => swarm.cli("bank", "webhook", "replay", stockholm, "--from", cursor);
  expect((await replay(`${pushed[0]}0000`)).stderr).toContain("beyond the chain");
  pushed.length = 0;
  expect(await replay("0")).toMatchObject({ code: 0 });
  await expectDeliveries(swarm, 70);
});

const startSingapore = lazy(async () => (await shared()).bank(singapore).startWebhook());

/** Pays Singapore by SCT Inst, and returns the UETR. Rejects unless that settles. */
async function payInstantly(swarm: Swarm): Promise<string> {
  await startSingapore();
  const uetr = randomUUID();
  const payments = [{ uetr, amount: "1.00", debtorAgent: newYork, creditorAgent: singapore, debtorName: "Åsa Öberg" }];
  const file = writeInstant({ messageId: uetr.replaceAll("-", ""), instructingAgent: newYork, payments });
  expect(outcomesIn((await swarm.bank(newYork).post(file, "?wait=30")).body)).toBe("ACSC");
  return uetr;
}

scenario("behind nginx, a file of 8,000 payments arrives once while no instant payment times out", async () => {
  const swarm = await shared();
  const delivered = () => proxied.flatMap(({ type, data }) => (type === "feed.entry" ? data.uetrs : []));
  const instant = [await payInstantly(swarm)];
  const file = paymentFile(frankfurt, singapore, { count: 8_000, cents: 1 });
  async function payMeanwhile(): Promise<void> {
    while (!delivered().includes(file.uetrs.at(-1)!)) instant.push(await payInstantly(swarm));
  }
  const sendFile = async () => expect((await swarm.bank(frankfurt).post(file.xml)).status).toBe(200);
  await Promise.all([sendFile(), payMeanwhile(), payMeanwhile()]);
  const paid = [...file.uetrs, ...instant];
  await eventually(() => expect(delivered().length).toBeGreaterThanOrEqual(paid.length));
  expect(delivered().sort()).toEqual(paid.sort());
  expect(proxied.filter(({ entryPath }) => entryPath)).toEqual([]);
  expect(new Set(nginx.statuses())).toEqual(new Set([200, 204]));
  // The proxy would have refused the file in one piece.
  expect((await fetch(nginx.url, { method: "POST", body: file.xml })).status).toBe(413);
  const sizes = proxied.filter(({ data }) => data.from === frankfurt).map(({ body }) => Buffer.byteLength(body));
  expect(Math.max(...sizes)).toBeLessThanOrEqual(100_000);
  return `${sizes.length} requests of up to ${Math.max(...sizes)} bytes, and ${instant.length} instant payments`;
});

scenario("the Standard Webhooks libraries accept requests and deliveries, and refuse altered ones", async () => {
  const swarm = await shared();
  const secret = (await swarm.objects.read(secrets, "quickstart-institutions", `${singapore}.webhook`)).trim();
  checkRequest = (call) => verifiers.python(secret, call);
  const uetr = await payInstantly(swarm);
  checkRequest = undefined;
  const callOf = (feed: string) =>
    proxied.find(({ type, data }) => type === `${feed}.entry` && data.uetrs.includes(uetr))!;
  await eventually(() => expect(callOf("feed")).toBeDefined());
  const altered = { ...callOf("feed"), body: callOf("feed").body.replace("Åsa", "Äsa") };
  for (const verify of Object.values(verifiers)) {
    await verify(secret, callOf("requests"));
    await verify(secret, callOf("feed"));
    await expect(verify(secret, altered)).rejects.toThrow(/no matching signature/i);
  }
});

scenario("the archiver alone gives a gateway the same entries and statuses as validators do", async () => {
  const swarm = await shared();
  const { xml, messageId, uetrs } = paymentFile(stockholm, frankfurt);
  const uetr = uetrs[0]!;
  await swarm.bank(stockholm).post(xml);
  const config = JSON.parse(await swarm.objects.read(configMaps, "quickstart-gateway", "config.json"));
  const connections = connectValidators({ ...config, validatorTls: swarm.tlsFiles }, pino(), createMetrics());
  defer(connections.close);
  const chain = (await fetchDirectory(connections.validators, 10_000))!;
  const scope = { ...connections, directory: chain, institution: chain.institution(stockholm)!, timeoutMs: 10_000 };
  const [archive, validators] = [archiveScope(scope)!, { ...scope, archives: [] }];
  await eventually(async () => expect(await readPayment(archive, "sent", { uetr }, 0)).toMatchObject({ reason: 0 }));
  const { height } = Object(await readPayment(validators, "sent", { uetr }, 0));
  const recent = new RecentBlocks();
  recent.skipTo(height, 0);
  const read = async (lookups: typeof archive, history: typeof archive) => {
    const blocks = [];
    for (let from = 1, pages = 0; from <= height && pages < 20; pages++) {
      const page = await readHistory(history, recent, from, signal);
      blocks.push(...page.blocks.map((block) => [block.height, block.time, block.messages]));
      from = page.last + 1;
    }
    const received = await readPayment(
      { ...lookups, institution: chain.institution(frankfurt)! },
      "received",
      { uetr },
      0,
    );
    const unknown = await readPayment(lookups, "sent", { uetr: randomUUID() }, 0);
    const messages = new MessageReader({ scopeOf: () => lookups, recent, sent: new SentMessages() });
    const message = await messages.find(lookups, messageIdHash(messageId), 0);
    const { time, content } = Object(typeof message === "object" && (await messages.open(lookups, message)));
    return { blocks, received, unknown, time, content };
  };
  const archived = await read(archive, { ...scope, validators: [] });
  expect(archived).toMatchObject({
    content: { payments: [{ uetr }] },
    blocks: expect.arrayContaining([expect.anything()]),
  });
  expect(archived).toEqual(await read(validators, validators));
});
