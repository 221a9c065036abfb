/** What pods get to see of a cluster's Secrets, whatever names an editor of their swarm puts into its spec. */
import { expect, test } from "vitest";
import type { ValidatorSwarmSpec } from "../api/spec/spec.ts";
import { checkpointDestination } from "../api/spec/storage.ts";
import { fullSpec } from "../api/testing/full-swarm.ts";
import { storedSwarm } from "../api/testing/quickstart.ts";
import { clusterPlatform } from "../cluster/platform.ts";
import { arrayAt, isRecord, type JsonRecord, textAt } from "../kube/object-types-and-accessors.ts";
import { runObjects } from "./checkpoint-job-pod.ts";
import { gatewayObjects } from "./gateway.ts";
import { podObject } from "./pod.ts";

const platform = clusterPlatform("validator:0", "operators");
const swarm = storedSwarm("bank", "payments");
const tracing = { endpoint: "http://127.0.0.1:4318", headersSecretName: "headers", samplePercent: 1 };
const full: ValidatorSwarmSpec = { ...fullSpec, monitoring: { ...fullSpec.monitoring, tracing } };

/** The pods' specs by the name of their own container. */
function podsOf(spec: ValidatorSwarmSpec): Readonly<Record<string, JsonRecord>> {
  const identity = { name: "bank-eu-0-g1", seat: "bank-eu-0", generation: 1 };
  const place = { region: "eu-west", zone: "a", node: undefined };
  const run = {
    ...{ swarm, spec, name: "run", owner: swarm, labels: {}, claim: "claim", settings: {}, validators: [] },
    ...{ command: "take" as const, destination: checkpointDestination(spec) ?? {} },
  };
  const serving = { revision: "", spec };
  const input = { swarm, spec, validators: [], serving, green: serving };
  const made = [
    podObject({ swarm, spec, identity, revision: "", place }, platform),
    ...gatewayObjects(input, platform).map(({ object }) => object),
    ...runObjects(run, platform).map(({ object }) => object),
  ];
  const specs = made.flatMap(({ kind, spec: of }) => {
    if (!isRecord(of)) return [];
    const template = isRecord(of["template"]) ? of["template"]["spec"] : undefined;
    const found = kind === "Pod" ? of : template;
    return isRecord(found) ? [found] : [];
  });
  return Object.fromEntries(specs.map((of) => [textAt(arrayAt(of, "containers")[0], "name"), of]));
}

function keysOf(secret: unknown): readonly string[] {
  const items = arrayAt(secret, "items").map((item) => textAt(item, "key"));
  const name = textAt(secret, "secretName") || textAt(secret, "name");
  return (items.length > 0 ? items : ["*"]).map((key) => `${name}/${key}`);
}

/** `<Secret>/<key>` of everything that a pod gets from Secrets. */
function seenBy(spec: JsonRecord | undefined): readonly string[] {
  const mounted = arrayAt(spec, "volumes").flatMap((volume) => {
    const sources = [volume, ...arrayAt(Object(volume).projected, "sources")];
    return sources.flatMap((source) => Object(source).secret ?? []).flatMap(keysOf);
  });
  const variables = [...JSON.stringify(spec).matchAll(/"secretKeyRef":({[^}]*})/g)].map(([, text = ""]) => {
    const { name, key } = JSON.parse(text);
    return `${name}/${key}`;
  });
  return [...mounted, ...variables].sort();
}

test("of the Secrets that a spec names, pods get the keys that they need, and no others", () => {
  const { validator, gateway, checkpoint } = podsOf(full);
  const tls = ["ca.crt", "tls.crt", "tls.key"];
  const proxy = ["proxy/password", "proxy/username"];
  expect(seenBy(validator)).toEqual([
    "bank-ca/ca.crt",
    ...tls.map((key) => `bank-validator-tls/${key}`),
    "bank-wrapping-key/wrapping.key",
    "bank-wrapping-key/wrapping.key.previous",
    "headers/headers",
    ...proxy,
  ]);
  expect(seenBy(gateway)).toEqual([
    "bank-ca/ca.crt",
    ...tls.map((key) => `bank-gateway-tls/${key}`),
    "bank-institutions/*",
    "headers/headers",
    ...proxy,
    "tls/tls.crt",
    "tls/tls.key",
  ]);
  expect(seenBy(checkpoint)).toEqual([
    "bank-ca/ca.crt",
    ...tls.map((key) => `bank-checkpoint-tls/${key}`),
    "bucket/accessKeyId",
    "bucket/secretAccessKey",
    ...proxy,
  ]);
});

test("no editor-chosen container runs under a privileged service account, such as the gateways' signing account", () => {
  const accounts = (sidecars: ValidatorSwarmSpec["podTemplate"]["sidecars"]) => {
    const podTemplate = { ...full.podTemplate, serviceAccountName: "signer", sidecars };
    const checkpoints = full.checkpoints && { ...full.checkpoints, podTemplate };
    const pods = podsOf({ ...full, podTemplate, gateway: { ...full.gateway, podTemplate }, checkpoints });
    return Object.values(pods).map((of) => of["serviceAccountName"]);
  };
  expect(accounts(full.podTemplate.sidecars)).toEqual([undefined, undefined, undefined]);
  expect(accounts([])).toEqual(["signer", "signer", "signer"]);
});
