/**
 * The keys, certificates and cluster objects that users of `manifests/production/` provide. The private keys for
 * that manifest are not available, so the suite substitutes its own. It also lowers the resource requests to fit two
 * cores.
 */
import "reflect-metadata";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { readSample } from "../../operator/api/testing/samples.ts";
import { type Authority, createAuthority, type IssuedCertificate } from "../../operator/certificates/authority.ts";
import { gatewayName } from "../../operator/objects/names.ts";
import { runDocCommands, type Terminal } from "../../testkit/docs/command-runner.ts";
import { withFourSeats } from "../../testkit/swarm/manifests.ts";
import type { Suite } from "./api-clients-fixture.ts";

export const swarm = "production";
export const namespace = "payments";
/** The bank's registry. Nothing is pulled from it: the images are loaded into the nodes. */
export const repository = "registry.bank.example/validator-swarm";
/** Host name in the gateways' certificates, whatever their addresses are. */
export const gatewayHost = "payments.bank.example";

const provisionerOfDefault =
  '{.items[?(@.metadata.annotations.storageclass\\.kubernetes\\.io/is-default-class=="true")].provisioner}';
const validMs = 7 * 24 * 3_600_000;

export interface Bank {
  /** Cluster objects that the swarm needs, in the order in which they are applied. */
  readonly objects: readonly object[];
  /** Authority of the clients' certificates. */
  readonly authority: Authority;
  /** Issues a new server certificate for the gateways. */
  readonly issueServer: () => Promise<IssuedCertificate>;
  /** Issues a client certificate for the subject that the chain has for an institution. */
  readonly issueClient: (subject: string) => Promise<IssuedCertificate>;
  /** Client certificates by BIC. */
  readonly clients: Map<string, IssuedCertificate>;
}

const smallArchive = {
  destination: { pvc: { size: "1Gi" } },
  keyStore: undefined,
  second: undefined,
  zones: [],
  intervalSeconds: 10,
};

/** Writes the manifest, keys and certificates into the terminal's folder. */
export async function openBank({ kubectl }: Suite, terminal: Terminal, seats: 4 | 8): Promise<Bank> {
  const manifest = parse(readSample(swarm));
  if (seats === 4) manifest.spec = withFourSeats(manifest.spec);
  const { spec } = manifest;
  const authority = await createAuthority({ subject: "CN=bank", validMs, now: Date.now });
  const issueServer = () => authority.issue({ subject: `CN=${gatewayHost}`, names: [gatewayHost], validMs });
  // A certificate lists the parts of its subject in the opposite order of RFC 4514's notation.
  const issueClient = (subject: string) =>
    authority.issue({ subject: subject.split(",").reverse().join(","), validMs });
  const server = await issueServer();

  const printed = (await runDocCommands("operations/on-call.md#keys", terminal)).trim().split("\n");
  const keys = new Map(printed.map((line) => line.split(" ") as [string, string]));
  spec.genesis.governance.keys = ["1", "2", "3"].map((name) => keys.get(`governance/${name}`));
  spec.genesis.delegate.key = keys.get("institutions/delegate");
  const clients = new Map<string, IssuedCertificate>();
  for (const institution of spec.genesis.institutions) {
    institution.key = keys.get(`institutions/${institution.bic}`);
    clients.set(institution.bic, await issueClient(institution.certificateSubject));
  }

  spec.capacity = { paymentsPerDay: 100_000 };
  const requests = { cpu: "50m", memory: "128Mi" };
  spec.podTemplate.resources = { requests, limits: { memory: "1Gi" } };
  spec.gateway.replicas = 2;
  spec.gateway.podTemplate.resources = { requests, limits: { memory: "512Mi" } };
  spec.archive.podTemplate.resources = { requests };
  // There are few files, so all are traced.
  spec.monitoring.tracing.samplePercent = 100;
  // This suite has no object store; `faults` has one.
  spec.objectStores = undefined;
  spec.checkpoints = { ...spec.checkpoints, destination: { pvc: { size: "1Gi" } } };
  spec.archive = { ...spec.archive, ...smallArchive };

  // Low shadow thresholds, so that a promotion takes minutes instead of hours.
  spec.rollout = { ...spec.rollout, shadow: { minBlocks: 10, minPayments: 60 } };
  const files = {
    "production.yaml": stringify(manifest),
    "gateway.crt": server.certificate,
    "gateway.key": server.key,
    "clients-ca.crt": authority.certificate,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(terminal.directory, name), text);

  const provisioner = await kubectl(["get", "storageclass", "-o", `jsonpath=${provisionerOfDefault}`]);
  const { priorityClassName } = spec.podTemplate;
  const [registry] = spec.imagePullSecrets;
  return {
    authority,
    issueServer,
    issueClient,
    clients,
    objects: [
      {
        apiVersion: "scheduling.k8s.io/v1",
        kind: "PriorityClass",
        metadata: { name: priorityClassName },
        value: 1_000,
      },
      {
        apiVersion: "storage.k8s.io/v1",
        kind: "StorageClass",
        metadata: { name: spec.storage.storageClassName },
        provisioner,
        volumeBindingMode: "WaitForFirstConsumer",
      },
      {
        apiVersion: "v1",
        kind: "Secret",
        metadata: { name: registry.name, namespace },
        type: "kubernetes.io/dockerconfigjson",
        stringData: { ".dockerconfigjson": JSON.stringify({ auths: {} }) },
      },
    ],
  };
}

export const gateway = gatewayName(swarm);
