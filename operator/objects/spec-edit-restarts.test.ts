/** An edit restarts a seat if and only if it changes what the seat's process is started with. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import { kinds } from "../api/crd/definitions.ts";
import { fieldsOf } from "../api/crd/reference-docs.ts";
import type { StructuralSchema } from "../api/crd/structural-schema.ts";
import { parametersOf } from "../api/spec/consensus.ts";
import { rowOf } from "../api/spec-change-effects.ts";
import type { Edits } from "../api/testing/invalid-spec-types.ts";
import { withEdits } from "../api/testing/invalid-specs.ts";
import { storedSwarm } from "../api/testing/quickstart.ts";
import { checkValidatorSwarm, type ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { clusterPlatform } from "../cluster/platform.ts";
import { arrayAt, isRecord, textAt } from "../kube/object-types-and-accessors.ts";
import { desiredOf } from "../plan/api-conversion.ts";
import { mainContainer } from "./containers.ts";
import { podObject } from "./pod.ts";
import { configObject } from "./validator-config.ts";

const platform = clusterPlatform("validator-swarm:1", "operators");
const name = "quickstart";
const swarm = storedSwarm(name, "bank");
const [one, two] = ["eu-west", "us-east"].map((region) => ({ region, seat: `${name}-${region}-0` }));
if (!one || !two) throw new Error("there are two seats");

const manifest = parse(readFileSync(join(import.meta.dirname, `../../manifests/${name}.yaml`), "utf8"));
const withAll = withEdits(manifest, {
  "spec.image": "validator:1",
  "spec.placement.surviveRegionLoss": false,
  "spec.exposure": { type: "NodePort", announce: [{ seat: one.seat, host: "seat.example.org" }] },
  "spec.podTemplate": {
    env: [{ name: "TZ", value: "UTC" }],
    labels: { team: "a" },
    annotations: { note: "a" },
    topologySpreadConstraints: [{ topologyKey: "rack" }],
    volumes: [{ name: "room", emptyDir: {} }],
    sidecars: [{ name: "agent", image: "agent:1", volumeMounts: [{ name: "room", mountPath: "/room" }] }],
  },
  "spec.podTemplate.resources": { requests: { cpu: 1, memory: "2Gi" } },
  "spec.monitoring.tracing": { endpoint: "https://traces.example" },
  "spec.outgoing": {
    trustedAuthorities: [{ configMapName: "bank-ca" }],
    proxy: { url: "http://proxy.example:3128" },
    kms: { validatorRoleArn: "arn:aws:iam::111122223333:role/unwrap" },
  },
});
const checked = checkValidatorSwarm(withAll);
if (checked.kind !== "ok") throw new Error(JSON.stringify(checked.problems));
const { spec } = checked.swarm;
const changed = (edits: Edits, from: unknown = spec) => withEdits(from, edits) as ValidatorSwarmSpec;

/** Genesis with the original name and parameters. */
const genesis = new TextEncoder().encode(JSON.stringify({ chainName: name, parameters: parametersOf(spec.consensus) }));

/** Fields of a pod that cannot change while it runs, and that count for more than its scheduling. */
const podFields = [
  "securityContext",
  "volumes",
  "serviceAccountName",
  "priorityClassName",
  "terminationGracePeriodSeconds",
];

/** Everything that the seat's pod gets at its start. */
function startedWith(of: ValidatorSwarmSpec, { region, seat }: typeof one & {}): unknown {
  const identity = { name: `${seat}-g1`, seat, generation: 1 };
  const place = { region, zone: undefined, node: undefined };
  const pod = podObject({ swarm, spec: of, identity, revision: "", place }, platform);
  const { image, command, args, env, securityContext } = mainContainer(pod) ?? {};
  // The log level is followed by the running process.
  const {
    peers,
    log: _,
    ...config
  } = JSON.parse(
    textAt(configObject({ swarm, spec: of, identity, region, genesis, others: [] }, platform)["data"], "config.json"),
  );
  const ofPod = podFields.map((field) => (isRecord(pod["spec"]) ? pod["spec"][field] : undefined));
  // The policy only counts when an image is pulled.
  const sidecars = arrayAt(pod["spec"], "initContainers").map((each) => ({ ...Object(each), imagePullPolicy: "" }));
  return JSON.stringify([image, command, args, env, securityContext, ofPod, sidecars, config, peers.toSorted(byText)]);
}
const byText = (a: unknown, b: unknown) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1);

/** The values that the planner compares to decide whether the seat's pod is outdated. */
const revised: typeof startedWith = (of) => desiredOf(name, of).podRevision;

/** Seats for which this measure differs between two specs. */
const differ = (measure: typeof revised, a: ValidatorSwarmSpec, b: ValidatorSwarmSpec) =>
  [one, two].filter((seat) => measure(a, seat) !== measure(b, seat)).map(({ seat }) => seat);

function another(schema: StructuralSchema, value: unknown): unknown {
  if (schema.enum) return schema.enum.find((each) => each !== value);
  if (typeof value === "number" || schema.type === "integer") return Number(value ?? schema.minimum ?? 0) + 1;
  if (typeof value === "boolean" || schema.type === "boolean") return value !== true;
  if (schema.type === "array") return ["/dns4/another.example/tcp/7100"];
  if (schema.type === "object" || schema["x-kubernetes-preserve-unknown-fields"]) return { another: "value" };
  return `${value ?? ""}2`;
}
const at = (path: string) =>
  path.split(".").reduce<unknown>((value, key) => (value as Record<string, unknown> | undefined)?.[key], spec);

const fields = fieldsOf(kinds[0]!.schema.properties!["spec"]!);
const leaves = fields.filter(
  ({ path }) =>
    !fields.some((other) => other.path.startsWith(`${path}.`) || other.path.startsWith(`${path}[].`)) &&
    rowOf(path)?.class !== "immutable" &&
    // A later protocol version is left out: processes rehearse it from their next start on, without a restart for it.
    path !== "protocolVersion" &&
    // Sidecars exclude an account, and this spec has some.
    path !== "podTemplate.serviceAccountName" &&
    !/^(canary|autoscaling|checkpoints|links)\b/.test(path),
);

describe("a changed value restarts exactly the affected seats", () => {
  test.each(leaves.map(({ path, schema }) => ({ path, schema })))("$path", ({ path, schema }) => {
    const place = path.replaceAll("[]", ".0");
    const now = changed({ [place]: another(schema, at(place)) });
    expect(differ(revised, spec, now)).toEqual(differ(startedWith, spec, now));
  });
});

test("another hub restarts a shard's seats", () => {
  const of = (swarm: string) => changed({ links: [{ name: "p1", hub: { swarm } }] });
  for (const measure of [revised, startedWith]) expect(differ(measure, of("a"), of("b"))).toEqual([one.seat, two.seat]);
});

test("equal quantities in different notation are not a change", () => {
  const { resources } = desiredOf(name, spec);
  const of = (requests: object) => desiredOf(name, changed({ "podTemplate.resources.requests": requests })).resources;
  expect([of({ cpu: "1000m", memory: "2048Mi" }) === resources, of({ cpu: "2" }) === resources]).toEqual([true, false]);
});

describe("no seat is restarted by", () => {
  const { regions } = spec;
  const north = { ...regions[0], name: "north" };
  test.each<[string, Edits]>([
    ["a region that comes", { regions: [...regions, north], replicas: 5 }],
    ["a region that goes", { regions: regions.slice(0, 3), replicas: 3 }],
    ["regions in another order", { regions: regions.toReversed() }],
    ["becoming a site", { site: { chainName: name, owner: "ab".repeat(32) }, "exposure.type": "LoadBalancer" }],
    ["what a seat announces", { "exposure.announce": [{ seat: `${name}-x-0`, host: "seat.example.org" }] }],
    ["traces that go nowhere", { "monitoring.tracing": { samplePercent: 50 } }],
  ])("%s", (what, edits) => {
    const before = what.startsWith("traces") ? changed({ "monitoring.tracing": { samplePercent: 1 } }) : spec;
    expect(revised(changed(edits, before), two)).toBe(revised(before, two));
  });
});
