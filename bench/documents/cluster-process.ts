/**
 * Runs a swarm of any build until the parent disconnects: on that build's devnet, but with a real cluster's
 * certificates, so that banks, gateways, validators and archivers all use mTLS.
 */
import { generateKeyPairSync, randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { V1Pod } from "@kubernetes/client-node";
import type { EmbeddedCluster } from "../../devnet/embedded-cluster.ts";
import { kubeletLayout } from "../../devnet/kubelet/directory-layout.ts";
import { createMtlsPlatform } from "../../devnet/mtls-platform.ts";
import { trailPublicKey } from "../../lib/keys/trail-key.ts";
import { toMillionths } from "../../operator/api/rules/quantities.ts";
import { systemClock } from "../../operator/kube/clock.ts";
import { pods, secrets, validatorSwarms } from "../../operator/kube/kinds.ts";
import { type JsonRecord, type Kind, pathOf } from "../../operator/kube/object-types-and-accessors.ts";
import { startClearingService } from "../screening/service.ts";
import { isEarlyBuild, loadBuild } from "./build-modules.ts";
import { readManifest, type Setup } from "./manifests.ts";

export interface ClusterOptions {
  readonly root: string;
  readonly setup: Setup;
  readonly directory: string;
  readonly portBase: number;
  /** PEM texts: the banks' authority, and the gateways' certificate and key. */
  readonly tls: { readonly ca: string; readonly cert: string; readonly key: string };
}

export interface Pod {
  readonly name: string;
  /** `validator`, `gateway` or `archiver`. */
  readonly container: string;
  readonly pid: number;
  readonly workingDirectory: string;
  readonly ports: Readonly<Record<string, number>>;
}

const preload = join(import.meta.dirname, "pod-preload.js");
await import(preload);
const { root, setup, directory, portBase, tls }: ClusterOptions = JSON.parse(process.env["CLUSTER_OPTIONS"] ?? "");
const { manifest, banks } = readManifest(root, setup);
const build = await loadBuild(root);
const { signal } = new AbortController();
/** Older builds, measured as peers, take an RSA key. */
const auditorKey = existsSync(join(root, "lib/keys/trail-key.ts"))
  ? await trailPublicKey(Buffer.alloc(32, 1))
  : String(generateKeyPairSync("rsa", { modulusLength: 3_072 }).publicKey.export({ type: "spki", format: "pem" }));

/**
 * Makes the kubelet start pods through a script. Node sizes its heap by a container's memory limit, which a process
 * here cannot see, so the script gives gateways those sizes. The pod's own options come later and override them.
 */
function installLauncher(): void {
  const mebibytes = Number(toMillionths(manifest.spec.gateway.resources.limits.memory)) / 1e6 / 2 ** 20;
  const heap = `--max-old-space-size=${mebibytes >> 1} --max-semi-space-size=${Math.min(64, mebibytes >> 6)}`;
  const ports = isEarlyBuild(root) ? "LISTEN_PORTS=$PORT_CLIENTS,$PORT_METRICS" : "";
  const script = `#!/bin/sh
echo $$ >pid
case "$*" in */gateway.mjs*) export NODE_OPTIONS="${heap} $NODE_OPTIONS" ${ports};; esac
exec "${process.execPath}" --import "${preload}" "$@"
`;
  process.execPath = join(directory, "programs/node");
  writeFileSync(process.execPath, script, { mode: 0o755 });
}

async function openCluster(): Promise<EmbeddedCluster> {
  const names = ["validator", "gateway", ...(manifest.spec.archive ? ["archiver"] : [])];
  mkdirSync(join(directory, "programs"));
  await build.bundleInto(join(directory, "programs"), names);
  installLauncher();
  const programs = Object.fromEntries(names.map((name) => [name, join(directory, `programs/${name}.mjs`)]));
  const options = { directory, portBase, programs, direct: true, operated: false, onProblem: console.error };
  const opened = await build.openEmbeddedCluster(options);
  if (opened.kind === "failed") throw new Error(opened.reason);
  return opened.cluster;
}

function startOperator(): void {
  const common = { api: cluster.api("validator-swarm-operator"), clock: systemClock, random: Math.random, signal };
  const certificates = build.createCertificates({ ...common, secret: { namespace, name: "authority" } });
  const times = { leaseDurationMs: 140_000, renewDeadlineMs: 60_000, retryMs: 5_000, stopMs: 60_000 };
  const validators = build.createValidatorClients({
    ...common,
    retryMs: 500,
    credentials: certificates.credentials,
    onChange: (swarm) => operator.enqueue(swarm),
  });
  const operator = build.startOperator({
    ...common,
    certificates,
    validators,
    metrics: cluster.metrics,
    platform: { ...createMtlsPlatform(cluster), auditorKey },
    scope: { kind: "cluster" },
    identity: "operator",
    lease: { namespace, name: "operator", times },
    uniqueId: randomUUID,
    keys: build.createDevelopmentKeys(common.api, signal),
  });
}

/** Creates the object, or lists the kind without one. */
async function request(kind: Kind, value?: JsonRecord): Promise<JsonRecord> {
  const answer = await cluster.api("bench").request({
    ...(value ? { method: "POST", body: { type: "application/json", value } } : { method: "GET" }),
    path: pathOf(kind, namespace),
    signal,
    deadlineMs: 60_000,
  });
  if (answer.kind === "failed") throw new Error(answer.failure.message);
  return answer.body;
}

function createSecret(name: string, files: Readonly<Record<string, string>>) {
  const data = Object.fromEntries(Object.entries(files).map(([file, text]) => [file, btoa(text)]));
  return request(secrets, { apiVersion: "v1", kind: "Secret", metadata: { name }, data });
}

function describePod({ metadata, spec }: V1Pod): Pod {
  const name = metadata?.name ?? "";
  const container = spec!.containers[0]!;
  const workingDirectory = kubeletLayout(directory).podOf(namespace, name).root;
  const pid = Number(readFileSync(join(workingDirectory, "pid"), "utf8"));
  const ports = Object.fromEntries((container.ports ?? []).map((port) => [port.name, port.containerPort]));
  return { name, container: container.name, pid, workingDirectory, ports };
}

async function awaitPods(): Promise<readonly Pod[]> {
  const { replicas, gateway, archive } = manifest.spec;
  const isReady = ({ status }: V1Pod) => status?.containerStatuses?.[0]?.ready;
  for (let polls = 1; ; polls++) {
    const all = (await request(pods))["items"] as readonly V1Pod[];
    if (all.length >= replicas + gateway.replicas + (archive ? 1 : 0) && all.every(isReady))
      return all.map(describePod).sort((a, b) => a.name.localeCompare(b.name));
    if (polls % 120 === 0)
      console.error("not ready:", ...all.filter((pod) => !isReady(pod)).map((pod) => pod.metadata?.name));
    await delay(250);
  }
}

// Pods end with this process.
process.once("disconnect", () => process.exit());
const cluster = await openCluster();
const { namespace } = cluster;
startOperator();
await createSecret(manifest.spec.gateway.tls.secretName, { "tls.crt": tls.cert, "tls.key": tls.key });
await createSecret(`${manifest.metadata.name}-institutions`, { "clients-ca.crt": tls.ca });
if (setup === "screened") {
  const screening = { url: await startClearingService(tls), secretName: "screening" };
  await createSecret(screening.secretName, { "tls.crt": tls.cert, "tls.key": tls.key, "ca.crt": tls.ca });
  manifest.spec.gateway.institutions = banks.map(({ bic }) => ({ bic, screening }));
}
await request(validatorSwarms, manifest);
process.send?.(await awaitPods());
