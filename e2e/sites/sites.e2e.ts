/** A single cluster is restored, becomes a site and admits a second; then both are restored. All as in the guide. */
import { hash } from "node:crypto";
import { rmSync } from "node:fs";
import { relative } from "node:path";
import { expect } from "vitest";
import { bankManifest, termsFor } from "../../devnet/sites/manifests.ts";
import { startSeatBalancer } from "../../devnet/sites/seat-balancer.ts";
import { secrets } from "../../operator/kube/kinds.ts";
import { institutionKeys } from "../../operator/objects/names.ts";
import { keyOf } from "../../operator/sites/testing/cards.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { payEachOther } from "../../testkit/bank/all-directions.ts";
import { lazy, scenario } from "../../testkit/scenario.ts";
import { type Site, useSites, writeCard } from "../../testkit/sites.ts";
import { takeCheckpoint } from "../../testkit/swarm/checkpoints.ts";
import { proveKeyFile } from "../../testkit/swarm/governor-keys.ts";
import { deriveManifest, newYork, singapore } from "../../testkit/swarm/manifests.ts";
import { eventually } from "../../testkit/wait.ts";

const { directory, defer, launch } = useSites();
const checkpoints = { everyBlocks: 1_000_000, destination: { pvc: {} } };
const clusters = { us: bankManifest(2), asia: bankManifest(3) };
const asiaSpec = { site: { chainName: "pay" }, checkpoints };
/** Ends the load balancer that the first cluster gets while it runs. */
const balancing = new AbortController();
defer(() => balancing.abort());

/** Starts a cluster, and applies a swarm there. */
async function apply(folder: keyof typeof clusters, name: string, spec: object): Promise<Site> {
  const manifest = deriveManifest({ ...clusters[folder], metadata: { name } }, { archive: null, ...spec });
  const site = await launch(manifest, {}, { folder });
  site.save(`${name}.yaml`, manifest);
  return site;
}

/** Returns the options with which a command reaches the site's first seat. */
function accessTo({ tlsFiles, site, view }: Site): string {
  const files = Object.entries(tlsFiles).map(([option, file]) => `--${option} ${relative(directory, file)}`);
  return `${files.join(" ")} --validator https://localhost:${site.seatPorts(view.seats[0]!.name).rpc}`;
}

/** Seals the first payment's proof at the second site, whose only seat needs the other's signatures and links for that. */
async function expectSealedFromGenesis(site: Site): Promise<void> {
  const proof = "first.proof --sealed --genesis genesis.json";
  await eventually(() => site.run(`swarm proof refresh ${proof} ${accessTo(site)}`), 150_000);
  await site.run(`swarm proof verify ${proof}`);
}

/** Waits until the status has an entry with these fields in the list. */
function until(site: Site, list: "conditions" | "seats" | "sites", fields: object): Promise<number> {
  const wanted = expect.arrayContaining([expect.objectContaining(fields)]);
  return site.waitForStatus(JSON.stringify(fields), (status) => wanted.asymmetricMatch(status[list]), 150_000);
}

/** Stops a swarm and its cluster, and leaves the institution's keys for its successor. */
async function retire(site: Site, successor: string): Promise<void> {
  await site.patchSpec({ hibernate: true });
  await until(site, "conditions", { type: "Reconciling", reason: "Hibernating" });
  const { data } = await site.objects.get(secrets, institutionKeys(site.name));
  await site.objects.create(secrets, institutionKeys(successor), { data });
  await site.close();
}

const restoreSingleCluster = lazy(async () => {
  const governance = { keys: [keyOf("governor")], proofs: [proveKeyFile(hash("sha256", "governor"), "lost")] };
  const genesis = { accounts: termsFor([newYork]).accounts, governance };
  const single = { site: null, exposure: null, genesis, consensus: { checkpointInterval: 10 } };
  const lost = await apply("us", "lost", { ...single, checkpoints });
  await lost.ready();
  await takeCheckpoint(lost, "first");
  await retire(lost, "pay");

  const regions = [{ name: "us-east", weight: 36 }];
  const pay = await apply("us", "pay", { ...single, replicas: 4, regions, restoreFrom: { checkpoint: "first" } });
  await pay.run("swarm site found pay.yaml --from first > genesis.json");
  await pay.run(`swarm site sign-recovery genesis.json --sign ${pay.ownerKey} > wrong.recovery`);
  await pay.run("swarm site join pay genesis.json --recovery wrong.recovery --yes");
  await until(pay, "conditions", { type: "Ready", message: expect.stringContaining("0 good signatures") });
  pay.save("governor.hex", hash("sha256", "governor"));
  await pay.run("swarm site sign-recovery genesis.json --sign governor.hex > right.recovery");
  await pay.run("swarm site join pay genesis.json --recovery right.recovery --yes");
  await until(pay, "conditions", { type: "Ready", status: "True" });
  return pay;
});
scenario("a single cluster is restored with three commands, once the right key has signed", restoreSingleCluster);

const admitSecondSite = lazy(async () => {
  const pay = await restoreSingleCluster();
  const seats = pay.validators().map(({ seat }) => seat);
  await startSeatBalancer(pay.cluster, seats, balancing.signal);
  const announce = seats.map((seat) => {
    const { p2p, rpc } = pay.site.seatPorts(seat);
    return { seat, host: "127.0.0.1", port: p2p, rpcPort: rpc };
  });
  const owner = toHex(pay.site.owner.publicKey);
  await pay.patchSpec({ site: { chainName: "pay", owner }, exposure: { type: "LoadBalancer", announce } });
  await until(pay, "conditions", { reason: "GovernanceRequired", message: expect.stringContaining("spec.site.owner") });
  pay.save("owner.yaml", { kind: "change-site", site: "pay", owner });
  await pay.run("swarm governance propose pay -f owner.yaml --sign governor.hex");

  const asia = await apply("asia", "asia", asiaSpec);
  await writeCard(asia);
  await pay.run("swarm site invite pay > invitation.json");
  await asia.run("swarm site join asia invitation.json --yes");
  await until(asia, "conditions", { type: "Ready", reason: "AwaitingAdmission" });
  await pay.run(`swarm governance propose pay admit asia.card --account ${singapore}:EUR:100 --sign governor.hex`);
  await until(pay, "sites", { name: "asia", power: 12, voting: "yes" });
  const [first] = await payEachOther([pay.ownBank, asia.ownBank]);
  await eventually(() => pay.run(`swarm proof fetch ${first!.uetrs[0]} -o first.proof ${accessTo(pay)}`));
  return { pay, asia };
});
scenario(
  "a cluster becomes a site while it runs, and admits a second, although its genesis has no addresses",
  admitSecondSite,
);

scenario("an admitted site loses its only seat while its operator is down, and returns unaided", async () => {
  const sites = await admitSecondSite();
  const volume = sites.asia.validator(0).volume();
  await sites.asia.close();
  rmSync(volume, { recursive: true });
  sites.asia = await apply("asia", "asia", asiaSpec);
  await until(sites.asia, "seats", { identity: "asia-ap-southeast-0-g2", role: "validator", voting: "yes" });
  await payEachOther([sites.pay.ownBank, sites.asia.ownBank]);
  await expectSealedFromGenesis(sites.asia);
});

scenario("two sites are restored, each from its own checkpoint, and pay each other", async () => {
  const { pay, asia } = await admitSecondSite();
  const checkpoint = await eventually(async () => {
    const name = `last-${Date.now()}`;
    const [ours, theirs] = await Promise.all([takeCheckpoint(pay, name), takeCheckpoint(asia, name)]);
    expect(ours.height).toBe(theirs.height);
    return name;
  }, 150_000);
  balancing.abort();
  await Promise.all([retire(pay, "west"), retire(asia, "east")]);
  const west = await apply("us", "west", { restoreFrom: { checkpoint } });
  const east = await apply("asia", "east", { restoreFrom: { checkpoint } });
  await Promise.all([west, east].map(writeCard));
  west.save("terms.yaml", { ...termsFor([]), surviveSiteLoss: false });
  await west.run(`swarm site found terms.yaml west.card east.card --from ${checkpoint} > genesis.json`);
  await west.run("swarm site sign-recovery genesis.json --sign governor.hex > west.recovery");
  await east.run(`swarm site sign-recovery genesis.json --sign ${east.ownerKey} > east.recovery`);
  for (const { name, run } of [west, east])
    await run(`swarm site join ${name} genesis.json --recovery west.recovery east.recovery --yes`);
  for (const site of [west, east]) await until(site, "conditions", { type: "Ready", status: "True" });
  await payEachOther([west.ownBank, east.ownBank]);
  await expectSealedFromGenesis(east);
});
