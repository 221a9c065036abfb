import { isDeepStrictEqual } from "node:util";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { archiverSchema } from "../../archive/archiver/config.ts";
import { archiverZoneOf } from "../../validator/rpc/access/authorization.ts";
import { spec as specSchema } from "../api/spec/spec.ts";
import { checkpointDestination } from "../api/spec/storage.ts";
import { storedSwarm } from "../api/testing/quickstart.ts";
import { readSample } from "../api/testing/samples.ts";
import { clusterPlatform } from "../cluster/platform.ts";
import { type KubeObject, textAt } from "../kube/object-types-and-accessors.ts";
import {
  archiveEndpoints,
  archiverCertificates,
  archiverObjects,
  wrappedArchives,
  zonesWithoutStore,
} from "./archiver.ts";
import { runObjects } from "./checkpoint-job-pod.ts";

const sample = specSchema.parse(parse(readSample("production")).spec);
/** With static keys, each in a Secret of the store's name, which shows who gets them. */
const spec: typeof sample = {
  ...sample,
  objectStores: sample.objectStores.map(({ roleArn: _, ...store }) => ({ ...store, credentialsSecret: store.name })),
};
const swarm = storedSwarm("production", "bank");
const platform = clusterPlatform("image", "operators");

const spare = ["spare", "spare-keys"].map((name) => ({
  name,
  bucket: name,
  prefix: "",
  region: "us-west-2",
  credentialsSecret: name,
}));

/** The spec lists the spare stores too, which no archiver gets unless `archive` refers to them. */
function objectOf(kind: string, host: string, archive = spec.archive!, stores = spec.objectStores): KubeObject {
  const objectStores = [...stores, ...spare];
  const input = {
    swarm,
    spec: { ...spec, objectStores, archive },
    archive,
    genesis: "{}",
    anchor: "",
    identities: ["one"],
  };
  return archiverObjects(input, platform).find(
    ({ object }) => object.kind === kind && object.metadata.name === `production-archive-${host}`,
  )!.object;
}

const urlOf = (host: string) => `https://${host}.production-archive.bank.svc:7101`;
const configOf = (host: string) =>
  archiverSchema.parse(JSON.parse(textAt(objectOf("ConfigMap", host)["data"], "config.json")));

test("a zone's archiver runs in the zone, and each archiver has only its own credentials", () => {
  const [main, zone] = ["main", "eu-zone"].map((host) => JSON.stringify(objectOf("Deployment", host)));
  const secretsIn = (text = "") => text.match(/(?<="secretName":")[^"]+/g);
  const stores = (zone: string) => ["", "-2"].flatMap((n) => [`archive${zone}${n}`, `keys${zone}${n}`]);
  expect(secretsIn(main)).toEqual(["production-archive-tls", ...stores(""), "checkpoints"]);
  expect(secretsIn(zone)).toEqual(["production-archive-eu-zone-tls", ...stores("-eu")]);
  expect(zone?.match(/\w\w-\w+-1/g)).toEqual(["eu-west-1", "eu-north-1", "eu-central-1", "eu-south-1"]);
  expect(archiveEndpoints(swarm, spec, platform)).toEqual([
    { url: urlOf("main"), secondUrl: urlOf("main-2") },
    { url: urlOf("eu-zone"), secondUrl: urlOf("eu-zone-2"), zone: "EU" },
  ]);
});

test("each destination has an archiver that files trails of its own, and avoids the other's region and node", () => {
  expect(configOf("main").writes).toBe("first");
  const trails = { s3: { bucket: "bank-settlement-archive-2" } };
  expect(configOf("main-2")).toMatchObject({ writes: "second", second: { trails } });
  expect(JSON.stringify(objectOf("Deployment", "main-2"))).not.toContain("checkpoints");
  for (const [host, other] of [
    ["main", "main-2"],
    ["eu-zone-2", "eu-zone"],
  ] as const) {
    const pod = JSON.stringify(objectOf("Deployment", host));
    for (const key of ["topology.kubernetes.io/region", "kubernetes.io/hostname"])
      expect(pod).toMatch(new RegExp(`podAntiAffinity.*archiver":"${other}"}},"topologyKey":"${key}"`));
  }
  const regionsOf = (host: string) => JSON.stringify(objectOf("Deployment", host)).match(/\w\w-\w+-1/g);
  expect(regionsOf("eu-zone-2")).toEqual(regionsOf("eu-zone"));
});

test.each([
  ["inside", true],
  ["outside", false],
])("archivers and checkpoints run in an audit region %s the zone, unless their data may not", (_, isInZone) => {
  const audit = spec.regions.find(({ zones }) => zones.includes("EU") === isInZone)!;
  const regions = spec.regions.map((each) => (each === audit ? { ...each, role: "Audit" as const } : each));
  const audited = { ...spec, regions };
  const input = { swarm, spec: audited, archive: spec.archive!, genesis: "{}", anchor: "", identities: [] };
  const [main, zone, second] = archiverObjects(input, platform).filter(({ object }) => object.kind === "Deployment");
  const placed = { spec: { nodeSelector: audit.nodeSelector } };
  expect(main?.object).toMatchObject({ spec: { template: placed } });
  expect(second?.object).not.toMatchObject({ spec: { template: placed } });
  const inZone = isInZone ? placed : { spec: { nodeSelector: expect.not.objectContaining(audit.nodeSelector) } };
  expect(zone?.object).toMatchObject({ spec: { template: inZone } });
  const destination = checkpointDestination(spec)!;
  const run = { swarm, owner: swarm, name: "run", labels: {}, destination, claim: "", settings: {}, validators: [] };
  expect(runObjects({ ...run, spec: audited, command: "take" }, platform).at(-1)?.object).toMatchObject(placed);
});

test("the archiver accepts the configurations", () => {
  expect(configOf("main")).toMatchObject({
    zone: "",
    zones: ["EU"],
    trails: { s3: { bucket: "bank-settlement-checkpoints" } },
  });
  expect(configOf("eu-zone")).toMatchObject({ zone: "EU", keys: { s3: { bucket: "bank-settlement-keys-eu" } } });
});

test("a zone's archiver may fetch blocks from the main ones", () => {
  expect(configOf("eu-zone-2").mainArchivers).toEqual([urlOf("main"), urlOf("main-2")]);
  const { mainArchivers, tls } = configOf("main");
  const subject = "CN=production-archive-2,OU=zone-EU,O=bank";
  expect([mainArchivers, archiverZoneOf({ kind: "certificate", subject }, tls!.archivers)]).toEqual([[], "EU"]);
});

test("a second destination reaches only the archiver that names it, so a zone's data stays in the zone", () => {
  const archive = { ...spec.archive!, second: { objectStore: "spare", keyStore: "spare-keys" } };
  const config = JSON.parse(textAt(objectOf("ConfigMap", "main", archive)["data"], "config.json"));
  const { destination, keys } = archiverSchema.parse(config).second!;
  const deployment = JSON.stringify(objectOf("Deployment", "main", archive));
  for (const { s3 } of [destination, keys]) {
    expect(deployment).toContain(`"mountPath":"/${s3!.credentials}"`);
    expect(deployment).toContain(`"secretName":"${s3!.bucket}"`);
  }
  for (const kind of ["ConfigMap", "Deployment"])
    expect(JSON.stringify(objectOf(kind, "eu-zone", archive))).not.toContain("spare");
});

/** Returns the archivers whose Deployment differs from the sample's. */
const restartedBy = (archive: typeof spec.archive, stores: typeof spec.objectStores) =>
  ["main", "eu-zone"].filter(
    (host) => !isDeepStrictEqual(objectOf("Deployment", host, archive, stores), objectOf("Deployment", host)),
  );

const withStore = (name: string, changes: object) =>
  spec.objectStores.map((store) => (store.name === name ? { ...store, ...changes } : store));

test.each([
  ["archive", "main"],
  ["keys-2", "main"],
  // The main archiver writes the audit trails there.
  ["checkpoints", "main"],
  ["keys-eu", "eu-zone"],
  ["archive-eu-2", "eu-zone"],
])("an edit of the store %s restarts only the archiver %s", (name, host) => {
  for (const changes of [{ prefix: "other/" }, { credentialsSecret: "other" }])
    expect(restartedBy(spec.archive, withStore(name, changes))).toEqual([host]);
});

test("renaming and reordering stores restarts no archiver", () => {
  const stores = withStore("keys", { name: "renamed" }).toReversed();
  expect(restartedBy({ ...spec.archive!, keyStore: "renamed" }, stores)).toEqual([]);
});

test("only an archiver with keys on its volume gets the wrapping key", () => {
  const { destination } = specSchema.parse(parse(readSample("quickstart")).spec).archive!;
  const archive = { ...spec.archive!, destination, keyStore: undefined };
  for (const kind of ["ConfigMap", "Deployment"]) {
    expect(JSON.stringify(objectOf(kind, "main", archive))).toContain("wrapping-key");
    expect(JSON.stringify(objectOf(kind, "eu-zone", archive))).not.toContain("wrapping-key");
  }
  expect(wrappedArchives(swarm, { ...spec, archive })).toEqual([{ name: "production-archive-main", zone: "" }]);
});

test("a zone never falls back to the main bucket", () => {
  const without = { ...spec, archive: { ...spec.archive!, zones: [] } };
  expect(archiveEndpoints(swarm, without, platform)).toHaveLength(1);
  expect(zonesWithoutStore(without)).toEqual(["EU"]);
});

test("each certificate names its archiver's zone to validators, and its host to gateways", () => {
  const named = archiverCertificates("production", "bank", spec).map(({ secret, subject, names }) => [
    secret,
    `https://${names.join()}:7101`,
    ...["", "-2"].map((n) => archiverZoneOf({ kind: "certificate", subject }, [`CN=production-archive${n},O=bank`])),
  ]);
  expect(named).toEqual([
    ["production-archive-tls", urlOf("main"), "", undefined],
    ["production-archive-eu-zone-tls", urlOf("eu-zone"), "EU", undefined],
    ["production-archive-main-2-tls", urlOf("main-2"), undefined, ""],
    ["production-archive-eu-zone-2-tls", urlOf("eu-zone-2"), undefined, "EU"],
  ]);
});
