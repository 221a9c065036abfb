/** What settles while a region is down: in every sample layout in virtual time, and through a real gateway. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { writeFile } from "../../gateway/testing/pacs008-fixtures.ts";
import { scaledNow } from "../../lib/testing/cpu-speed-clock.ts";
import { found, foundAlone } from "../../operator/sites/found.ts";
import { cardInputOf, sampleCards, valid } from "../../operator/sites/testing/cards.ts";
import { scrapeMetrics, sumOf } from "../../testkit/scrape-validator-metrics.ts";
import { startSwarm } from "../../validator/driver/testing/swarm.ts";
import { submitUntilSettled } from "../../validator/driver/testing/swarm-helpers.ts";
import { findCondition, quickstart, startQuickstart, waitForStatus } from "../faults/rollouts/harness.ts";

const boundMs = 3_000;
const manifests = join(import.meta.dirname, "../../manifests");

function genesisOf(file: string) {
  if (file === "consortium" || file === "production") {
    const { terms, cards } = sampleCards(file);
    return valid(found(terms, cards, 1)).genesis;
  }
  const text = file.endsWith(".yaml") ? readFileSync(join(manifests, file), "utf8") : "";
  return /^kind: ValidatorSwarm$/m.test(text)
    ? valid(foundAlone({ ...cardInputOf(text), time: 1 })).genesis
    : undefined;
}

const layouts = readdirSync(manifests).flatMap((file) => {
  const genesis = genesisOf(file);
  if (!genesis) return [];
  const regions = [...new Set(genesis.members.map(({ region }) => region))];
  const { faultModel, requiredRegions = Object.fromEntries(regions.map((region) => [region, 1])) } = genesis;
  return [{ file, desired: { faultModel, requiredRegions }, seats: genesis.members, regions }];
});

/** The regions that a sample's zone cannot lose, as its comments and docs/operations/operator.md say. */
const zoneNeeds: Readonly<Record<string, readonly string[]>> = {
  "quickstart.yaml": ["eu-west", "eu-north"],
  consortium: ["eu-central", "eu-north"],
};

test("only the trial has no region to lose", () => {
  expect(layouts.filter(({ regions }) => regions.length === 1).map(({ file }) => file)).toEqual(["trial.yaml"]);
});

const failures = [
  { failure: "crashes", roundTripMs: 160 },
  { failure: "vanishes", roundTripMs: 60 },
] as const;

const losses = layouts.flatMap((layout) =>
  layout.regions.length > 1
    ? layout.regions.flatMap((region) => failures.map((how) => ({ ...layout, region, ...how })))
    : [],
);

test.each(losses)("$file settles within 3 s when $region $failure, at $roundTripMs ms", async (loss) => {
  const { file, desired, seats, region, failure, roundTripMs } = loss;
  const delay = [roundTripMs / 2 - 5, roundTripMs / 2 + 5] as const;
  const swarm = await startSwarm({
    seed: 1,
    members: seats.length,
    powers: seats.map(({ power }) => power),
    regions: seats.map((seat) => seat.region),
    zones: seats.map(({ zones }) => zones),
    faultModel: desired.faultModel,
    requiredRegions: desired.requiredRegions,
  });
  for (const [i, from] of swarm.nodes.entries())
    for (const [j, to] of swarm.nodes.entries())
      if (seats[i]?.region !== seats[j]?.region) swarm.network.link(from.name, to.name, { delay });
  const alive = [...seats.keys()].filter((i) => seats[i]?.region !== region);
  const inZone = alive.find((i) => seats[i]?.zones.length);
  const at = inZone ?? alive[0] ?? 0;
  // The pacemaker learns the network from these.
  const before = 8;
  for (let count = 1; count <= before; count++) await submitUntilSettled(swarm, at, `before ${count}`, 1);
  for (const [i, lost] of swarm.nodes.entries()) {
    if (alive.includes(i)) continue;
    if (failure === "crashes") swarm.crash(i);
    for (const { name } of swarm.nodes) {
      swarm.network.link(lost.name, name, { loss: 1 });
      swarm.network.link(name, lost.name, { loss: 1 });
    }
  }

  const zoneSettles = inZone !== undefined && !zoneNeeds[file]?.includes(region);
  // The first round is under way before any member has noticed the failure.
  for (const round of [1, 2]) {
    const zoned = { id: `zoned ${round}`, zone: 1, private: "Erika Mustermann", payments: 10 };
    if (inZone !== undefined) swarm.submit(at, swarm.message(zoned), swarm.privateOf(zoned));
    swarm.submit(at, swarm.message({ id: `instant ${round}`, institution: 2, life: 10_000 }));
    await swarm.until(() => alive.every((i) => swarm.settled(i) === before + round * (zoneSettles ? 11 : 1)), boundMs);
  }
  expect(swarm.status(at).notReady).toBe("");
});

const [frankfurt, newYork, singapore] = ["QSWADEFFXXX", "QSWBUS33XXX", "QSWCSGSGXXX"];
const polling = { interval: 50 };

function bankAt(gateway: string, bic: string) {
  const headers = { "x-institution": bic, "content-type": "application/xml" };
  return (messageId: string) => {
    const payment = { uetr: crypto.randomUUID(), transactionId: messageId, debtorAgent: bic, creditorAgent: singapore };
    const body = writeFile({ messageId, instructingAgent: bic, payments: [payment] });
    const read = async () => (await fetch(`${gateway}/messages/${messageId}`, { headers })).json();
    return {
      async post() {
        const answer = await fetch(`${gateway}/iso20022`, { method: "POST", headers, body });
        return `${answer.status} ${await answer.text()}`;
      },
      settled: () => expect.poll(read, polling).toMatchObject({ status: "ACSC" }),
    };
  };
}

test("real processes: while an EU region is down, New York pays within 3 s and Frankfurt is told why it cannot", async ({
  signal,
}) => {
  const directory = mkdtempSync(join(tmpdir(), "region-loss-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const gateway = { replicas: 1, institutions: [{ bic: frankfurt, zone: "EU" }] };
  const devnet = await startQuickstart({ portBase: 23_800, directory, direct: true, signal }, { gateway });
  onTestFinished(devnet.close);
  const { endpoints } = devnet.view;
  const [fromEu, fromUs] = [bankAt(endpoints.gateway, frankfurt), bankAt(endpoints.gateway, newYork)];
  const zonesAre = (is: string) =>
    waitForStatus(
      devnet,
      `ZonesAvailable ${is}`,
      (status) => findCondition(status, "ZonesAvailable")?.status === is,
      60_000,
    );
  const pay = async ({ post, settled }: ReturnType<typeof fromEu>) => {
    const began = scaledNow();
    expect(await post()).toMatch(/^202/);
    await settled();
    return scaledNow() - began;
  };
  await pay(fromEu("EU-1"));

  const seatIn = (region: string) => endpoints.seats.find((seat) => seat.region === region)!;
  const revive = devnet.killAndHold([seatIn("eu-north").identity]);
  const waiting = fromEu("EU-2");
  const answer = waiting.post();
  for (const id of ["US-1", "US-2", "US-3", "US-4"]) expect(await pay(fromUs(id))).toBeLessThan(boundMs);
  const outage = `residency zone EU cannot sign: its payments wait for ${quickstart.metadata.name}-eu-north-0`;
  expect(await answer).toMatch(new RegExp(`^503 .*${outage}`));
  const { metrics } = seatIn("eu-west");
  const ready = await fetch(new URL("/readyz", metrics));
  expect([ready.status, await ready.text()]).toEqual([200, `ready\n${outage}\n`]);
  expect(sumOf(await scrapeMetrics(metrics), "residency_zone_unavailable", 'zone="EU"')).toBe(1);
  await zonesAre("False");

  revive();
  await zonesAre("True");
  await pay(waiting);

  // A lost machine closes no connection. The gateway takes the validators in turn, so one of these goes there first.
  const vanished = devnet.pidOf(seatIn("ap-south").identity)!;
  process.kill(vanished, "SIGSTOP");
  onTestFinished(() => void process.kill(vanished, "SIGCONT"));
  const took = await Promise.all(["US-5", "US-6", "US-7", "US-8"].map((id) => pay(fromUs(id))));
  expect(Math.max(...took)).toBeLessThan(boundMs);
});
