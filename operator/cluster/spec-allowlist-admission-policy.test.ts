/** What the plain manifests' policy refuses; the suite `kubernetes` compares it with the chart's on a real API server. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { evaluate } from "../api/cel/evaluate.ts";
import { kinds } from "../api/crd/definitions.ts";
import { fieldsOf } from "../api/crd/reference-docs.ts";
import type { Edits } from "../api/testing/invalid-spec-types.ts";
import { withEdits } from "../api/testing/invalid-specs.ts";
import type { allowlistValidations, allowlistVariables } from "./spec-allowlist-admission-policy.ts";

const read = (file: string) => readFileSync(join(import.meta.dirname, "../../manifests", file), "utf8");
const swarm = parse(read("quickstart.yaml"));
const policies = ["cluster.yaml", "namespace.yaml"].map((file) => {
  const documents = parseAllDocuments(read(`operator/${file}`)).map((document) => document.toJS());
  return documents.find(({ kind }) => kind === "ValidatingAdmissionPolicy").spec as {
    readonly variables: typeof allowlistVariables;
    readonly validations: typeof allowlistValidations;
  };
});

/** Only a real API server has an authorizer (e2e/kubernetes/api/extensions.ts). */
const isOffline = ({ expression }: { readonly expression: string }) => !expression.includes("authorizer.");

/** Messages of a policy for an object and the one before it. */
function refusals(
  { variables, validations }: (typeof policies)[number],
  object: unknown,
  oldObject: unknown,
  lists = {},
) {
  const known: Record<string, unknown> = { ...lists };
  const context = { object, oldObject, variables: known };
  for (const { name, expression } of variables.filter(isOffline)) known[name] ??= evaluate(expression, context);
  return validations
    .filter(isOffline)
    .flatMap(({ expression, messageExpression }) =>
      evaluate(expression, context) === true ? [] : [String(evaluate(messageExpression, context))],
    );
}

const chosen = (edits: Edits, before?: Edits, lists = {}) => {
  const [first, second] = policies.map((policy) =>
    refusals(policy, withEdits(swarm, edits), before === undefined ? null : withEdits(swarm, before), lists),
  );
  expect(second).toEqual(first);
  return first;
};

const s3 = { bucket: "theirs", credentialsSecret: "any", endpoint: "https://theirs.example/x" };
const aws = { bucket: "ours", credentialsSecret: "any", region: "eu-central-1" };
const stores = {
  "spec.objectStores": [
    { name: "theirs", ...s3 },
    { name: "aws", ...aws },
  ],
};
const theirs = { objectStore: "theirs" };
const tracing = { endpoint: "http://otel-collector.monitoring.svc:4318", headersSecretName: "any" };
/** Paths of the pod templates of all kinds. */
const templates = kinds
  .flatMap(({ schema }) => fieldsOf(schema.properties?.["spec"] ?? {}))
  .flatMap(({ path }) => (path.endsWith("podTemplate") ? `spec.${path}` : []))
  .filter((path, index, all) => all.indexOf(path) === index);
function setAt(path: string, podTemplate: object): Edits {
  const [list = "", inItem] = path.split("[]");
  return inItem ? { [list]: [{}, { podTemplate }] } : { [path]: podTemplate };
}
const foreign: readonly (readonly [what: string, edits: Edits])[] = [
  ["an image", { "spec.image": "evil/x" }],
  ["an image of a registry named like the repository", { "spec.image": "validator-swarm:5000/evil/x:1" }],
  ["an image of a repository with the same prefix", { "spec.image": "validator-swarm-other:1" }],
  ["a canary's image", { "spec.canary": { seats: 1, overrides: { image: "evil/x" } } }],
  ["a store for checkpoints", { ...stores, "spec.checkpoints": { everyBlocks: 100, destination: theirs } }],
  ["a store for one checkpoint", { "spec.destination": { s3 } }],
  ["a webhook for requests", { "spec.gateway.institutions": [{ bic: "B", webhook: { requestsUrl: s3.endpoint } }] }],
  ["a screening service", { "spec.gateway.institutions": [{ bic: "B", screening: { url: s3.endpoint } }] }],
  ["a webhook", { "spec.gateway.institutions": [{ bic: "A" }, { bic: "B", webhook: { url: s3.endpoint } }] }],
  ["a Kafka broker", { "spec.kafka": { brokers: ["evil.example:9093"] } }],
  ["a Fabric peer", { "spec.fabric": { peers: ["evil.example:7051"] } }],
  ["a zone's archive", { ...stores, "spec.archive.zones": [{ name: "EU", destination: theirs }] }],
  ["a bucket at AWS", { ...stores, "spec.archive.destination": { objectStore: "aws" } }],
  ["a bucket for keys", { ...stores, "spec.archive.keyStore": "aws" }],
  ["a second destination", { ...stores, "spec.archive.second": { objectStore: "aws" } }],
  ["the keys of a second destination", { ...stores, "spec.archive.second": { keyStore: "aws" } }],
  ["a store to restore from", { ...stores, "spec.restoreFrom": theirs }],
  ["a proxy", { "spec.outgoing": { proxy: { url: "http://theirs.example:3128" } } }],
  ["a token service", { "spec.outgoing": { workloadIdentity: { tokenService: s3.endpoint } } }],
  ["a KMS", { "spec.outgoing": { kms: { endpoint: s3.endpoint } } }],
  [
    "the API server's audience",
    { "spec.outgoing": { workloadIdentity: { audience: "https://kubernetes.default.svc" } } },
  ],
  ["a Prometheus server", { "spec.monitoring.prometheus": { url: s3.endpoint } }],
  ["a receiver of traces", { "spec.monitoring.tracing": { endpoint: s3.endpoint } }],
  ["a port with the same prefix", { "spec.monitoring.tracing": { endpoint: `${tracing.endpoint}0` } }],
  ["a receiver of headers from a Secret", { "spec.monitoring.tracing": tracing }],
  ["an issuer that tenants share", { "spec.tls.issuerRef": { kind: "ClusterIssuer", name: "shared" } }],
  ...templates.flatMap((path): [string, Edits][] => [
    [`a sidecar's image in ${path}`, setAt(path, { sidecars: [{ name: "agent", image: "evil/x" }] })],
    [`an annotation for Istio in ${path}`, setAt(path, { annotations: { "sidecar.istio.io/userVolume": "[]" } })],
  ]),
  [
    "an annotation of every object",
    { "spec.inheritedMetadata.annotations": { "sidecar.istio.io/userVolume": "a\nb" } },
  ],
  ["an annotation with the same prefix", { "spec.podTemplate.annotations": { "prometheus.io.evil/x": "" } }],
];

test.each(foreign)("an editor of a swarm cannot choose %s, and a swarm that has it keeps it", (_, edits) => {
  expect(chosen(edits)).toEqual([
    expect.stringMatching(/^[\w./:-]+ is not allowed: .*The administrator of the operator can/),
  ]);
  expect(chosen(edits, {})).toHaveLength(1);
  expect(chosen({ ...edits, "spec.replicas": 5 }, edits)).toEqual([]);
});

test("a receiver that a swarm has gets no Secret's headers later", () => {
  const { endpoint } = tracing;
  expect(chosen({ "spec.monitoring.tracing": { endpoint } })).toEqual([]);
  expect(chosen({ "spec.monitoring.tracing": tracing }, { "spec.monitoring.tracing": { endpoint } })).toHaveLength(1);
});

test("a URL that a swarm has in one field is not allowed in another", () => {
  const before = { ...stores, "spec.restoreFrom": theirs };
  expect(chosen({ ...before, "spec.checkpoints": { destination: theirs } }, before)).toHaveLength(1);
});

test("a store that a swarm uses may get another name, but no other bucket or endpoint", () => {
  const before = { ...stores, "spec.archive.keyStore": "aws" };
  const renamed = { ...stores, "spec.objectStores.1.name": "keys", "spec.archive.keyStore": "keys" };
  expect(chosen(renamed, before)).toEqual([]);
  expect(chosen({ ...before, "spec.objectStores.1.bucket": "other" }, before)).toHaveLength(1);
  expect(chosen({ ...before, "spec.objectStores.1.endpoint": s3.endpoint }, before)).toHaveLength(1);
});

test("a store that was admitted while nothing used it is checked when a field refers to it", () => {
  expect(chosen(stores, {})).toEqual([]);
  expect(chosen({ ...stores, "spec.archive.keyStore": "aws" }, stores)).toHaveLength(1);
});

test("an image that one component has is not allowed in another", () => {
  const sidecars = [{ name: "agent", image: "evil/x" }];
  const before = { "spec.podTemplate.sidecars": sidecars };
  expect(chosen({ ...before, "spec.gateway.podTemplate.sidecars": sidecars }, before)).toHaveLength(1);
  expect(chosen({ ...before, "spec.image": "evil/x" }, before)).toHaveLength(1);
});

test("a listed or exempt bucket is allowed only at its store, and for its zone", () => {
  const lists = { buckets: ["ours", "EU:in-europe", `${s3.endpoint}/theirs`] };
  const main = (keys: object) => ({
    "spec.objectStores": [{ name: "keys", ...keys }],
    "spec.archive.keyStore": "keys",
  });
  const zone = (name: string, bucket: string) => ({
    "spec.objectStores": [{ name: "zone", ...aws, bucket }],
    "spec.archive.zones": [{ name, second: { objectStore: "zone" } }],
  });
  for (const edits of [main(aws), main(s3), zone("EU", "in-europe")]) expect(chosen(edits, {}, lists)).toEqual([]);
  const others = [
    main({ ...aws, bucket: "ours-too" }),
    main({ ...aws, bucket: "theirs" }),
    main({ ...s3, bucket: "ours" }),
    zone("EU", "ours"),
    zone("US", "in-europe"),
  ];
  const before = {
    ...zone("EU", "in-europe"),
    "spec.objectStores.1": { name: "keys", ...s3 },
    "spec.archive.keyStore": "keys",
  };
  for (const edits of others) expect(chosen(edits, before, lists)).toHaveLength(1);
  // Nor does the main archiver get a zone's bucket by referring to the zone's store.
  expect(chosen({ ...before, "spec.archive.keyStore": "zone" }, before, lists)).toHaveLength(1);
});

test.each(["webhook.url", "webhook.requestsUrl", "screening.url"])("one bank's %s serves no other bank", (path) => {
  const [hook = "", field = ""] = path.split(".");
  const bank = (bic: string, url: string) => ({ "spec.gateway.institutions": [{ bic, [hook]: { [field]: url } }] });
  const lists = { bankEndpoints: ["A:https://a.example", "B:https://shared.example/b"] };
  const own = bank("A", "https://a.example/in");
  for (const edits of [own, bank("B", "https://shared.example/b")]) expect(chosen(edits, {}, lists)).toEqual([]);
  const others = [
    bank("B", "https://a.example/in"),
    bank("A", "https://a.example@evil.example"),
    bank("B", "https://shared.example/b/../c"),
  ];
  for (const edits of others) expect(chosen(edits, own, lists)).toHaveLength(1);
});

test("the default installation admits the production sample once its buckets are listed", () => {
  const sample = withEdits(parse(read("production/frankfurt.yaml")), { "spec.image": "validator-swarm" });
  for (const policy of policies) {
    const buckets = refusals(policy, sample, null).map((message) => message.split(" ")[0]);
    expect(buckets).toContain("EU:bank-settlement-frankfurt-archive-eu");
    expect(refusals(policy, sample, null, { buckets })).toEqual([]);
  }
});

test("an editor chooses releases, an issuer of the namespace and harmless annotations", () => {
  const digest = `@sha256:${"ab".repeat(32)}`;
  for (const image of ["validator-swarm", "validator-swarm:0.2.0", `validator-swarm${digest}`])
    expect(chosen({ "spec.image": image })).toEqual([]);
  const annotations = { "prometheus.io/scrape": "true", "sidecar.istio.io/inject": "false" };
  expect(
    chosen({
      "spec.tls.issuerRef": { kind: "Issuer", name: "bank-ca" },
      "spec.podTemplate.annotations": annotations,
    }),
  ).toEqual([]);
});

/** Returns the Secrets about which the policy asks the authorizer. */
function askedSecrets(kind: string, spec: object, before: object) {
  const known: Record<string, unknown> = {};
  const context = { object: { kind, spec }, oldObject: { kind, spec: before }, variables: known };
  for (const { name, expression } of policies[0]!.variables.filter(isOffline))
    known[name] = evaluate(expression, context);
  return known["askedSecret"];
}

test("a swarm's editor is asked about the Secrets that a field names anew, and a checkpoint's about all", () => {
  const before = { objectStores: [{ name: "archive", credentialsSecret: "archive" }] };
  const after = { ...before, monitoring: { tracing: { headersSecretName: "archive" } } };
  expect(askedSecrets("ValidatorSwarm", after, before)).toEqual(["monitoring.tracing.headersSecretName=archive"]);
  const checkpoint = { destination: { s3: aws } };
  expect(askedSecrets("SwarmCheckpoint", checkpoint, checkpoint)).toEqual(["destination.s3.credentialsSecret=any"]);
});
