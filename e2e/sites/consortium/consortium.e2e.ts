/** Banks with an operator each, two of them on real control planes, with HAProxy between them, pay in all directions. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { connectValidator } from "../../../client/connect.ts";
import { bankManifest } from "../../../devnet/sites/manifests.ts";
import { messageIdHash } from "../../../protocol/codec/payment-message.ts";
import { payEachOther, whilePaying } from "../../../testkit/bank/all-directions.ts";
import { recordBound } from "../../../testkit/bounds.ts";
import { startRealControlPlane } from "../../../testkit/control-plane/devnet-node.ts";
import { lazy, scenario } from "../../../testkit/scenario.ts";
import { createHaproxy } from "../../../testkit/servers/haproxy.ts";
import { foundConsortium, type Site, useSites, writeCard } from "../../../testkit/sites.ts";
import { sized } from "../../../testkit/size.ts";
import { waitUntilReconciled } from "../../../testkit/swarm/changes.ts";
import { findCondition } from "../../../testkit/swarm/status.ts";
import { eventually } from "../../../testkit/wait.ts";
import { type Maintenance, maintain, monitorChain, twoCyclesMs } from "./maintenance.ts";

const { directory, defer, launch } = useSites();
const banksOf = (sites: readonly Site[]) => sites.map(({ ownBank }) => ownBank);

async function launchBank(index: number, apiServer: "real" | "embedded") {
  const haproxy = createHaproxy();
  const plane = apiServer === "real" ? await startRealControlPlane() : undefined;
  defer(() => plane?.stop());
  const access = plane && { api: plane.api, kubeconfig: plane.kubeconfig };
  const site = await launch(bankManifest(index), {}, { ...access, announce: haproxy.announce });
  defer(haproxy.start(site.directory));
  return { ...site, plane };
}

const found = lazy(async () => {
  const frankfurt = await launchBank(0, "real");
  const stockholm = await launchBank(1, "embedded");
  const newYork = await launchBank(2, "real");
  const singapore = await launchBank(3, "embedded");
  const founders = [frankfurt, stockholm, newYork, singapore];
  await foundConsortium(founders);
  await Promise.all(founders.map((site) => waitUntilReconciled(site)));
  return { founders, frankfurt, stockholm, newYork, singapore };
});

/** What Frankfurt, Stockholm, New York and Singapore begin at the same moment. */
const rounds: readonly (readonly Maintenance[])[] = [
  ["drain", "drain", "drain", "drain"],
  ["blue-green", "drain", "scale up", "rolling"],
  ["drain", "blue-green", "scale down", "drain"],
  ["rolling", "rolling", "rolling", "rolling"],
  ["rolling", "drain", "blue-green", "drain"],
  ["drain", "rolling", "drain", "blue-green"],
  ["drain", "drain", "rolling", "rolling"],
  ["rolling", "rolling", "drain", "drain"],
  ["rolling", "drain", "rolling", "drain"],
  ["drain", "rolling", "drain", "rolling"],
];

for (const [round, kinds] of rounds.slice(0, sized({ usual: 2, long: 10 })).entries())
  scenario(`round ${round + 1}: ${kinds.join(", ")}`, async () => {
    const { founders, newYork } = await found();
    if (kinds.includes("scale down") && newYork.validators().length === 1) await maintain(newYork, "scale up");
    const stop = monitorChain(founders);
    await whilePaying(banksOf(founders), () =>
      Promise.all(founders.map((site, i) => maintain(site, kinds[i]!, round))),
    );
    const { away, gapMs, gapEnd } = stop();
    // Each site has 12 of 48, and F is 15.
    expect(away, "sites away at once").toBe(1);
    recordBound("sites/maintenance-gap", gapMs);
    return `longest gap ${gapMs} ms, until ${gapEnd}`;
  });

/** The first site proposes, and the others approve through their own clusters. They must be exactly the threshold. */
async function govern(change: string, proposer: Site, ...approvers: readonly Site[]): Promise<void> {
  await proposer.run(`swarm governance propose ${proposer.name} ${change} --sign ${proposer.ownerKey}`);
  for (const { name, ownerKey, run, status, waitForStatus } of approvers) {
    await waitForStatus(`${name} shows the proposal`, ({ governance }) => governance?.proposals?.length === 1);
    await run(`swarm governance approve ${name} ${status()?.governance?.proposals?.[0]?.id} --sign ${ownerKey}`);
  }
  for (const site of [proposer, ...approvers])
    await site.waitForStatus("it is executed", ({ governance }) => !governance?.proposals?.length);
}

/** All who remain must agree. */
async function expel(site: Site, remaining: readonly Site[]): Promise<void> {
  await govern(`expel ${site.name}`, remaining[0]!, ...remaining.slice(1));
  for (const { waitForStatus } of remaining)
    await waitForStatus(`${site.name} is gone`, ({ power }) => power?.total === 12 * remaining.length, twoCyclesMs);
}

/** Reads the customers' details in a message of Frankfurt from a site's archive. */
async function readArchived({ name, cluster, tls }: Site, messageId: string): Promise<Uint8Array | undefined> {
  const port = cluster.addresses.other(`${name}-archive-main`, "rpc");
  using archive = connectValidator(`https://localhost:${port}`, { tls: () => tls });
  const request = await eventually(async () => {
    const { height, outcome } = await archive.settlement.getMessage({
      institution: 0,
      messageIdHash: messageIdHash(messageId),
    });
    return { height, messages: [outcome!.message] };
  });
  return (await archive.settlement.getPrivate(request)).contents[0];
}

scenario("one control plane is killed, and the others pay, repair a site's only seat, archive and govern", async () => {
  const { founders, frankfurt, stockholm, newYork, singapore } = await found();
  if (newYork.validators().length > 1) await maintain(newYork, "scale down");
  const runs = await whilePaying(banksOf(founders), async () => {
    await frankfurt.plane!.killApiServer();
    await expect(frankfurt.run("kubectl get pods")).rejects.toThrow("refused");
    const lost = newYork.validator(0).name;
    await newYork.run(`kubectl delete pvc,pod ${lost} --wait=false`);
    await newYork.waitForStatus(
      "another identity votes",
      ({ seats }) => seats.some(({ identity, voting }) => identity !== "" && identity !== lost && voting === "yes"),
      twoCyclesMs,
    );
  });

  // Details from the EU reach the creditor's archive, also those from while it had no seat, and no other outside the EU.
  const { files } = runs.find(({ from, to }) => from === frankfurt.ownBank && to === newYork.ownBank)!.payments;
  for (const { messageId } of files)
    await eventually(async () => expect((await readArchived(newYork, messageId))?.length).toBeGreaterThan(100));
  await expect(readArchived(singapore, files[0]!.messageId)).rejects.toThrow(/another zone/);

  const { bic } = stockholm.ownBank;
  const funded = (await stockholm.ownBank.balance()) / 100 + 5;
  singapore.save("fund.yaml", { kind: "fund", institution: bic, currency: "EUR", amount: "5.00", reference: "T2-1" });
  await govern("-f fund.yaml", singapore, newYork, stockholm);
  const tls = `stockholm/tls/${bic}`;
  const access = `--gateway ${stockholm.gateway(0).url} --ca ${tls}/ca.crt --cert ${tls}/tls.crt --key ${tls}/tls.key`;
  const shownBalance = async () => (await stockholm.run(`swarm balance ${bic} ${access}`)).replaceAll(",", "");
  await eventually(async () => expect(await shownBalance()).toContain(funded.toFixed(2)));

  await frankfurt.plane!.startApiServer();
  await frankfurt.waitForStatus("it is up to date", ({ epoch }) => epoch >= stockholm.status()!.epoch, twoCyclesMs);
  for (const site of founders)
    await site.waitForStatus("its archive is current", ({ archive }) => archive?.state === "Current");
});

const admitToronto = lazy(async () => {
  const { founders, frankfurt, stockholm, newYork } = await found();
  const processes = () => founders.flatMap((site) => site.pods().map((pod) => `${pod.name} ${pod.pid()}`));
  const before = processes();
  const toronto = await launchBank(4, "embedded");
  await whilePaying(banksOf(founders), async () => {
    const card = readFileSync(join(directory, await writeCard(toronto)), "utf8");
    toronto.save("other.card", card.replace("localhost", "localghost"));
    await expect(govern("admit other.card", newYork)).rejects.toThrow(/altered|signature/);
    await govern(`admit toronto.card --account ${toronto.ownBank.bic}:EUR:100000000.00`, newYork, stockholm, frankfurt);
    await newYork.run("swarm site invite newyork > invitation.json");
    await toronto.run("swarm site join toronto invitation.json --yes");
    await toronto.waitForStatus("it votes", ({ power }) => power?.available === 60, twoCyclesMs);
  });
  await waitUntilReconciled(toronto, twoCyclesMs);
  await payEachOther(banksOf([...founders, toronto]));
  expect(processes()).toEqual(before);
  return toronto;
});
scenario("a fifth bank joins by one proposal, and no other process restarts", admitToronto);

const expelSingapore = lazy(async () => {
  const { frankfurt, stockholm, newYork, singapore } = await found();
  const remaining = [await admitToronto(), frankfurt, stockholm, newYork];
  await whilePaying(banksOf(remaining), async () => {
    await singapore.patchSpec({ hibernate: true });
    await newYork.waitForStatus(
      "singapore is absent",
      ({ sites = [] }) => sites.some(({ name, voting }) => name === "singapore" && voting === "no"),
      twoCyclesMs,
    );
    const blocked = findCondition(newYork.status()!, "EvictionAllowed");
    expect(blocked).toMatchObject({ status: "False", message: expect.stringContaining("singapore") });
    await expel(singapore, remaining);
    const turnOf = (site: Site) => Date.parse(site.status()!.turn!.nextAt);
    const [next] = remaining.toSorted((a, b) => turnOf(a) - turnOf(b));
    await maintain(next!, "drain");
  });
});
scenario("an absent site delays a drain, status names it, and its expulsion ends that", expelSingapore);

scenario("one of four is expelled while it runs, and its card is not accepted again", async () => {
  const { frankfurt, stockholm, newYork } = await found();
  const toronto = await admitToronto();
  await expelSingapore();
  const remaining = [stockholm, newYork, frankfurt];
  await whilePaying(banksOf(remaining), () => expel(toronto, remaining));
  await expect(govern("admit toronto.card", newYork)).rejects.toThrow(/used|expelled/);
});
