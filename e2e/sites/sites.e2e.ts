/**
 * A single cluster is restored, becomes a site and admits a second; then both are restored. Real processes with TLS, and
 * the commands of docs/operations/sites.md. Each scenario builds on the one before.
 */
import { execFile } from "node:child_process";
import { hash } from "node:crypto";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, vi } from "vitest";
import { getObject, sendRequest } from "../../cli/cluster/api-reads.ts";
import { payInAllDirections } from "../../devnet/sites/consortium.ts";
import { bankManifest, termsFor } from "../../devnet/sites/manifests.ts";
import { startSeatBalancer } from "../../devnet/sites/seat-balancer.ts";
import { type DevnetSite, startSite } from "../../devnet/sites/site.ts";
import { readCheckpointStatus } from "../../operator/api/swarm-checkpoint.ts";
import { secrets, swarmCheckpoints, validatorSwarms } from "../../operator/kube/kinds.ts";
import { pathOf } from "../../operator/kube/object-types-and-accessors.ts";
import { swarmSubject } from "../../operator/objects/names.ts";
import { keyOf } from "../../operator/sites/testing/cards.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { scenario, useCleanup, useLogDirectory } from "../../testkit/scenario.ts";
import { bundleInto } from "../../tools/image/bundle.ts";
import { createObject } from "../kubernetes/monitoring/create-delete-kubernetes-objects.ts";

const directory = useLogDirectory("sites-");
const defer = useCleanup();
const patience = { timeout: 150_000, interval: 250 };
const checkpoints = { everyBlocks: 1_000_000, destination: { pvc: {} } };
const write = (file: string, value: object | string) =>
  writeFileSync(join(directory, file), typeof value === "string" ? value : JSON.stringify(value));
const names = ["validator", "gateway", "checkpoint", "cli"];
await bundleInto(directory, names);
const programs = Object.fromEntries(names.map((name) => [name, join(directory, `${name}.mjs`)]));
write("governor.hex", hash("sha256", "governor"));

/** The running swarm of each of two clusters, and the banks that they serve. */
const sites: DevnetSite[] = [];
const banks = [bankManifest(2), bankManifest(3)];
// The default subject has the swarm's name, which each restore changes.
for (const { spec, metadata } of banks)
  Object.assign(spec.genesis.institutions[0]!, { certificateSubject: `CN=${metadata.name}` });
defer(() => Promise.all(sites.map((site) => site.close())));

/** Ends the load balancer that the first cluster gets while it runs. */
const balancing = new AbortController();
defer(() => balancing.abort());

/** Restarts a cluster with its operator, and applies a swarm there. */
async function start(index: number, name: string, changes: object, whileDown = () => {}): Promise<DevnetSite> {
  const bank = banks[index]!;
  const manifest = { ...bank, metadata: { name }, spec: { ...bank.spec, archive: undefined, ...changes } };
  write(`${name}.yaml`, manifest);
  await sites[index]?.close();
  whileDown();
  const where = { directory: join(directory, `${index}`), portBase: 14_000 + 300 * index };
  sites[index] = await startSite({ ...where, manifest, programs, onProblem: () => {} });
  return sites[index];
}

async function swarm(site: DevnetSite, line: string): Promise<void> {
  const [command = "", target] = line.split(" > ");
  const options = { cwd: directory, env: { ...process.env, KUBECONFIG: join(site.directory, "kubeconfig") } };
  const { stdout } = await promisify(execFile)(process.execPath, ["cli.mjs", ...command.split(" ")], options);
  if (target) write(target, stdout);
}

/** Returns the options with which a command reaches one of the site's seats. */
async function accessTo(site: DevnetSite, seat: string): Promise<string> {
  const tls = await site.issue(swarmSubject(site.name, site.namespace));
  for (const part of ["cert", "key", "ca"] as const) write(`${part}.pem`, tls[part]);
  return `--cert cert.pem --key key.pem --ca ca.pem --validator https://localhost:${site.seatPorts(seat).rpc}`;
}

/** Seals the first payment's proof at the second site, whose only seat needs the other's signatures and links for that. */
async function expectSealedFromGenesis(site: DevnetSite): Promise<void> {
  const access = await accessTo(site, `${site.name}-ap-southeast-0`);
  const proof = "first.proof --sealed --genesis genesis.json";
  await vi.waitFor(() => swarm(site, `refresh-proof ${proof} ${access}`), patience);
  await swarm(site, `verify-proof ${proof}`);
}

async function patch(site: DevnetSite, spec: object): Promise<void> {
  const body = { type: "application/merge-patch+json", value: { spec } } as const;
  const path = pathOf(validatorSwarms, site.namespace, site.name);
  expect(await sendRequest(site, { method: "PATCH", path, body })).toMatchObject({ kind: "ok" });
}

/** Waits until the status has an entry with these fields in the list. */
const until = (site: DevnetSite, list: "conditions" | "seats" | "sites", fields: object) =>
  vi.waitFor(async () => {
    const status = await site.status();
    expect(status?.[list], JSON.stringify(status?.conditions)).toContainEqual(expect.objectContaining(fields));
  }, patience);

/** Returns the checkpoint's height. */
async function takeCheckpoint(site: DevnetSite, name: string): Promise<number | undefined> {
  await createObject(site.cluster, swarmCheckpoints, name, { spec: { swarm: site.name, destination: { pvc: {} } } });
  return vi.waitFor(async () => {
    const status = readCheckpointStatus(Object(await getObject(site, swarmCheckpoints, name, name)).object.status);
    expect(status?.verification, JSON.stringify(status)).toBeDefined();
    return status?.height;
  }, patience);
}

/** Stops a swarm, and gives its successor the institution's keys. */
async function retire(site: DevnetSite, successor: string): Promise<void> {
  await patch(site, { hibernate: true });
  await until(site, "conditions", { type: "Progressing", reason: "Hibernating" });
  const { data } = Object(await getObject(site, secrets, `${site.name}-institutions`, "the keys")).object;
  await createObject(site.cluster, secrets, `${successor}-institutions`, { data });
}

scenario("a single cluster is restored with three commands, once the right key has signed", async () => {
  const { accounts } = termsFor(["QSWBUS33XXX"]);
  const genesis = { ...banks[0]!.spec.genesis, accounts, governance: { keys: [keyOf("governor")] } };
  const single = { site: undefined, exposure: {}, genesis, consensus: { checkpointInterval: 10 } };
  const lost = await start(0, "lost", { ...single, checkpoints });
  await lost.ready();
  await takeCheckpoint(lost, "first");
  await retire(lost, "pay");

  const regions = [{ name: "us-east", weight: 36 }];
  const pay = await start(0, "pay", { ...single, replicas: 4, regions, restoreFrom: { checkpoint: "first" } });
  await swarm(pay, "found pay.yaml --from first > genesis.json");
  await swarm(pay, "sign-recovery genesis.json --sign 0/owner.hex > wrong.recovery");
  await swarm(pay, "join pay genesis.json --recovery wrong.recovery --yes");
  await until(pay, "conditions", { type: "Ready", message: expect.stringContaining("0 good signatures") });
  await swarm(pay, "sign-recovery genesis.json --sign governor.hex > right.recovery");
  await swarm(pay, "join pay genesis.json --recovery right.recovery --yes");
  await until(pay, "conditions", { type: "Ready", status: "True" });
});

const second = {
  site: { chainName: "pay" },
  checkpoints,
  rollout: { strategy: "BlueGreen", shadow: { minBlocks: 3, minPayments: 0 }, rollbackWindowSeconds: 0 },
};

scenario("it becomes a site while it runs, and admits a second, although its genesis has no addresses", async () => {
  const pay = sites[0]!;
  const seats = [0, 1, 2, 3].map((n) => `pay-us-east-${n}`);
  await startSeatBalancer(pay.cluster, seats, balancing.signal);
  const announce = seats.map((seat) => ({
    seat,
    host: "127.0.0.1",
    port: pay.seatPorts(seat).p2p,
    rpcPort: pay.seatPorts(seat).rpc,
  }));
  const owner = toHex(pay.owner.publicKey);
  await patch(pay, { site: { chainName: "pay", owner }, exposure: { type: "LoadBalancer", announce } });
  await until(pay, "conditions", { reason: "GovernanceRequired", message: expect.stringContaining("spec.site.owner") });
  write("owner.yaml", { kind: "change-site", site: "pay", owner });
  await swarm(pay, "propose pay -f owner.yaml --sign governor.hex");

  const asia = await start(1, "asia", second);
  await swarm(asia, "card asia --sign 1/owner.hex > asia.card");
  await swarm(pay, "invite pay > invitation.json");
  await swarm(asia, "join asia invitation.json --yes");
  await until(asia, "conditions", { type: "Ready", reason: "AwaitingAdmission" });
  await swarm(pay, "propose pay admit asia.card --account QSWCSGSGXXX:EUR:100 --sign governor.hex");
  await until(pay, "sites", { name: "asia", power: 12, voting: "yes" });
  const [first] = await payInAllDirections(sites);
  const access = await accessTo(pay, seats[0]!);
  await vi.waitFor(() => swarm(pay, `proof ${first!.uetr} -o first.proof ${access}`), patience);
});

scenario("the second site rolls out its only seat blue-green", async () => {
  await patch(sites[1]!, { podTemplate: { env: [{ name: "RELEASE", value: "2" }] } });
  await until(sites[1]!, "seats", { identity: "asia-ap-southeast-0-g2", role: "validator", voting: "yes" });
  await until(sites[1]!, "conditions", { type: "Progressing", reason: "Reconciled" });
});

scenario("it loses that seat while its operator is down, and returns unaided", async () => {
  const volume = join(directory, "1/asia/volumes/asia-ap-southeast-0-g2");
  const asia = await start(1, "asia", second, () => rmSync(volume, { recursive: true }));
  await until(asia, "seats", { identity: "asia-ap-southeast-0-g3", role: "validator", voting: "yes" });
  await payInAllDirections(sites);
  await expectSealedFromGenesis(sites[1]!);
});

scenario("both sites are restored, each from its own checkpoint, and pay each other", async () => {
  let attempt = 0;
  await vi.waitFor(async () => {
    attempt += 1;
    const [ours, theirs] = await Promise.all(sites.map((site) => takeCheckpoint(site, `last-${attempt}`)));
    expect(ours).toBe(theirs);
  }, patience);
  balancing.abort();
  const checkpoint = `last-${attempt}`;
  for (const [index, name] of ["west", "east"].entries()) {
    await retire(sites[index]!, name);
    const site = await start(index, name, { restoreFrom: { checkpoint } });
    await swarm(site, `card ${name} --sign ${index}/owner.hex > ${name}.card`);
  }
  write("terms.yaml", { ...termsFor([]), surviveSiteLoss: false });
  await swarm(sites[0]!, `found terms.yaml west.card east.card --from ${checkpoint} > genesis.json`);
  await swarm(sites[0]!, "sign-recovery genesis.json --sign governor.hex > west.recovery");
  await swarm(sites[1]!, "sign-recovery genesis.json --sign 1/owner.hex > east.recovery");
  for (const site of sites)
    await swarm(site, `join ${site.name} genesis.json --recovery west.recovery east.recovery --yes`);
  for (const site of sites) await until(site, "conditions", { type: "Ready", status: "True" });
  await payInAllDirections(sites);
  await expectSealedFromGenesis(sites[1]!);
});
