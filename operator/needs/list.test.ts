/** The list of needs against the objects that it is made from, and against the samples. */
import { readFileSync } from "node:fs";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { isSampleKey } from "../api/sample-keys.ts";
import { fullSpec } from "../api/testing/full-swarm.ts";
import { storedSwarm } from "../api/testing/quickstart.ts";
import { readSample, readSites } from "../api/testing/samples.ts";
import { parseValidatorSwarm, type ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { clusterPlatform } from "../cluster/platform.ts";
import { checkGenesisKeys } from "./check.ts";
import { listNeeds, type NeedsInput, titleOf } from "./list.ts";
import { plannedObjects } from "./planned-objects.ts";

const base = { swarm: storedSwarm("bank", "payments"), platform: clusterPlatform("image", "operators") };
const needsOf = (spec: ValidatorSwarmSpec, more: Partial<NeedsInput> = {}) =>
  listNeeds({ ...base, spec, issuesCertificates: true, chain: undefined, ...more });

function specOf(manifest: string): ValidatorSwarmSpec {
  const parsed = parseValidatorSwarm(manifest);
  if (parsed.kind !== "ok") throw new Error(JSON.stringify(parsed.problems));
  return parsed.swarm.spec;
}
const production = specOf(readSample("production"));

test("the single-cluster sample needs three Secrets", () => {
  expect(needsOf(production).map((need) => `${titleOf(need)} ${need.keys.toSorted()}`.trim())).toEqual([
    "ConfigMap bank-ca ca.crt",
    "PriorityClass settlement",
    "Secret bank-institutions QSWADEFFXXX.hex,QSWBUS33XXX.hex,QSWCSGSGXXX.hex,QSWDSESSXXX.hex,delegate.hex",
    "Secret gateway-server tls.crt,tls.key",
    "Secret production-operator key",
    "ServiceAccount archiver",
    "ServiceAccount archiver-eu",
    "ServiceAccount checkpoints",
    "StorageClass fast-ssd",
  ]);
});

test("the README's resource needs nothing but volumes, so it starts as printed", () => {
  const [, printed = ""] = /```yaml\n(.*?)```/s.exec(
    readFileSync(new URL("../../README.md", import.meta.url), "utf8"),
  )!;
  expect(needsOf(specOf(printed)).map(titleOf)).toEqual(["default StorageClass"]);
  expect(checkGenesisKeys(specOf(printed), "trial", 0)).toMatchObject([{ result: "ok" }]);
});

test("certificates are needed where neither the operator nor cert-manager issues them", () => {
  const titles = (spec: ValidatorSwarmSpec) => needsOf(spec, { issuesCertificates: false }).map(titleOf);
  const certificates = [
    "archive-eu-zone-2-tls",
    "archive-eu-zone-tls",
    "archive-main-2-tls",
    "archive-tls",
    "checkpoint-tls",
    "gateway-tls",
    "validator-tls",
  ].map((end) => `Secret bank-${end}`);
  expect(titles(production).filter((title) => title.endsWith("-tls"))).toEqual(certificates);
  const issuerRef = { name: "pki", kind: "ClusterIssuer", group: "cert-manager.io" } as const;
  const issued = titles({ ...production, tls: { issuerRef } });
  expect(issued.filter((title) => /-tls$|Issuer/.test(title))).toEqual(["ClusterIssuer pki"]);
});

test("a swarm without gateways needs no bank's key, and one that hibernates needs all", () => {
  const without = needsOf({ ...production, gateway: { ...production.gateway, replicas: 0 } }).map(titleOf);
  expect(without.filter((title) => title.startsWith("Secret"))).toEqual(["Secret production-operator"]);
  expect(needsOf({ ...production, hibernate: true })).toEqual(needsOf(production));
});

test("every key file in the gateways' configuration is needed", () => {
  const webhook = { url: "https://hooks.example" };
  const institutions = [{ bic: "QSWNNL2AXXX", webhook }] as ValidatorSwarmSpec["gateway"]["institutions"];
  const spec = { ...production, gateway: { ...production.gateway, institutions } };
  const files = JSON.stringify(plannedObjects({ ...base, spec })).match(/(?<=var\/lib\/swarm\/keys\/)[\w.]+/g) ?? [];
  expect(files).toContain("QSWNNL2AXXX.webhook");
  expect(needsOf(spec).find(({ name }) => name === "bank-institutions")?.keys).toEqual(expect.arrayContaining(files));
});

/** Returns a copy in which some fields that name another object have a name of their own, `given-N`. */
function renameReferences(spec: ValidatorSwarmSpec, isChosen: () => boolean): ValidatorSwarmSpec {
  let count = 0;
  const rename = (name: unknown) => (isChosen() ? `given-${count++}` : name);
  return JSON.parse(JSON.stringify(spec), (field, value) => {
    if (/(secret|secretName|configMapName|ClassName|AccountName)$/i.test(field)) return rename(value);
    if (/^configMap(KeyRef)?$/.test(field)) return { ...value, name: rename(value.name) };
    return field === "imagePullSecrets" ? [{ name: rename("pull") }] : value;
  });
}

test("whatever a spec names and a pod or claim refers to is in the list, wherever the reference is", async () => {
  const env = [{ name: "A", valueFrom: { configMapKeyRef: { name: "variables", key: "a" } } }];
  const sidecars = fullSpec.podTemplate.sidecars?.map((sidecar) => ({ ...sidecar, env }));
  const specs = [production, fullSpec, { ...fullSpec, podTemplate: { ...fullSpec.podTemplate, sidecars } }];
  const property = fc.property(
    fc.constantFrom(...specs),
    fc.iterator(fc.boolean(), { minLength: Number.POSITIVE_INFINITY }),
    (given, choices) => {
      const spec = renameReferences(given, () => choices.next().value!);
      const referred = JSON.stringify(plannedObjects({ ...base, spec })).match(/given-\d+/g) ?? [];
      expect(needsOf(spec).map(({ name }) => name)).toEqual(expect.arrayContaining(referred));
    },
  );
  await fc.assert(property, { numRuns: 60 });
});

test("every public key of the samples for production is known as a placeholder", () => {
  const samples = (["production", "consortium"] as const).map((name) => readSites(name));
  const text = [readSample("production"), ...samples.flatMap(({ terms, sites }) => [terms, ...sites.values()])].join();
  expect(text.match(/\b[0-9a-f]{64}\b/g)?.filter((key) => !isSampleKey(key))).toEqual([]);
  expect(checkGenesisKeys(production, "production", 0)).toMatchObject([
    { result: "missing", message: expect.stringMatching(/governance key 3, QSWADEFFXXX, .*the delegate/) },
  ]);
});
