/** What the plain manifests' policy refuses; the suite `kubernetes` compares it with the chart's on a real API server. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import type { Edits } from "../api/testing/invalid-spec-types.ts";
import { withEdits } from "../api/testing/invalid-specs.ts";
import { evaluate } from "../api/testing/offline-cel-evaluator.ts";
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

/** Messages of a policy for an object and the one before it. */
function refusals({ variables, validations }: (typeof policies)[number], object: unknown, oldObject: unknown) {
  const known: Record<string, unknown> = {};
  const context = { object, oldObject, variables: known };
  for (const { name, expression } of variables) known[name] = evaluate(expression, context);
  return validations.flatMap(({ expression, messageExpression }) =>
    evaluate(expression, context) === true ? [] : [String(evaluate(messageExpression, context))],
  );
}

const chosen = (edits: Edits, before?: Edits) => {
  const [first, second] = policies.map((policy) =>
    refusals(policy, withEdits(swarm, edits), before === undefined ? null : withEdits(swarm, before)),
  );
  expect(second).toEqual(first);
  return first;
};

const s3 = { bucket: "theirs", credentialsSecret: "any", endpoint: "https://theirs.example/x" };
const tracing = { endpoint: "http://otel-collector.monitoring.svc:4318", headersSecretName: "any" };
const foreign: readonly (readonly [what: string, edits: Edits])[] = [
  ["an image", { "spec.image": "evil/x" }],
  ["an image of a registry named like the repository", { "spec.image": "validator-swarm:5000/evil/x:1" }],
  ["an image of a repository with the same prefix", { "spec.image": "validator-swarm-other:1" }],
  ["a canary's image", { "spec.canary": { seats: 1, overrides: { image: "evil/x" } } }],
  ["a sidecar's image", { "spec.podTemplate.sidecars": [{ name: "agent", image: "evil/x" }] }],
  ["a store for checkpoints", { "spec.checkpoints": { everyBlocks: 100, destination: { s3 } } }],
  ["a store for one checkpoint", { "spec.destination": { s3 } }],
  ["a webhook for requests", { "spec.gateway.institutions": [{ bic: "B", webhook: { requestsUrl: s3.endpoint } }] }],
  ["a screening service", { "spec.gateway.institutions": [{ bic: "B", screening: { url: s3.endpoint } }] }],
  ["a webhook", { "spec.gateway.institutions": [{ bic: "A" }, { bic: "B", webhook: { url: s3.endpoint } }] }],
  ["a Kafka broker", { "spec.exports": [{ postgres: {} }, { kafka: { brokers: ["evil.example:9093"] } }] }],
  ["a Fabric peer", { "spec.exports": [{ fabric: { peer: "evil.example:7051" } }] }],
  ["a zone's archive", { "spec.archive.zones": [{ name: "EU", destination: { s3 } }] }],
  ["a store to restore from", { "spec.restoreFrom": { s3 } }],
  ["a Prometheus server", { "spec.monitoring.prometheus": { url: s3.endpoint } }],
  ["a receiver of traces", { "spec.monitoring.tracing": { endpoint: s3.endpoint } }],
  ["a port with the same prefix", { "spec.monitoring.tracing": { endpoint: `${tracing.endpoint}0` } }],
  ["a receiver of headers from a Secret", { "spec.monitoring.tracing": tracing }],
  ["an issuer that tenants share", { "spec.tls.issuerRef": { kind: "ClusterIssuer", name: "shared" } }],
  ["an annotation for Istio", { "spec.podTemplate.annotations": { "sidecar.istio.io/userVolume": "a\nb" } }],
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
  const before = { "spec.restoreFrom": { s3 } };
  expect(chosen({ ...before, "spec.checkpoints": { destination: { s3 } } }, before)).toHaveLength(1);
});

test("the default installation admits the URLs of the production sample", () => {
  const sample = withEdits(parse(read("production/frankfurt.yaml")), { "spec.image": "validator-swarm" });
  for (const policy of policies) expect(refusals(policy, sample, null)).toEqual([]);
});

test("an editor chooses releases, AWS, an issuer of the namespace and harmless annotations", () => {
  const digest = `@sha256:${"ab".repeat(32)}`;
  for (const image of ["validator-swarm", "validator-swarm:0.2.0", `validator-swarm${digest}`])
    expect(chosen({ "spec.image": image })).toEqual([]);
  const { endpoint: _, ...aws } = s3;
  const annotations = { "prometheus.io/scrape": "true", "sidecar.istio.io/inject": "false" };
  expect(
    chosen({
      "spec.checkpoints": { everyBlocks: 100, destination: { s3: { ...aws, region: "eu-central-1" } } },
      "spec.tls.issuerRef": { kind: "Issuer", name: "bank-ca" },
      "spec.podTemplate.annotations": annotations,
    }),
  ).toEqual([]);
});
