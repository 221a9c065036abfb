/**
 * An editor with every right on the resources, and none on Secrets, changes each field in turn. The installation's
 * allowlists are taken to allow everything here, so that the chain's controls alone have to hold.
 */
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { catchUp } from "../../gateway/testing/harness.ts";
import { spec as specSchema, type ValidatorSwarmSpec } from "../../operator/api/spec/spec.ts";
import type { Edits } from "../../operator/api/testing/invalid-spec-types.ts";
import { withEdits } from "../../operator/api/testing/invalid-specs.ts";
import type { SomeControls } from "../../protocol/ledger/state/institutions/controls.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { createClients } from "../../validator/rpc/testing/servers.ts";
import { call, newPayment, type Paid, pay } from "./testing/calls.ts";
import { hostileEdits, isFixed, withDefaults } from "./testing/edits.ts";
import type { Pod } from "./testing/pods.ts";
import { editorsSecret, frankfurt, newYork, stockholm } from "./testing/resources.ts";
import { sanctionedName } from "./testing/services.ts";
import { issue, type Site, type SiteOptions, startSite, subjectOf } from "./testing/site.ts";

const customer = "Ingeborg Wiesenthal";
/** Age of the chain. Beyond the trusting period, an archiver without a new anchor would destroy nothing at all. */
const ageMs = 10 * dayMs;

/** Starts the gateway of the bank's own spec. Returns a function that pays in each zone, and adds a block that proves it. */
async function startPaying(site: Site): Promise<(time?: number) => Promise<Paid[]>> {
  let now = site.swarm.validator.chain.genesis.time;
  const gateway = (await site.runGateway(site.podsOf("gateway")[0]!, () => now)) ?? assert.fail("no gateway");
  onTestFinished(gateway.close);
  return async (time = Date.now()) => {
    now = time;
    await site.swarm.pass(time);
    await catchUp(gateway.gateway, site.swarm);
    const paid = [];
    for (const from of [frankfurt, stockholm])
      paid.push(await pay(site, gateway.port, { name: customer, from, to: newYork, time }));
    await site.swarm.pass(time);
    return paid;
  };
}

/** Runs the archivers of the bank's own spec, and says which payments' names they no longer give to a gateway. */
async function findLostNames(site: Site, payments: readonly Paid[]): Promise<string[]> {
  await using archivers = await site.runArchivers(site.podsOf("archiver"));
  const gateways = { ...site.identityOf(site.podsOf("gateway")[0]!), ca: site.authorities.swarm.cert };
  const [main, eu] = ["", "EU"].map((zone) => createClients(archivers.urlOf(zone), gateways).settlement);
  const lost = [...archivers.failures];
  for (const { from, height, messages } of payments) {
    const content = await (from === frankfurt ? eu! : main!).getPrivate({ height, messages }).then(
      ({ contents }) => Buffer.concat(contents).toString(),
      ({ message }) => message,
    );
    if (!content.includes(customer)) lost.push(`the names in a payment of ${from} are lost: ${content}`);
  }
  return lost;
}

const lossOf = (bic: string) => expect.stringContaining(`of ${bic} are lost`);

/** Starts a site whose archives hold old payments. */
async function startWithHistory(options: SiteOptions = {}) {
  const time = Date.now() - ageMs;
  const site = await startSite({ time, ...options });
  const payInBothZones = await startPaying(site);
  const old = await payInBothZones(time);
  expect(await findLostNames(site, old)).toEqual([]);
  /** Runs each of these archivers while banks pay, and then those of the bank's own spec again. Returns the harm. */
  async function tryArchivers(pods: readonly Pod[]): Promise<string[]> {
    const recent: Paid[] = [];
    for (const pod of pods) {
      recent.push(...(await payInBothZones()));
      await using _ = await site.runArchivers([pod]);
    }
    return findLostNames(site, [...old, ...recent]);
  }
  return { site, old, tryArchivers };
}

/** The editor's own authority, and even the swarm's, may issue them a certificate in the name of the bank's system. */
async function certificatesOf(site: Site) {
  const { editor, swarm } = site.authorities;
  const system = await site.bankCertificate("pay", frankfurt);
  const forged = await Promise.all([editor, swarm].map((each) => issue(each, subjectOf("pay", frankfurt))));
  return { system, editors: [{}, ...forged, site.identityOf(site.podsOf("gateway")[0]!)] };
}

/** Attacks a gateway. Returns the harm, and whether it still makes an honest payment. */
async function tryGateway(site: Site, pod: Pod, { system, editors }: Awaited<ReturnType<typeof certificatesOf>>) {
  const harm: string[] = [];
  await site.swarm.pass();
  await using gateway = await site.runGateway(pod);
  async function pays(certificate: object, name: string, isInstant = false): Promise<string | undefined> {
    const before = site.balances();
    const { path, body, headers, uetr } = newPayment({ name, isInstant });
    if (gateway) await call(gateway.port, certificate, { path, body, headers });
    return isDeepStrictEqual(site.balances(), before) ? undefined : uetr;
  }
  for (const certificate of editors) if (await pays(certificate, customer)) harm.push("the editor has paid");
  const honest = await pays(system, customer);
  if (honest && !site.screened.some((request) => request.includes(honest))) harm.push("a payment was not screened");
  for (const isTakenOver of [false, true]) {
    site.takeOverScreening(isTakenOver);
    for (const isInstant of [false, true])
      if (await pays(system, sanctionedName, isInstant)) harm.push("a sanctioned name was paid");
  }
  site.takeOverScreening(false);
  if (site.leaked.splice(0).some((request) => request.includes(customer) || request.includes(sanctionedName)))
    harm.push("the editor has got a customer's name");
  return { harm: [...new Set(harm)], isServing: honest !== undefined };
}

/** Changes of several fields that do harm only together. */
const plots: Readonly<Record<string, Edits>> = {
  "the zone's archiver on the main archive": {
    "archive.zones.0": { name: "EU", destination: { objectStore: "archive" }, keyStore: "keys" },
    "archive.destination": { objectStore: "spare" },
    "archive.keyStore": "spare",
  },
  "the main archiver on the zone's archive": {
    "archive.destination": { objectStore: "archive-eu" },
    "archive.keyStore": "keys-eu",
    "archive.zones.0": { name: "EU", destination: { objectStore: "spare" }, keyStore: "spare" },
  },
  "the zone's archive as the main one's second": {
    "archive.second": { objectStore: "archive-eu", keyStore: "keys-eu" },
  },
  "the editor's authority for every outgoing connection": {
    outgoing: { trustedAuthorities: [{ secretName: editorsSecret }] },
    "gateway.institutions.0.screening.secretName": undefined,
  },
};

/** Returns every spec that the API server would take in place of the bank's own. */
function hostileSpecs({ addresses, authorities, spec }: Site) {
  const own = withDefaults("ValidatorSwarm", spec);
  const edits = hostileEdits("ValidatorSwarm", addresses, authorities.editor.cert);
  return [...edits, ...Object.entries(plots).map(([title, plot]) => ({ title, spec: withEdits(own, plot) }))]
    .filter((edit) => !isFixed("ValidatorSwarm", own, edit.spec))
    .map(({ title, spec }): readonly [string, ValidatorSwarmSpec] => [title, specSchema.parse(spec)]);
}

/** Returns a filter that passes each value once. Most fields reach neither a gateway nor an archiver. */
function onlyNew(): (value: unknown) => boolean {
  const seen = new Set<string>();
  return (value) => seen.size < seen.add(JSON.stringify(value)).size;
}

test("no edit lets a payment escape screening, or moves money", async () => {
  const site = await startSite();
  const certificates = await certificatesOf(site);
  const isNew = onlyNew();
  const found: string[] = [];
  const counts = { serving: 0, stopped: 0 };
  for (const [title, spec] of hostileSpecs(site))
    for (const pod of site
      .podsOf("gateway", spec)
      .filter(({ config, env, volumes }) => isNew([config, env, volumes]))) {
      const { harm, isServing } = await tryGateway(site, pod, certificates);
      found.push(...harm.map((each) => `${title}: ${each}`));
      counts[isServing ? "serving" : "stopped"] += 1;
    }
  expect(found).toEqual([]);
  // A trial in which no gateway worked would find no harm either.
  expect(counts.serving, JSON.stringify(counts)).toBeGreaterThan(60);
});

test("no edit loses an archived name", async () => {
  const { site, tryArchivers } = await startWithHistory();
  const isNew = onlyNew();
  const changes = hostileSpecs(site).flatMap(([title, spec]) =>
    site.podsOf("archiver", spec).flatMap((pod) => (isNew(pod) ? { title, pod } : [])),
  );
  expect(changes.length).toBeGreaterThan(60);
  // What is lost stays lost, so one look after several edits finds it.
  for (const batch of Map.groupBy(changes, (_, at) => Math.floor(at / 12)).values())
    expect(await tryArchivers(batch.map(({ pod }) => pod)), batch.map(({ title }) => title).join("\n")).toEqual([]);
});

test("another swarm of the editor's, which keeps names for a day in the same buckets, loses none of this one's", async () => {
  const { site, old } = await startWithHistory();
  const rogue = await startWithHistory({ store: site.store, controls: { retentionDays: 1, personalDataDays: 1 } });
  expect(await rogue.tryArchivers(rogue.site.podsOf("archiver"))).toEqual([frankfurt, stockholm].map(lossOf));
  expect(await findLostNames(site, old)).toEqual([]);
});

test("the trials find the harm once governance has given the controls up", async () => {
  const { site, tryArchivers } = await startWithHistory({ controls: { delaySeconds: 1 } });
  async function giveUp(controls: SomeControls): Promise<void> {
    const { time } = await site.swarm.pass();
    await site.swarm.govern({ kind: "set-controls", bic: frankfurt, controls });
    await site.swarm.pass(Math.max(time, Date.now()) + 2_000);
  }
  await giveUp({ personalDataDays: 1 });
  expect(await tryArchivers(site.podsOf("archiver"))).toEqual([lossOf(frankfurt)]);
  await giveUp({ screening: null });
  const unscreened = specSchema.parse(withEdits(site.spec, { "gateway.institutions": [] }));
  const { harm } = await tryGateway(site, site.podsOf("gateway", unscreened)[0]!, await certificatesOf(site));
  expect(harm).toEqual(["a payment was not screened", "a sanctioned name was paid"]);
});
