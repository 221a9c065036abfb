/** What settles while a region is down: in every sample layout in virtual time, and through a real gateway. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { scaledNow } from "../../lib/testing/cpu-speed-clock.ts";
import { found, foundAlone } from "../../operator/sites/found.ts";
import { cardInputOf, sampleCards, valid } from "../../operator/sites/testing/cards.ts";
import type { Bank } from "../../testkit/bank/bank.ts";
import { paymentFile } from "../../testkit/bank/payments.ts";
import { recordBound } from "../../testkit/bounds.ts";
import { frankfurt, newYork, singapore } from "../../testkit/swarm/manifests.ts";
import { findCondition } from "../../testkit/swarm/status.ts";
import { startSwarm } from "../../testkit/swarm/swarm.ts";
import { startSwarm as startVirtualSwarm } from "../../validator/driver/testing/swarm.ts";
import { submitUntilSettled } from "../../validator/driver/testing/swarm-helpers.ts";

/** In virtual time. */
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
  return [{ file, desired: { faultModel, requiredRegions, roles: genesis.roles }, seats: genesis.members, regions }];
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
  const swarm = await startVirtualSwarm({
    seed: 1,
    members: seats.length,
    powers: seats.map(({ power }) => power),
    regions: seats.map((seat) => seat.region),
    zones: seats.map(({ zones }) => zones),
    faultModel: desired.faultModel,
    requiredRegions: desired.requiredRegions,
    roles: desired.roles,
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

/** Pays in one attempt, and returns the scaled milliseconds until the payment has settled. */
async function pay(bank: Bank, { xml } = paymentFile(bank.bic, singapore)): Promise<number> {
  const began = scaledNow();
  const settled = { status: 200, body: expect.stringContaining("<GrpSts>ACSC<") };
  expect(await bank.request("/iso20022", { body: xml })).toMatchObject(settled);
  return scaledNow() - began;
}

test("real processes: while an EU region is down, New York pays and Frankfurt is told why it cannot", async () => {
  await using swarm = await startSwarm("quickstart", { gateway: { institutions: [{ bic: frankfurt, zone: "EU" }] } });
  const inEu = swarm.bank(frankfurt);
  const inUs = swarm.bank(newYork);
  const seatIn = (region: string) => swarm.validator(`quickstart-${region}-0`);
  const zonesAre = (is: string) =>
    swarm.waitForStatus(
      `ZonesAvailable ${is}`,
      (now) => (findCondition(now, "ZonesAvailable")?.status ?? "True") === is,
      60_000,
    );
  await Promise.all([pay(inEu), pay(inUs)]);

  await seatIn("eu-north").hold();
  const waiting = paymentFile(frankfurt, singapore);
  const answer = inEu.request("/iso20022", { body: waiting.xml });
  for (let n = 0; n < 4; n++) recordBound("integration/region-loss-payment", await pay(inUs));
  const outage = "residency zone EU cannot sign: its payments wait for quickstart-eu-north-0";
  expect(await answer).toMatchObject({ status: 503, body: expect.stringContaining(outage) });
  const ready = await fetch(`http://127.0.0.1:${seatIn("eu-west").port("metrics")}/readyz`);
  expect([ready.status, await ready.text()]).toEqual([200, `ready\n${outage}\n`]);
  expect(await seatIn("eu-west").metric("residency_zone_unavailable", 'zone="EU"')).toBe(1);
  await zonesAre("False");

  await seatIn("eu-north").release();
  await zonesAre("True");
  await pay(inEu, waiting);

  // A lost machine closes no connection. The gateway takes the validators in turn, so one of these goes there first.
  seatIn("ap-south").signal("SIGSTOP");
  const took = await Promise.all(Array.from({ length: 4 }, () => pay(inUs)));
  recordBound("integration/region-loss-payment", Math.max(...took));
});
