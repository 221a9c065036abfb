/** The quickstart with three gateways, a bank in the EU, and a webhook in its ValidatorSwarm. */
import { randomUUID } from "node:crypto";
import { globSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { pino } from "pino";
import { beforeAll, expect } from "vitest";
import type { Devnet } from "../../devnet/devnet.ts";
import { readHistory } from "../../gateway/chain/block-history.ts";
import { archiveScope } from "../../gateway/chain/message-lookup.ts";
import { readPayment } from "../../gateway/chain/payment-lookup.ts";
import { RecentBlocks } from "../../gateway/chain/recent-blocks.ts";
import { connectValidators, fetchDirectory } from "../../gateway/chain/validator-client.ts";
import { createLeaseClient } from "../../gateway/runtime/lease-client.ts";
import { createMetrics } from "../../gateway/runtime/metrics.ts";
import { rebuildFile } from "../../gateway/submission/rebuild-file-from-chain.ts";
import { writeFile } from "../../gateway/testing/pacs008-fixtures.ts";
import { startWebhookServer } from "../../gateway/testing/webhook-server.ts";
import { configMaps, pods } from "../../operator/kube/kinds.ts";
import { pathOf } from "../../operator/kube/object-types-and-accessors.ts";
import { scenario, useCleanup, useLogDirectory } from "../../testkit/scenario.ts";
import { startQuickstart } from "../faults/rollouts/harness.ts";

const directory = useLogDirectory("webhooks-");
const defer = useCleanup();
const [frankfurt, stockholm] = ["QSWADEFFXXX", "QSWDSESSXXX"];
const portBase = 25_600;
const gateways = [0, 1, 2].map((n) => `quickstart-gateway-${n}`);
const patience = { timeout: 180_000, interval: 200 };
const { signal } = new AbortController();
/** Cursors of the acknowledged deliveries. */
const pushed: string[] = [];
let devnet: Devnet;

beforeAll(async () => {
  const { url, close } = await startWebhookServer(({ headers }) => {
    pushed.push(String(headers["x-feed-cursor"]));
    return 204;
  });
  defer(close);
  const institutions = [
    { bic: frankfurt, zone: "EU" },
    { bic: stockholm, webhook: { url } },
  ];
  devnet = await startQuickstart(
    { portBase, directory, direct: true, signal },
    { gateway: { replicas: 3, institutions } },
  );
  defer(devnet.close);
});

function call(gateway: string, bic: string, path: string, body?: string): Promise<Response> {
  const { ports } = JSON.parse(readFileSync(join(directory, "ports.json"), "utf8"));
  const base =
    gateway === gateways[0] ? devnet.view.endpoints.gateway : `http://127.0.0.1:${ports[`${gateway} clients`]}`;
  const headers = { "x-institution": bic, "content-type": "application/xml" };
  return fetch(new URL(path, base), { headers, ...(body && { method: "POST", body }) });
}

async function payTwenty(through: readonly string[]): Promise<void> {
  for (let n = 0; n < 20; n++) {
    const body = writeFile({ messageId: randomUUID().slice(1), payments: [{ uetr: randomUUID() }] });
    await expect
      .poll(async () => (await call(through[n % through.length]!, frankfurt, "/iso20022", body)).status, patience)
      .toBe(202);
  }
}

/** Waits until the Lease has the newest cursor, then compares the deliveries with every gateway's feed. */
async function expectDeliveries(count: number): Promise<void> {
  await expect.poll(() => pushed.length, patience).toBeGreaterThanOrEqual(count);
  const lease = createLeaseClient({ ...devnet.cluster, name: "quickstart-webhooks" });
  const placeOf = (cursor = "") => Number(cursor.split("-")[1]);
  const saved = async () => JSON.parse(Object.values((await lease.read()).metadata.annotations ?? {})[0] ?? "{}");
  await expect
    .poll(async () => placeOf((await saved())[`${stockholm}/feed`]), patience)
    .toBeGreaterThanOrEqual(placeOf(pushed.at(-1)));
  for (const gateway of gateways) {
    const feed = async () => (await call(gateway, stockholm, `/institutions/${stockholm}/feed`)).text();
    await expect.poll(async () => (await feed()).match(/(?<="cursor":")[^"]+/g), patience).toEqual(pushed);
  }
}

const filesOf = (gateway: string) => globSync(join(devnet.view.layout.volumes, `data-${gateway}`, "*"));

scenario("twenty payments through three gateways are pushed once each", async () => {
  await payTwenty(gateways);
  await expectDeliveries(20);
});

scenario("the gateways run in the EU, and their volumes have no name or IBAN", async () => {
  const { api, namespace } = devnet.cluster;
  for (const gateway of gateways) {
    const pod = await api("test").request({
      method: "GET",
      path: pathOf(pods, namespace, gateway),
      signal,
      deadlineMs: 10_000,
    });
    expect(pod).toMatchObject({ body: { spec: { nodeName: expect.stringContaining("eu-") } } });
    const stores = filesOf(gateway).filter((file) => file.includes(".sqlite"));
    expect(stores).not.toEqual([]);
    for (const file of stores) expect(/Mustermann|DE8937/.test(readFileSync(file, "latin1"))).toBe(false);
  }
});

scenario("after the sender is killed and its volume lost, nothing is repeated or left out", async () => {
  const metrics = await Promise.all(gateways.map(async (each) => (await call(each, frankfurt, "/metrics")).text()));
  const senders = gateways.filter((_, at) => /^gateway_webhook_sender.* 1$/m.test(metrics[at]!));
  expect(senders).toHaveLength(1);
  const revive = devnet.killAndHold(senders);
  for (const file of senders.flatMap(filesOf)) rmSync(file, { force: true });
  await payTwenty(gateways.filter((each) => !senders.includes(each)));
  revive();
  await expectDeliveries(40);
});

scenario("the archiver alone gives a gateway the same entries and statuses as validators do", async () => {
  const [uetr, { api, namespace }] = [randomUUID(), devnet.cluster];
  const payments = [{ uetr, debtorAgent: stockholm, creditorAgent: frankfurt }];
  await call(gateways[0]!, stockholm, "/iso20022", writeFile({ instructingAgent: stockholm, payments }));
  const path = pathOf(configMaps, namespace, "quickstart-gateway");
  const { body } = Object(await api("test").request({ method: "GET", path, signal, deadlineMs: 10_000 }));
  const connections = connectValidators(JSON.parse(body.data["config.json"]), pino(), createMetrics());
  defer(connections.close);
  const chain = (await fetchDirectory(connections.validators, 10_000))!;
  const scope = { ...connections, directory: chain, institution: chain.institution(stockholm)!, timeoutMs: 10_000 };
  const [archive, validators] = [archiveScope(scope)!, { ...scope, archives: [] }];
  await expect.poll(() => readPayment(archive, "sent", { uetr }, 0), patience).toMatchObject({ reason: 0 });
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
    return { blocks, received, unknown, file: await rebuildFile(lookups, "FILE-1", () => true) };
  };
  const archived = await read(archive, { ...scope, validators: [] });
  expect(archived).toMatchObject({ file: { total: 1 }, blocks: expect.arrayContaining([expect.anything()]) });
  expect(archived).toEqual(await read(validators, validators));
});
