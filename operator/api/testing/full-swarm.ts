import { spec as schema, type ValidatorSwarmSpec } from "../spec/spec.ts";
import { site } from "./invalid-fields.ts";
import { withEdits } from "./invalid-specs.ts";
import { readQuickstartDocument } from "./quickstart.ts";

const quickstart: unknown = readQuickstartDocument();
const s3 = { bucket: "swarm", region: "eu-central-1", credentialsSecret: "bucket", endpoint: "https://s3.example.org" };
const objectStores = [
  { name: "locked", ...s3, objectLock: { days: 1 } },
  { name: "second", ...s3, bucket: "second", objectLock: { days: 1 } },
  { name: "keys", ...s3 },
  { name: "spare", ...s3, bucket: "spare" },
];
const second = { objectStore: "second", keyStore: "keys" };
export const auditorKey = Buffer.alloc(1_216, 1).toString("base64");
const podTemplate = {
  labels: { team: "a" },
  annotations: { "example.org/a": "b" },
  resources: { requests: { cpu: "1", memory: "1Gi" }, limits: { cpu: 2, memory: "2Gi" } },
  nodeSelector: { pool: "settlement" },
  tolerations: [{ key: "pool", value: "settlement", effect: "NoExecute", tolerationSeconds: 1 }],
  priorityClassName: "high",
  topologySpreadConstraints: [{ topologyKey: "rack", labelSelector: {} }],
  volumes: [{ name: "rules", configMap: { name: "rules" } }],
  sidecars: [{ name: "agent", image: "agent:1", volumeMounts: [{ name: "rules", mountPath: "/rules" }] }],
};
const written = withEdits(quickstart, {
  "spec.image": "validator:1",
  "spec.genesis.institutions": [
    {
      bic: "QSWADEFFXXX",
      zone: "EU",
      home: "p1",
      key: "ab".repeat(32),
      reachableParties: ["KLNBDE33XXX"],
      latePayments: "reject",
    },
  ],
  "spec.genesis.accounts": [
    {
      institution: "QSWADEFFXXX",
      currency: "EUR",
      iban: "DE02120300000000202051",
      perPaymentLimit: "1",
      perDayLimit: "2",
    },
  ],
  "spec.genesis.controls": { delaySeconds: 60, retentionDays: 3_000, personalDataDays: 2_000 },
  "spec.genesis.delegate": { key: "ab".repeat(32), limits: [{ currency: "EUR", payment: "1", day: "2" }] },
  "spec.genesis.governance.keys": ["ab".repeat(32)],
  "spec.genesis.governance.proofs": ["proof"],
  "spec.authority": { keySecretName: "key" },
  "spec.genesis.keyApproval": { owner: site.owner },
  "spec.site": site,
  "spec.links": [{ name: "p1", hub: { swarm: "hub" } }],
  "spec.regions.0.role": "Audit",
  "spec.regions.0.affinity": { nodeAffinity: {} },
  "spec.regions.0.nodeSelector": { disk: "ssd" },
  "spec.regions.0.tolerations": [{ key: "k", value: "v", effect: "NoExecute", tolerationSeconds: 1 }],
  "spec.rollout.promotion": { stepPower: 1, analysis: [{ metric: "MissedVotes" }] },
  "spec.canary": {
    seats: 1,
    overrides: { image: "v:2", timeoutPolicy: "ema", minTimeout: 100 },
    analysis: [{ metric: "MissedVotes" }],
  },
  "spec.outgoing": {
    trustedAuthorities: [{ secretName: "bank-ca" }],
    proxy: { url: "http://proxy.example.org:3128", credentialsSecret: "proxy" },
    workloadIdentity: { audience: "sts.example.org" },
    kms: { gatewayRoleArn: "arn:aws:iam::111122223333:role/signer" },
  },
  "spec.objectStores": objectStores,
  "spec.checkpoints": {
    schedule: "0 0 * * *",
    everyBlocks: 200,
    podTemplate,
    destination: { objectStore: "locked" },
  },
  "spec.archive.auditGigabytes": 15,
  "spec.archive.podTemplate": podTemplate,
  "spec.archive.keyStore": "keys",
  "spec.archive.zones": [{ name: "EU", destination: { objectStore: "locked" }, keyStore: "keys", second }],
  "spec.archive.second": second,
  "spec.restoreFrom": { objectStore: "locked", manifest: "m.json", height: 100 },
  "spec.capacity": { paymentsPerDay: 1_000_000, duplicateWindowDays: 7 },
  "spec.storage.size": "30Gi",
  "spec.storage.storageClassName": "fast",
  "spec.podTemplate": { ...podTemplate, env: [{ name: "TZ", value: "UTC" }] },
  "spec.inheritedMetadata": { labels: { owner: "bank" }, annotations: { "example.org/owner": "bank" } },
  "spec.disruption": { maintenanceWindows: [{ schedule: "0 22 * * 6", durationSeconds: 3_600 }] },
  "spec.imagePullSecrets": [{ name: "pull" }],
  "spec.exposure": {
    type: "LoadBalancer",
    annotations: { a: "b" },
    loadBalancerSourceRanges: ["192.0.2.0/24", "2001:db8::/32"],
    loadBalancerClass: "example.org/internal",
    externalTrafficPolicy: "Local",
    announce: [{ seat: "quickstart-eu-west-0", host: "seat.example.org", port: 7_100, rpcPort: 7_101 }],
  },
  "spec.gateway": {
    port: 8_443,
    podTemplate,
    netting: { reconciledUntil: "2026-01-01T00:00:00Z", storage: { size: "30Gi" } },
    tls: { secretName: "tls" },
  },
  "spec.autoscaling": { minSeats: 4, maxSeats: 8 },
  "spec.monitoring": { tracing: { endpoint: "http://127.0.0.1:4318" } },
  "spec.audit": { auditorKey },
  "spec.tls": { issuerRef: { name: "ca" }, keyExchange: "RequireHybrid" },
}) as { readonly spec: unknown };

/** The spec has every optional group and every default. Fields that several groups share are set in one of them. */
export const fullSpec: ValidatorSwarmSpec = schema.parse(written.spec);
