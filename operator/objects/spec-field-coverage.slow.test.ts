/** Every field of a spec must influence a pod or another object, the plan, or the genesis. */

import { expect, test } from "vitest";
import { ed25519Signer } from "../../lib/keys/ed25519.ts";
import { startupPart } from "../../lib/service/reloaded-fields.ts";
import { blsSigner } from "../../protocol/crypto/bls.ts";
import { provePeerKey } from "../../protocol/ledger/state/membership/peer-proof.ts";
import { kinds } from "../api/crd/definitions.ts";
import { fieldsOf } from "../api/crd/reference-docs.ts";
import type { StructuralSchema } from "../api/crd/structural-schema.ts";
import type { ValidatorSwarmSpec } from "../api/spec/spec.ts";
import { checkpointDestination } from "../api/spec/storage.ts";
import { fullSpec } from "../api/testing/full-swarm.ts";
import { withEdits } from "../api/testing/invalid-specs.ts";
import { storedSwarm } from "../api/testing/quickstart.ts";
import { policyOf } from "../checkpoints/observe.ts";
import { clusterPlatform } from "../cluster/platform.ts";
import { desiredOf } from "../plan/api-conversion.ts";
import type { MemberChange } from "../plan/governance-transaction-types.ts";
import { releaseIdOf } from "../plan/revision-name.ts";
import { revisionOf, specOfRevision } from "../plan/rollout/revision.ts";
import { foundAlone } from "../sites/found.ts";
import { archiverObjects } from "./archiver.ts";
import { runObjects } from "./checkpoint-job-pod.ts";
import { gatewayObjects } from "./gateway.ts";
import { networkPolicyObject } from "./network-policy.ts";
import { podObject } from "./pod.ts";
import { seatEndpoints } from "./seat-endpoints.ts";
import { seatServiceObject, serviceObject } from "./service.ts";
import { configObject } from "./validator-config.ts";
import { volumeObject } from "./volume.ts";

/** Fields whose effect no object shows, each with the place that covers it. */
const elsewhere: Readonly<Record<string, string>> = {
  "genesis.institutions[].name": "For people.",
  "genesis.governance.proofs": "cli/governance/fill-keys.test.ts: they are checked, and are in no genesis.",
  "canary.description": "For people.",
  "canary.overrides.logLevel": "e2e/faults/rollouts/canary.e2e.ts",
  autoscaling: "operator/api/testing/invalid-field-combinations.ts: it bounds `replicas`.",
  "capacity.duplicateWindowDays": "operator/plan/capacity-status.test.ts: it changes only defaults.",
  "authority.keySecretName": "e2e/kubernetes/api/swarm-lifecycle-scenarios.ts",
  trialKeys: "operator/certificates/trial-keys.io.test.ts",
  inheritedMetadata: "operator/workloads.io.test.ts",
  restoreFrom: "e2e/faults/restore.e2e.ts",
  "links[].name": "e2e/extensions/links/operator.e2e.ts",
  "objectStores[].name": "operator/api/testing/invalid-object-stores.ts: other fields refer to it.",
  "gateway.groups[]": "operator/objects/gateway-groups.test.ts",
  "gateway.institutions[].group": "operator/objects/gateway-groups.test.ts: it names one of the groups.",
  "archive.zones[]": "operator/objects/archiver.test.ts",
  "outgoing.trustedAuthorities[].configMapName": "operator/objects/outgoing.test.ts: it excludes `secretName`.",
  "outgoing.kms.archiverRoleArn":
    "operator/objects/outgoing.test.ts: only an archiver with keys on its volume needs it.",
  "monitoring.prometheus": "e2e/faults/rollouts/canary.e2e.ts",
  "tls.issuerRef": "operator/certificates/cert-manager.io.test.ts",
  "tls.selfManaged": "operator/certificates/swarm-certificates.io.test.ts",
  "disruption.allowSettlementPause": "operator/plan/disruption/lock.ts",
};

const platform = clusterPlatform("validator:0", "operators");
const swarm = storedSwarm("quickstart", "bank");

const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");
function keysOf(seed: number) {
  const signer = blsSigner(new Uint8Array(32).fill(seed));
  const peer = ed25519Signer(new Uint8Array(32).fill(seed));
  const peerKey = peer.publicKey;
  const peerProof = provePeerKey(peer, { chainName: "quickstart", site: "quickstart", seat: identity.seat });
  const keys = { blsKey: hex(signer.publicKey), peerKey: hex(peerKey) };
  return { keys, proofOfPossession: hex(signer.provePossession(peerKey)), peerProof };
}
const [region] = fullSpec.regions;
const identity = { name: `quickstart-${region?.name}-0-g1`, seat: `quickstart-${region?.name}-0`, generation: 1 };
const own: MemberChange = { id: identity.seat, power: 1, region: region?.name ?? "", zones: [], ...keysOf(1) };
/** Only the first region is used, because each seat's proof would be verified again for every field. */
const spec: ValidatorSwarmSpec = {
  ...fullSpec,
  consensus: { ...fullSpec.consensus, coverage: { requiredRegions: { [own.region]: 1 } } },
};

function effects(of: ValidatorSwarmSpec): string {
  const { podRevision: _, canary, ...desired } = desiredOf("quickstart", of);
  const place = { region: region?.name ?? "", zone: "a", node: undefined };
  const pods = [of, specOfRevision(of, canary?.revision ?? "", []) ?? of].flatMap((each) => [
    podObject({ swarm, spec: each, identity, revision: "", place }, platform),
    configObject({ swarm, spec: each, identity, region: place.region, others: [], genesis: undefined }, platform),
  ]);
  const genesis = foundAlone({
    name: "quickstart",
    spec: { ...of, site: undefined, restoreFrom: undefined },
    members: [own],
    operatorKey: "aa".repeat(32),
    institutionKeys: new Map(),
    time: 1,
  });
  const run = {
    ...{ swarm, spec: of, name: "run", owner: swarm, labels: {}, claim: "claim", settings: {}, validators: [] },
    ...{ command: "take" as const, destination: checkpointDestination(of) ?? {} },
  };
  return JSON.stringify([
    desired,
    [canary?.seats, canary?.duration, canary?.analysis],
    pods,
    genesis.kind === "ok" ? JSON.parse(Buffer.from(genesis.bytes).toString()) : genesis.reason,
    gatewayObjects(
      { swarm, spec: of, validators: [], serving: { revision: "", spec: of }, green: undefined },
      platform,
    ),
    [
      networkPolicyObject(swarm, of, "operators"),
      serviceObject(swarm, of, "peers", "peers"),
      seatServiceObject(swarm, of, identity),
      seatEndpoints(of, ["quickstart-eu-west-0"], []),
    ],
    volumeObject(swarm, of, identity),
    of.archive &&
      archiverObjects({ swarm, spec: of, archive: of.archive, genesis: "", anchor: "", identities: [] }, platform),
    [policyOf(of), of.checkpoints?.retention, runObjects(run, platform)],
  ]);
}

/** Returns another value of the same type. */
function another({ type, enum: words, items, ...schema }: StructuralSchema, value: unknown): unknown {
  if (words) return words.find((word) => word !== value);
  if (schema["x-kubernetes-int-or-string"]) return "7";
  if (schema["x-kubernetes-preserve-unknown-fields"]) return { podAffinity: {} };
  switch (type) {
    case "boolean":
      return value !== true;
    case "integer":
      return Number(value ?? 1) + 1;
    case "array":
      return [...((value as readonly unknown[] | undefined) ?? []), "another"];
    case "object":
      return { ...Object(value), another: schema.additionalProperties?.type === "integer" ? 1 : "another" };
    default:
      return `${value ?? ""}7`;
  }
}

const schema = kinds[0]!.schema.properties!["spec"]!;
const fields = fieldsOf(schema);
const leaves = fields.filter(
  ({ path }) =>
    !fields.some((other) => /^(\[\])?\./.test(other.path.slice(path.length)) && other.path.startsWith(path)),
);
/** These templates have sidecars, which exclude an account (pod-secret-isolation.test.ts). */
const isAccount = (path: string) => path.endsWith("podTemplate.serviceAccountName");
const isElsewhere = (path: string) =>
  isAccount(path) || Object.keys(elsewhere).some((each) => path === each || path.startsWith(`${each}.`));

function withAnother({ path, schema: leaf }: (typeof leaves)[number]): ValidatorSwarmSpec {
  const at = path.replaceAll("[]", ".0");
  const value = at.split(".").reduce<unknown>((each, name) => Object(each)[name], spec);
  // Screening has no default for its URL.
  const service = path.includes(".screening.") && { "gateway.institutions.0.screening.url": "https://screen.example/" };
  return withEdits(spec, {
    ...service,
    [at]: path.endsWith("Store") ? "spare" : another(leaf, value),
  }) as ValidatorSwarmSpec;
}

test("only the image makes another release", () => {
  const releases = leaves.filter(
    (field) => releaseIdOf(revisionOf(withAnother(field))) !== releaseIdOf(revisionOf(spec)),
  );
  expect(releases.map(({ path }) => path)).toEqual(["image"]);
});

test("every field has an effect", () => {
  const before = effects(spec);
  // Without a valid genesis, fields that only influence the genesis would seem to have no effect.
  expect(before).toContain("openingBalance");
  expect(leaves.length).toBeGreaterThan(150);
  const ineffective = leaves
    .filter(({ path }) => !isElsewhere(path))
    .filter((field) => effects(withAnother(field)) === before);
  expect(ineffective.map(({ path }) => path)).toEqual([]);
});

/** Returns the gateways' pod template, and the part of their configuration that they read only at their start. */
function gatewaysAtStart(of: ValidatorSwarmSpec) {
  const input = { swarm, spec: of, validators: [], serving: { revision: "", spec: of }, green: undefined };
  const objects = gatewayObjects(input, platform).map(({ object }) => Object(object));
  const named = (kind: string) => objects.find((each) => each.kind === kind);
  const config = startupPart("gateway", JSON.parse(named("ConfigMap").data["config.json"]));
  return { config: JSON.stringify(config), template: JSON.stringify(named("Deployment")?.spec.template) };
}

test("gateways restart for every field that they read only at their start", () => {
  const before = gatewaysAtStart(spec);
  // The genesis cannot change once gateways run.
  const unread = leaves
    .filter(({ path }) => !isElsewhere(path) && !path.startsWith("genesis."))
    .filter((field) => {
      const { config, template } = gatewaysAtStart(withAnother(field));
      return config !== before.config && template === before.template;
    });
  expect(unread.map(({ path }) => path)).toEqual([]);
});

test("every field listed as covered elsewhere exists", () => {
  const paths = fields.map(({ path }) => path);
  expect(Object.keys(elsewhere).filter((path) => !paths.includes(path.replace(/\[\]$/, "")))).toEqual([]);
});
