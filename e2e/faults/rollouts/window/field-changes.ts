/** Another value for each field of the quickstart's spec that can be changed, by its row in the parameter table. */
import { fieldOfParameter } from "../../../../operator/api/spec/consensus.ts";
import type { ValidatorSwarmSpec } from "../../../../operator/api/spec/spec.ts";
import { type Change, parameterClasses } from "../../../../operator/api/spec-change-effects.ts";
import { defaultParameters, operatorRanges, parameterTable } from "../../../../protocol/consensus/parameters.ts";

/** Returns a merge patch of the spec. */
type FieldChange = (spec: ValidatorSwarmSpec) => object;

const patchOf = (path: string, value: unknown): object =>
  path.split(".").reduceRight<unknown>((inner, name) => ({ [name]: inner }), value) as object;

const tolerations = [{ key: "dedicated", operator: "Exists" }];
const preference = { matchExpressions: [{ key: "disk", operator: "Exists" }] };
const affinity = { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference }] } };

/** Secrets that a walk creates before its first change. */
export const usersSecrets = { operatorKey: "copied-operator-key", registry: "registry" };

/** Fields that take a value as it is. */
const values: Readonly<Record<string, unknown>> = {
  ...Object.fromEntries(
    parameterTable.map(({ name }) => {
      const value = defaultParameters[name];
      const step = value === operatorRanges[name]?.[1] ? -1 : 1;
      return [fieldOfParameter(name), typeof value === "number" ? value + step : "ema"];
    }),
  ),
  replicas: 5,
  protocolVersion: 2,
  "authority.keySecretName": usersSecrets.operatorKey,
  "placement.surviveRegionLoss": false,
  "placement.topologyKey": "kubernetes.io/hostname",
  "consensus.advanced.gossip": "all",
  "consensus.coverage.requiredRegions": { "us-east": null },
  rollout: { strategy: "Rolling", rollbackWindowSeconds: 7_200, deadlineSeconds: 60, promotion: { auto: false } },
  "canary.seats": 1,
  "canary.overrides.image": "registry.example/another:1",
  "canary.overrides.timeoutPolicy": "learned",
  "canary.overrides.minTimeout": 200,
  "canary.overrides.tracingPercent": 50,
  "canary.durationSeconds": 120,
  "canary.analysis": [{ metric: "MissedVotes" }],
  "canary.description": "Another timeout policy.",
  "outgoing.trustedAuthorities": [{ secretName: "quickstart-reader-tls" }],
  "outgoing.proxy": { url: "http://127.0.0.1:3128" },
  "outgoing.workloadIdentity": { tokenService: "https://sts.bank.example" },
  "outgoing.kms.endpoint": "https://kms.bank.example",
  "outgoing.kms.validatorRoleArn": "arn:aws:iam::111122223333:role/unwrap",
  "outgoing.kms.gatewayRoleArn": "arn:aws:iam::111122223333:role/sign",
  "outgoing.kms.archiverRoleArn": "arn:aws:iam::111122223333:role/unwrap",
  objectStores: [{ name: "spare", bucket: "spare", endpoint: "https://s3.bank.example" }],
  checkpoints: { everyBlocks: 10_000, destination: { pvc: {} } },
  archive: { intervalSeconds: 20 },
  "capacity.paymentsPerDay": 200_000,
  "capacity.duplicateWindowDays": 6,
  "storage.size": "200Gi",
  "storage.storageClassName": "fast",
  "storage.retainPolicy": "Delete",
  inheritedMetadata: { labels: { team: "payments" } },
  "podTemplate.resources": { requests: { memory: "900Mi" } },
  "podTemplate.nodeSelector": { "app.kubernetes.io/managed-by": "kubelet" },
  "podTemplate.affinity": affinity,
  "podTemplate.tolerations": tolerations,
  "podTemplate.labels": { tier: "ledger" },
  "podTemplate.annotations": { note: "changed" },
  "podTemplate.env": [{ name: "TZ", value: "Europe/Berlin" }],
  "podTemplate.serviceAccountName": "default",
  "podTemplate.priorityClassName": "system-cluster-critical",
  "podTemplate.terminationGracePeriodSeconds": 45,
  "podTemplate.imagePullPolicy": "Always",
  "podTemplate.topologySpreadConstraints": [{ topologyKey: "kubernetes.io/hostname" }],
  "podTemplate.volumes": [{ name: "scratch", emptyDir: {} }],
  imagePullSecrets: [{ name: usersSecrets.registry }],
  "exposure.announce": [{ seat: "quickstart-eu-west-0", host: "127.0.0.1" }],
  "exposure.type": "LoadBalancer",
  "exposure.annotations": { note: "changed" },
  "exposure.loadBalancerSourceRanges": ["127.0.0.0/8"],
  "exposure.loadBalancerClass": "example.com/internal",
  "exposure.externalTrafficPolicy": "Local",
  gateway: { replicas: 2 },
  autoscaling: { minSeats: 4, maxSeats: 7 },
  disruption: { identityTimeoutSeconds: 600 },
  "monitoring.logLevel": "debug",
  "monitoring.prometheus": { url: "http://127.0.0.1:9" },
  "monitoring.tracing": { endpoint: "http://127.0.0.1:9" },
  audit: { gigabytes: 1 },
  "tls.keyExchange": "RequireHybrid",
  "tls.selfManaged": { validityDays: 30 },
  "security.runAsUser": 1_000,
  "security.fsGroup": 2_000,
  "security.networkPolicy": false,
  trialKeys: true,
  paused: true,
  hibernate: true,
};

const ofRegion =
  (index: number, fields: object): FieldChange =>
  ({ regions }) => ({ regions: regions.with(index, { ...regions[index]!, ...fields }) });

export const fieldChanges: Readonly<Record<string, FieldChange>> = {
  ...Object.fromEntries(Object.entries(values).map(([path, value]) => [path, () => patchOf(path, value)])),
  // A canary needs its seats, and the walk that changes this field has no other of the canary's before it.
  "canary.overrides.logLevel": () => ({ canary: { seats: 1, overrides: { logLevel: "trace" } } }),
  "regions[].name": (spec) => ({
    ...ofRegion(2, { name: "ap-east" })(spec),
    consensus: { coverage: { requiredRegions: { "ap-south": null } } },
  }),
  "regions[].weight": ofRegion(1, { weight: 13 }),
  "regions[].role": ofRegion(0, { role: "Primary" }),
  "regions[].zones": ofRegion(1, { zones: ["EU"] }),
  "regions[].nodeSelector": ofRegion(0, { nodeSelector: { "topology.kubernetes.io/region": "eu-west" } }),
  "regions[].affinity": ofRegion(0, { affinity }),
  "regions[].tolerations": ofRegion(0, { tolerations }),
};

/**
 * Rows that the quickstart's swarm cannot change on one machine. That none of them makes another release is shown in
 * `operator/objects/spec-field-coverage.slow.test.ts`.
 */
export const unchangedFields: Readonly<Record<string, string>> = {
  image: "It is the release.",
  links: "A swarm has it from its start, or never.",
  site: "A swarm has it from its start, or never.",
  "restoreFrom.checkpoint": "Only a restored swarm has it.",
  "restoreFrom.objectStore": "Only a restored swarm has it.",
  "restoreFrom.manifest": "Only a restored swarm has it.",
  "restoreFrom.height": "Only a restored swarm has it.",
  "podTemplate.sidecars": "The devnet runs no other images.",
  "tls.issuerRef": "It needs cert-manager.",
};

/** A field that restarts both fleets takes most of a minute, so each of these sections has a file of its own. */
const sections = ["consensus", "outgoing", "podTemplate"] as const;
export const parts = [...sections, "other restarts", "no restart"] as const;
export type Part = (typeof parts)[number];

const partOf = (row: Change): Part =>
  row.class === "restart"
    ? (sections.find((section) => row.field.startsWith(`${section}.`)) ?? "other restarts")
    : "no restart";

/** Returns the rows that one walk through the window changes, in their order. */
export const rowsOf = (part: Part): readonly Change[] =>
  parameterClasses.filter((row) => row.field in fieldChanges && partOf(row) === part);
