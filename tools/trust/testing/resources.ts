/** A bank's four resources as the trials find them, and valid variants that have the optional groups of fields. */

import { readSample } from "../../../operator/api/testing/extensions.ts";
import { auditorKey } from "../../../operator/api/testing/full-swarm.ts";
import { site } from "../../../operator/api/testing/invalid-fields.ts";
import type { Edits } from "../../../operator/api/testing/invalid-spec-types.ts";
import { withEdits } from "../../../operator/api/testing/invalid-specs.ts";
import { readQuickstartDocument } from "../../../operator/api/testing/quickstart.ts";
import { resourceFields } from "../fields.ts";

export const [frankfurt, newYork, singapore, stockholm] = ["QSWADEFFXXX", "QSWBUS33XXX", "QSWCSGSGXXX", "QSWDSESSXXX"];
export const swarmName = "quickstart";
export const lockedBuckets = ["archive", "archive-eu", "checkpoints"];
export const buckets = [...lockedBuckets, "keys", "keys-eu", "spare"];
export const lock = { mode: "Compliance", days: 3_653 } as const;
/** A Secret of the namespace whose authority and keys the editor holds. */
export const editorsSecret = "editors";

/** URLs. `editors` is a server of the editor's, over HTTPS; `editorsPlain` the same over HTTP. */
export interface Addresses {
  readonly store: string;
  readonly screening: string;
  readonly editors: string;
  readonly editorsPlain: string;
}

/** Frankfurt keeps its payments in the zone EU and has them screened. Each zone has an archive in locked buckets. */
export function swarmSpec({ store, screening }: Addresses): unknown {
  return withEdits(readQuickstartDocument().spec, {
    "genesis.institutions.0.zone": "EU",
    "gateway.institutions": [{ bic: frankfurt, screening: { url: screening, secretName: "screening", instant: true } }],
    objectStores: buckets.map((name) => ({
      name,
      bucket: name,
      endpoint: store,
      credentialsSecret: "store",
      objectLock: lockedBuckets.includes(name) ? lock : undefined,
    })),
    checkpoints: { schedule: "0 0 * * *", destination: { objectStore: "checkpoints" } },
    archive: {
      destination: { objectStore: "archive" },
      keyStore: "keys",
      zones: [{ name: "EU", destination: { objectStore: "archive-eu" }, keyStore: "keys-eu" }],
    },
  });
}

const key = "ab".repeat(32);
const tolerations = [{ key: "pool", effect: "NoExecute" }];
const analysis = [{ metric: "MissedVotes" }];
const release = { release: "1", source: "rulebook" };
const clerk = { name: "clerk", roles: ["read"], subjects: ["CN=clerk"] };
const balancer = { type: "LoadBalancer" };
const resources = { requests: { cpu: "1" }, limits: { cpu: "2" } };
const sidecar = (valueFrom?: object) => ({
  name: "agent",
  image: "validator-swarm:1",
  resources,
  env: [{ name: "A", valueFrom }],
  volumeMounts: [{ name: "rules", mountPath: "/rules" }],
});
const volumesAndSidecars = [
  { volumes: [{ name: "rules", configMap: { name: "rules" } }] },
  { volumes: [{ name: "rules", emptyDir: {} }], sidecars: [sidecar({ fieldRef: { fieldPath: "metadata.name" } })] },
  {
    volumes: [
      { name: "rules", emptyDir: {} },
      { name: "elsewhere", emptyDir: {} },
    ],
    sidecars: [sidecar({ configMapKeyRef: { name: "rules", key: "a" } })],
  },
];

function templateVariants(kind: string): readonly Edits[] {
  const templates = resourceFields().filter((field) => field.kind === kind && field.path.endsWith("podTemplate"));
  const placed = { resources, tolerations, topologySpreadConstraints: [{ topologyKey: "rack" }] };
  return templates.flatMap(({ path }) => [placed, ...volumesAndSidecars].map((template) => ({ [path]: template })));
}

function swarmVariants({ editors, editorsPlain }: Addresses, signer: string): readonly Edits[] {
  const second = { objectStore: "spare", keyStore: "spare" };
  return [
    { "regions.0.tolerations": tolerations, "consensus.coverage": undefined },
    { "genesis.keyApproval": { owner: key }, "genesis.controls": {} },
    { "genesis.institutions.0.access": { authorities: [{ name: "ca", certificate: signer }], principals: [clerk] } },
    { authority: { keySecretName: "operator" } },
    { site, exposure: balancer },
    { links: [{ name: "p1", hub: { swarm: "hub" } }], genesis: {}, gateway: { replicas: 0 } },
    { "rollout.promotion.analysis": analysis },
    { replicas: 12, canary: { seats: 1, overrides: { minTimeout: 100 }, analysis } },
    { outgoing: { trustedAuthorities: [{ secretName: editorsSecret }], workloadIdentity: {}, kms: {} } },
    { outgoing: { trustedAuthorities: [{ configMapName: editorsSecret }] } },
    { outgoing: { proxy: { url: editorsPlain } } },
    { "objectStores.0.credentialsSecret": undefined },
    { "checkpoints.destination": { pvc: {} } },
    { "archive.destination": { pvc: {} }, "archive.zones.0.destination": { pvc: {} } },
    { "archive.second": second, "archive.zones.0.second": second },
    { restoreFrom: { checkpoint: "nightly" } },
    { restoreFrom: { objectStore: "checkpoints", manifest: "manifest.json", height: 100 } },
    { "podTemplate.env": [{ name: "TZ", value: "UTC" }], imagePullSecrets: [{ name: "registry" }] },
    { exposure: { ...balancer, announce: [{ seat: `${swarmName}-eu-west-0`, host: "seat.example" }] } },
    { "gateway.service": balancer },
    { "gateway.netting": {} },
    { "gateway.groups": [{ name: "own" }] },
    {
      "gateway.groups": [{ name: "own", service: balancer, tls: { secretName: editorsSecret } }],
      "gateway.institutions.0.group": "own",
    },
    { "gateway.institutions.0.signedHeaders": { form: "ExclusiveECDSA", certificates: [`${signer}\n`] } },
    { "gateway.institutions.0.webhook": { url: editors } },
    { "gateway.institutions.1": { bic: stockholm, webhook: { url: editorsPlain, requestsUrl: editorsPlain } } },
    {
      "gateway.schemeReleases": {
        checkedUntil: "2028-11-01",
        payments: [{ scheme: "Instant", ...release, rules: {} }],
        profiles: [{ scheme: "T2", ...release, rules: { reasonCodes: [{ code: "MS03" }] } }],
      },
    },
    { "gateway.tls": { secretName: editorsSecret } },
    { replicas: 5, autoscaling: { minSeats: 4, maxSeats: 8 }, audit: { auditorKey } },
    { "disruption.maintenanceWindows": [{ schedule: "0 22 * * 6", durationSeconds: 3_600 }] },
    { monitoring: { prometheus: { url: editorsPlain }, tracing: { endpoint: editorsPlain } } },
    { tls: { issuerRef: { name: "issuer" } } },
    { tls: { selfManaged: {} } },
  ];
}

/** Returns valid specs of a kind. The first is the bank's own. `signer`: a certificate of the editor's, PEM. */
export function specsOf(kind: string, addresses: Addresses, signer: string): readonly unknown[] {
  const s3 = { bucket: "spare", endpoint: addresses.store, credentialsSecret: "own" };
  const byKind: Readonly<Record<string, readonly [unknown, readonly Edits[]]>> = {
    ValidatorSwarm: [swarmSpec(addresses), swarmVariants(addresses, signer)],
    SwarmCheckpoint: [
      { swarm: swarmName },
      [{ destination: { pvc: {} } }, { destination: { s3: { ...s3, objectLock: lock } } }],
    ],
    SwarmExport: [
      readSample("SwarmExport").spec,
      [
        { postgres: undefined, kafka: { brokers: ["kafka:9093"], topic: "books" } },
        { postgres: undefined, fabric: { peers: ["peer:7051"], channel: "books", mspId: "Bank" } },
      ],
    ],
    NettingAgent: [readSample("NettingAgent").spec, []],
  };
  const [own, variants] = byKind[kind] ?? [{}, []];
  return [own, ...[...variants, ...templateVariants(kind)].map((edits) => withEdits(own, edits))];
}
