/** Which pod gets which part of `spec.outgoing`. */
import { expect, test } from "vitest";
import { outgoingReferences } from "../api/spec/outgoing.ts";
import { spec as schema } from "../api/spec/spec.ts";
import { checkpointDestination } from "../api/spec/storage.ts";
import type { Edits } from "../api/testing/invalid-spec-types.ts";
import { withEdits } from "../api/testing/invalid-specs.ts";
import { readQuickstartDocument, storedSwarm } from "../api/testing/quickstart.ts";
import { clusterPlatform } from "../cluster/platform.ts";
import { archiverObjects } from "./archiver.ts";
import { runObjects } from "./checkpoint-job-pod.ts";
import { gatewayObjects } from "./gateway.ts";
import { podObject } from "./pod.ts";

const platform = clusterPlatform("validator:0", "operators");
const swarm = storedSwarm("bank", "payments");
const role = (name: string) => `arn:aws:iam::111122223333:role/${name}`;
const store = (name: string) => ({ name, bucket: name, region: "here", roleArn: role(name) });
const outgoing = {
  trustedAuthorities: [{ secretName: "bank-ca" }, { configMapName: "bundle", key: "trust.pem" }],
  proxy: { url: "http://proxy.bank.example:3128", credentialsSecret: "proxy" },
  workloadIdentity: { audience: "sts.bank.example" },
  kms: { gatewayRoleArn: role("signer"), archiverRoleArn: role("unwrap") },
};
const inBank = {
  "spec.outgoing": outgoing,
  "spec.objectStores": ["archive", "keys", "archive-eu", "keys-eu", "checkpoints"].map(store),
  "spec.checkpoints": { destination: { objectStore: "checkpoints" }, podTemplate: { serviceAccountName: "backup" } },
  "spec.archive": {
    destination: { objectStore: "archive" },
    keyStore: "keys",
    podTemplate: { serviceAccountName: "main" },
    zones: [{ name: "EU", destination: { objectStore: "archive-eu" }, keyStore: "keys-eu", serviceAccountName: "eu" }],
  },
};

/** Returns a function that describes the pod of this name. */
function podsOf(edits: Edits) {
  const spec = schema.parse(Object(withEdits(readQuickstartDocument(), edits)).spec);
  const identity = { name: "validator", seat: "bank-eu-0", generation: 1 };
  const place = { region: "eu-west", zone: "a", node: undefined };
  const run = { swarm, spec, name: "run", owner: swarm, labels: {}, claim: "claim", settings: {}, validators: [] };
  const objects = [
    { object: podObject({ swarm, spec, identity, revision: "", place }, platform) },
    ...gatewayObjects({ swarm, spec, validators: [], serving: { revision: "", spec }, green: undefined }, platform),
    ...archiverObjects({ swarm, spec, archive: spec.archive!, genesis: "", anchor: "", identities: [] }, platform),
    ...runObjects(
      { ...run, name: "replay", command: "replay", destination: checkpointDestination(spec) ?? {} },
      platform,
    ),
    ...runObjects({ ...run, command: "take", destination: checkpointDestination(spec) ?? {} }, platform),
  ].map(({ object }) => Object(object));
  return (name: string) => {
    const found = objects.find(({ kind, metadata }) => metadata.name === name && /Pod$|Deployment/.test(kind));
    const pod = found.spec.template?.spec ?? found.spec;
    const named = (list: { name: string }[], wanted: string) => Object(list.find((each) => each.name === wanted));
    const { env } = pod.containers[0];
    const sources: Record<string, unknown>[] = named(pod.volumes, "outgoing").projected?.sources ?? [];
    return {
      pod,
      sources,
      token: sources.find((each) => "serviceAccountToken" in each)?.["serviceAccountToken"],
      settings: JSON.parse(named(env, "SWARM_OUTGOING").value ?? "{}"),
      hasNodeIdentity: named(env, "AWS_EC2_METADATA_DISABLED").value !== "true",
    };
  };
}

const names = ["validator", "bank-gateway", "bank-archive-main", "bank-archive-eu-zone", "run"];

test.each(names)("%s gets the authorities and the proxy, and no token for the API server", (name) => {
  const { pod, sources, settings } = podsOf(inBank)(name);
  expect(sources.slice(0, 2)).toEqual([
    { secret: { name: "bank-ca", items: [{ key: "ca.crt", path: "authority-0.crt" }] } },
    { configMap: { name: "bundle", items: [{ key: "trust.pem", path: "authority-1.crt" }] } },
  ]);
  expect(settings).toMatchObject({ proxy: { url: outgoing.proxy.url }, authorityFiles: { length: 2 } });
  expect(pod.automountServiceAccountToken).toBe(false);
  expect(JSON.stringify(pod.containers[0].env)).not.toContain("secretKeyRef");
});

test("only a pod that has a role gets a token, for its own account and role", () => {
  const pods = names.map(podsOf(inBank));
  const token = { audience: "sts.bank.example", expirationSeconds: 3_600, path: "token" };
  expect(pods.map((each) => [each.token, each.pod.serviceAccountName, each.settings.kms?.roleArn])).toEqual([
    [undefined, undefined, undefined],
    [token, undefined, role("signer")],
    [token, "main", undefined],
    [token, "eu", undefined],
    [token, "backup", undefined],
  ]);
  const onVolume = podsOf({ ...inBank, "spec.archive": { destination: { pvc: {} } } })("bank-archive-main");
  expect(onVolume.settings.kms.roleArn).toBe(role("unwrap"));
});

test("a store without a role or keys uses the identity of the pod's account, never that of its node", () => {
  const edits = { ...inBank, "spec.outgoing": undefined, "spec.objectStores.4.roleArn": undefined };
  expect(podsOf(edits)("run")).toMatchObject({ sources: [], hasNodeIdentity: false });
});

test("the objects that the setting needs are listed with their keys", () => {
  const spec = schema.parse(Object(withEdits(readQuickstartDocument(), inBank)).spec);
  expect(outgoingReferences(spec.outgoing).map(({ kind, name, keys }) => `${kind} ${name} ${keys}`)).toEqual([
    "Secret bank-ca ca.crt",
    "ConfigMap bundle trust.pem",
    "Secret proxy username,password",
  ]);
});

test("a replay reads the archive as its archiver or with its Secret, and never gets the Secret of its keys", () => {
  expect(podsOf(inBank)("replay").pod.serviceAccountName).toBe("main");
  const stores = inBank["spec.objectStores"].map(({ roleArn: _, ...each }) => ({
    ...each,
    credentialsSecret: each.name,
  }));
  const pods = podsOf({ ...inBank, "spec.objectStores": stores });
  const secretsOf = (name: string) =>
    pods(name).pod.volumes.flatMap(({ secret }: { secret?: { secretName: string } }) => secret?.secretName ?? []);
  expect(pods("replay").pod.serviceAccountName).toBe("backup");
  expect(secretsOf("replay")).toEqual(["checkpoints", "archive"]);
  expect(secretsOf("run")).not.toContain("archive");
});
