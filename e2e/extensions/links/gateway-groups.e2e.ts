/** The quickstart with two groups of gateways beside the default ones (docs/operations/gateway-groups.md). */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Code } from "@connectrpc/connect";
import { expect } from "vitest";
import { connectValidator } from "../../../client/connect.ts";
import { CURSORS_ANNOTATION } from "../../../client/shard-room.ts";
import { startWebhookServer } from "../../../gateway/testing/webhook-server.ts";
import { deployments, leases, podDisruptionBudgets, secrets, services } from "../../../operator/kube/kinds.ts";
import { openBank } from "../../../testkit/bank/bank.ts";
import { paymentFile } from "../../../testkit/bank/payments.ts";
import { scenario, step, useCleanup, useSwarm } from "../../../testkit/scenario.ts";
import { startShards } from "../../../testkit/shards.ts";
import { frankfurt, newYork, singapore, stockholm } from "../../../testkit/swarm/manifests.ts";
import { payments, submit } from "../../../testkit/swarm/signed-payments.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import { eventually } from "../../../testkit/wait.ts";

const defer = useCleanup();
/** Cursors of the deliveries that Stockholm has acknowledged. */
const pushed: string[] = [];
let isDown = false;
const webhook = await startWebhookServer(({ type, data }) => {
  if (isDown) return 503;
  if (type === "feed.entry") pushed.push(data.cursor);
  return 204;
});
defer(webhook.close);

/** New York stays with the default gateways. */
const institutionsWith = (stockholmsGroup: string) => [
  { bic: frankfurt, group: "west", zone: "EU" },
  { bic: stockholm, group: stockholmsGroup, webhook: { url: webhook.url } },
  { bic: singapore, group: "east" },
];
const groups = ["west", "east"].map((name) => ({ name, replicas: 1 }));
const shared = useSwarm("quickstart", { gateway: { replicas: 1, groups, institutions: institutionsWith("west") } });

const indexOf = ({ view }: Swarm, bic: string) =>
  view.swarm.spec.genesis.institutions.findIndex((each) => each.bic === bic);

/** Connects as a thief would who has the group's present certificate. */
async function connectAs(swarm: Swarm, group: string) {
  const read = (file: string) => swarm.objects.read(secrets, `quickstart-gateway-${group}-tls`, file);
  const tls = { ca: await read("ca.crt"), cert: await read("tls.crt"), key: await read("tls.key") };
  return connectValidator(swarm.validator(0).url, { tls: () => tls });
}

const denied = { code: Code.PermissionDenied };

/** Returns a bank that calls this group, whichever is its own. */
const callerOf = (swarm: Swarm, bic: string, group?: string) =>
  openBank({ bic, tls: swarm.bank(bic).tls, gateways: () => [swarm.gateway(0, group).url] });

const paid = step("banks pay each other within a group, across groups and to the default gateways", async () => {
  const swarm = await shared();
  await swarm.bank(stockholm).startWebhook();
  const pairs = [
    [frankfurt, singapore],
    [singapore, frankfurt],
    [frankfurt, stockholm],
    [newYork, singapore],
    [frankfurt, newYork],
  ] as const;
  for (const [from, to] of pairs) await swarm.bank(from).pay(to, { count: 3 }).expectSettledOnce();
  await eventually(() => expect(pushed).toHaveLength(3));
  expect(swarm.status()?.gatewayGroups).toEqual([
    { name: "default", banks: 1, replicas: 1, readyReplicas: 1 },
    { name: "west", banks: 2, replicas: 1, readyReplicas: 1 },
    { name: "east", banks: 1, replicas: 1, readyReplicas: 1 },
  ]);
});

scenario("a bank that calls the wrong group is told its own, and the command line finds that", async () => {
  await paid();
  const swarm = await shared();
  const file = paymentFile(singapore, frankfurt);
  for (const group of ["west", undefined]) {
    using lost = callerOf(swarm, singapore, group);
    for (const { status, body } of [await lost.request("/accounts"), await lost.post(file.xml)])
      expect([status, body]).toEqual([403, expect.stringContaining("quickstart-gateway-east")]);
  }
  writeFileSync(join(swarm.directory, "payment.xml"), file.xml);
  expect(await swarm.cli("submit", "payment.xml")).toMatchObject({ code: 0 });
  expect(await swarm.cli("balance", "--as", singapore)).toMatchObject({ code: 0 });
});

scenario("a group has no key of another's bank, and can neither read nor pay for it", async () => {
  await paid();
  const swarm = await shared();
  const pod = JSON.stringify(swarm.observer.pod(swarm.gateway(0, "east").name)?.["spec"]);
  expect(new Set(pod.match(/[\w-]+\.hex\b/g))).toEqual(new Set([`${singapore}.hex`, "delegate-east.hex"]));
  using east = await connectAs(swarm, "east");
  using west = await connectAs(swarm, "west");
  const institution = indexOf(swarm, stockholm);
  await expect(east.settlement.getAccounts({ institution })).rejects.toMatchObject(denied);
  const stream = east.settlement.watchSettlements({ institution, fromHeight: 1n });
  await expect(stream[Symbol.asyncIterator]().next()).rejects.toMatchObject(denied);
  await west.settlement.getAccounts({ institution });
  // Even the bank's own signature does not let another group pay.
  const { bytes: message } = await submit(swarm, payments(1, { creditor: 2 }), indexOf(swarm, frankfurt));
  await expect(east.settlement.submit({ message })).rejects.toMatchObject(denied);
  await west.settlement.submit({ message });
});

const moved = step("a bank moves with its webhook's cursor, and the bank that stays goes on paying", async () => {
  await paid();
  const swarm = await shared();
  // These entries wait behind the cursor, so only the new group can deliver them.
  isDown = true;
  await swarm.bank(singapore).pay(stockholm, { count: 2 }).expectSettledOnce({ balances: false });
  const acknowledged = pushed.at(-1)!;
  await eventually(async () => {
    const { annotations = {} } = (await swarm.objects.get(leases, "quickstart-webhooks-west")).metadata;
    expect(JSON.parse(annotations[CURSORS_ANNOTATION]!)[`${stockholm}/feed`].status.isFailing).toBe(true);
  });
  const staying = swarm.bank(frankfurt).pay(newYork, { count: Infinity, intervalMs: 200 });
  await swarm.patchSpec({ gateway: { institutions: institutionsWith("east") } });
  await eventually(async () => {
    using former = callerOf(swarm, stockholm, "west");
    expect((await former.request("/accounts")).status).toBe(403);
  });
  await swarm.bank(stockholm).pay(frankfurt, { count: 3 }).expectSettledOnce({ balances: false });
  await staying.expectSettledOnce({ balances: false });
  // The archive gives the new group what happened before the move too.
  await eventually(async () => {
    const { body } = await swarm.bank(stockholm).send("/accounts/EUR/report");
    expect(body.match(/<Ntry>/g)).toHaveLength(8);
  });
  await eventually(async () => {
    using west = await connectAs(swarm, "west");
    await expect(west.settlement.getAccounts({ institution: indexOf(swarm, stockholm) })).rejects.toMatchObject(denied);
  });

  expect(pushed.at(-1)).toBe(acknowledged);
  isDown = false;
  const feed = (await swarm.bank(stockholm).feed()).map(({ cursor }) => cursor);
  expect(feed).toHaveLength(5);
  await eventually(() => expect(pushed).toEqual(feed));
});

scenario("a group without a gateway is reported, and one that is removed leaves nothing behind", async () => {
  await moved();
  const swarm = await shared();
  const condition = (type: string) => swarm.status()?.conditions.find((each) => each.type === type);
  await swarm.gateway(0, "west").hold();
  await eventually(() =>
    expect(condition("GatewaysAvailable")).toMatchObject({ status: "False", reason: "GroupUnavailable" }),
  );
  expect(condition("Ready")?.status).toBe("True");
  await swarm.gateway(0, "west").release();

  const [_, ...others] = institutionsWith("east");
  await swarm.patchSpec({
    gateway: { groups: groups.slice(1), institutions: [{ bic: frankfurt, zone: "EU" }, ...others] },
  });
  await eventually(async () => {
    for (const kind of [deployments, services, podDisruptionBudgets, secrets])
      expect((await swarm.objects.list(kind)).filter(({ metadata }) => metadata.name.includes("gateway-west"))).toEqual(
        [],
      );
    expect((await swarm.bank(frankfurt).request("/accounts")).status).toBe(200);
  });
  await swarm.bank(frankfurt).pay(stockholm).expectSettledOnce();
});

scenario("a hub's groups serve their banks in a shard, when no bank is left for the default gateways", async () => {
  const homes = [frankfurt, stockholm].map((bic) => ({ bic, name: bic, home: bic === frankfurt ? "p1" : undefined }));
  const accounts = homes.map(({ bic }) => ({ institution: bic, currency: "EUR", balance: "1000.00" }));
  const institutions = [
    { bic: frankfurt, group: "west" },
    { bic: stockholm, group: "east" },
  ];
  const hub = { genesis: { institutions: homes, accounts }, gateway: { groups, institutions }, archive: null };
  await using shards = await startShards(1, { hub, shard: { archive: null } });
  const { bank, pods } = shards.hub;
  expect(pods("gateway")).toEqual([]);
  await eventually(async () => expect((await bank(frankfurt).get("/accounts")).accounts[0].available).toBe("1000.00"));
  await bank(frankfurt).pay(stockholm, { count: 3 }).expectSettledOnce();
  await bank(stockholm).pay(frankfurt, { count: 3 }).expectSettledOnce();
});
