/** The quickstart with three gateways, a bank in the EU, and a webhook in its ValidatorSwarm. */
import { randomUUID } from "node:crypto";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { pino } from "pino";
import { expect } from "vitest";
import { readHistory } from "../../gateway/chain/block-history.ts";
import { archiveScope } from "../../gateway/chain/message-lookup.ts";
import { readPayment } from "../../gateway/chain/payment-lookup.ts";
import { RecentBlocks } from "../../gateway/chain/recent-blocks.ts";
import { connectValidators, fetchDirectory } from "../../gateway/chain/validator-client.ts";
import { createMetrics } from "../../gateway/runtime/metrics.ts";
import { rebuildFile } from "../../gateway/submission/rebuild-file-from-chain.ts";
import { startWebhookServer } from "../../gateway/testing/webhook-server.ts";
import { configMaps, leases } from "../../operator/kube/kinds.ts";
import { paymentFile } from "../../testkit/bank/payments.ts";
import { scenario, step, useCleanup, useSwarm } from "../../testkit/scenario.ts";
import { frankfurt, stockholm } from "../../testkit/swarm/manifests.ts";
import type { Swarm } from "../../testkit/swarm.ts";
import { eventually } from "../../testkit/wait.ts";

const defer = useCleanup();
const { signal } = new AbortController();
/** Cursors of the acknowledged deliveries. */
const pushed: string[] = [];
const webhook = await startWebhookServer(({ headers }) => {
  pushed.push(String(headers["x-feed-cursor"]));
  return 204;
});
defer(webhook.close);
const institutions = [
  { bic: frankfurt, zone: "EU" },
  { bic: stockholm, webhook: { url: webhook.url } },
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
    expect(placeOf(saved[`${stockholm}/feed`])).toBeGreaterThanOrEqual(placeOf(pushed.at(-1)));
    for (const at of ordinals)
      expect((await swarm.bank(stockholm).at(at).feed()).map(({ cursor }) => cursor)).toEqual(pushed);
  });
}

const paid = step("thirty payments through three gateways are pushed once each", async () => {
  const swarm = await shared();
  await payTenThroughEach(swarm, ordinals);
  await expectDeliveries(swarm, 30);
});

scenario("the gateways run in the EU, and their volumes have no name or IBAN", async () => {
  await paid();
  const swarm = await shared();
  for (const gateway of swarm.gateways()) {
    expect(swarm.observer.pod(gateway.name)).toMatchObject({ spec: { nodeName: expect.stringContaining("eu-") } });
    const stores = globSync(join(gateway.volume(), "*.sqlite*"));
    expect(stores).not.toEqual([]);
    for (const file of stores) expect(/Mustermann|DE8937/.test(readFileSync(file, "latin1"))).toBe(false);
  }
});

scenario("after the sender is killed and its volume lost, nothing is repeated or left out", async () => {
  await paid();
  const swarm = await shared();
  const sending = await Promise.all(swarm.gateways().map((each) => each.metric("gateway_webhook_sender")));
  expect(sending.toSorted()).toEqual([0, 0, 1]);
  const sender = sending.indexOf(1);
  await swarm.gateway(sender).hold();
  await payTenThroughEach(swarm, ordinals.toSpliced(sender, 1));
  await swarm.gateway(sender).replaceVolume();
  await expectDeliveries(swarm, 50);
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
    return { blocks, received, unknown, file: await rebuildFile(lookups, messageId, () => true) };
  };
  const archived = await read(archive, { ...scope, validators: [] });
  expect(archived).toMatchObject({ file: { total: 1 }, blocks: expect.arrayContaining([expect.anything()]) });
  expect(archived).toEqual(await read(validators, validators));
});
