/**
 * What a user of `manifests/production.yaml` brings along, as docs/operations/on-call.md lists it: the two files with
 * their own hosts and sizes, certificates, two classes, and a network with a proxy, a token service and buckets.
 */
import { systemAccess } from "../../lib/testing/certificates.ts";
import "reflect-metadata";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { readSample } from "../../operator/api/testing/samples.ts";
import { type Authority, createAuthority, type IssuedCertificate } from "../../operator/certificates/authority.ts";
import { gatewayName } from "../../operator/objects/names.ts";
import type { Terminal } from "../../testkit/docs/command-runner.ts";
import { type BankNetwork, startBankNetwork } from "../../testkit/servers/bank-network.ts";
import { frankfurt, withFourSeats } from "../../testkit/swarm/manifests.ts";
import type { Suite } from "./api-clients-fixture.ts";

export const swarm = "production";
export const namespace = "payments";
export const gateway = gatewayName(swarm);
/** The bank's registry. Nothing is pulled from it: the images are loaded into the nodes. */
export const repository = "registry.bank.example/validator-swarm";
/** Host name in the gateways' certificates, whatever their addresses are. */
export const gatewayHost = "payments.bank.example";
export const storeHosts = ["s3.eu-central.bank.example", "s3.eu-west.bank.example"];

const provisionerOfDefault =
  '{.items[?(@.metadata.annotations.storageclass\\.kubernetes\\.io/is-default-class=="true")].provisioner}';
const validMs = 7 * 24 * 3_600_000;

export interface Bank {
  /** The classes, which the cluster's administrator provides. */
  readonly objects: readonly object[];
  readonly network: BankNetwork;
  /** Authority of the clients' certificates. */
  readonly authority: Authority;
  /** Issues a new server certificate for the gateways. */
  readonly issueServer: () => Promise<IssuedCertificate>;
  /** Issues a client certificate for the subject that the chain has for an institution. */
  readonly issueClient: (subject: string) => Promise<IssuedCertificate>;
  /** Client certificates by BIC. */
  readonly clients: Map<string, IssuedCertificate>;
}

export interface BankOptions {
  /** Address by which pods reach this machine. */
  readonly host: string;
  readonly seats: 4 | 8;
  /** Leaves all but hosts and sizes as shipped, although rollouts then take long. */
  readonly asShipped: boolean;
}

/** The roles that the guide asks for: the accounts that each trusts, and its buckets. */
function rolesOfBuckets() {
  const role = (accounts: readonly string[], kind: "locked" | "plain", ...buckets: readonly string[]) => ({
    accounts: accounts.map((account) => `${namespace}:${account}`),
    buckets: Object.fromEntries(buckets.map((bucket) => [`bank-settlement-${bucket}`, kind])),
  });
  return {
    checkpoints: role(["checkpoints", "archiver"], "locked", "checkpoints"),
    archive: role(["archiver"], "locked", "archive", "archive-2"),
    keys: role(["archiver"], "plain", "keys", "keys-2"),
    "archive-eu": role(["archiver-eu"], "locked", "archive-eu", "archive-eu-2"),
    "keys-eu": role(["archiver-eu"], "plain", "keys-eu", "keys-eu-2"),
  };
}

/** Returns the sample with sizes that fit two cores. */
function buildManifest(text: string, { seats, asShipped }: BankOptions) {
  const manifest = parse(text);
  if (seats === 4) manifest.spec = withFourSeats(manifest.spec);
  const { spec } = manifest;
  const requests = { cpu: "50m", memory: "128Mi" };
  spec.capacity = { paymentsPerDay: 100_000 };
  spec.podTemplate.resources = { requests, limits: { memory: "1Gi" } };
  spec.gateway.replicas = 2;
  spec.gateway.podTemplate.resources = { requests, limits: { memory: "512Mi" } };
  spec.archive.podTemplate.resources = { requests };
  if (asShipped) return manifest;
  // There are few files, so all are traced.
  spec.monitoring.tracing.samplePercent = 100;
  // A former validator stays until its blocks are archived.
  spec.archive.intervalSeconds = 10;
  // Low shadow thresholds, so that a promotion takes minutes instead of hours.
  spec.rollout = { ...spec.rollout, shadow: { minBlocks: 10, minPayments: 60 } };
  return manifest;
}

/** Starts the bank's network, and writes its files into the terminal's folder. The caller disposes of the network. */
export async function openBank({ kubectl, plane }: Suite, terminal: Terminal, options: BankOptions): Promise<Bank> {
  // Only the proxy resolves the sample's other hosts, so this is the only one to replace.
  const withOwnHosts = (sample: string) =>
    readSample(sample).replaceAll(/proxy\.bank\.example|192\.0\.2\.10/g, options.host);
  const manifest = buildManifest(withOwnHosts(swarm), options);
  const { spec } = manifest;
  const authority = await createAuthority({ subject: "CN=bank", validMs, now: Date.now });
  const issueServer = () => authority.issue({ subject: `CN=${gatewayHost}`, names: [gatewayHost], validMs });
  // A certificate lists the parts of its subject in the opposite order of RFC 4514's notation.
  const issueClient = (subject: string) =>
    authority.issue({ subject: subject.split(",").reverse().join(","), validMs });
  const server = await issueServer();
  const clients = new Map<string, IssuedCertificate>();
  for (const bank of spec.genesis.institutions) {
    bank.access = systemAccess(authority.certificate, `CN=${bank.bic}`);
    clients.set(bank.bic, await issueClient(`CN=${bank.bic}`));
  }
  const provisioner = await kubectl(["get", "storageclass", "-o", `jsonpath=${provisionerOfDefault}`]);
  const jwks = JSON.parse(await kubectl(["get", "--raw", "/openid/v1/jwks"]));
  const network = await startBankNetwork({
    directory: join(plane.directory, "buckets"),
    host: options.host,
    proxy: { port: Number(new URL(spec.outgoing.proxy.url).port), asksForPassword: false },
    jwks: () => jwks,
    roles: rolesOfBuckets(),
  });
  // One store stands for those of both regions.
  for (const host of storeHosts) await network.publish(host, Number(new URL(network.store!.endpoint).port));
  const files = {
    "production.yaml": stringify(manifest),
    "production-values.yaml": withOwnHosts("production-values"),
    "manifests/network-policies-proxy.yaml": withOwnHosts("network-policies-proxy"),
    "bank-ca.crt": `${network.authority.cert}\n${authority.certificate}`,
    "gateway.crt": server.certificate,
    "gateway.key": server.key,
    "new-bank-ca.crt": authority.certificate,
    "frankfurt.crt": clients.get(frankfurt)!.certificate,
    "frankfurt.key": clients.get(frankfurt)!.key,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(terminal.directory, name), text);
  const objects = [
    {
      apiVersion: "scheduling.k8s.io/v1",
      kind: "PriorityClass",
      metadata: { name: spec.podTemplate.priorityClassName },
      value: 1_000,
    },
    {
      apiVersion: "storage.k8s.io/v1",
      kind: "StorageClass",
      metadata: { name: spec.storage.storageClassName },
      provisioner,
      volumeBindingMode: "WaitForFirstConsumer",
    },
  ];
  return { network, authority, issueServer, issueClient, clients, objects };
}
