/** Runs `manifests/production/` on this machine, and does what its administrator would. */
import { execFile } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { parse } from "yaml";
import { type EmbeddedCluster, openEmbeddedCluster } from "../../../devnet/embedded-cluster.ts";
import { readSample } from "../../../operator/api/testing/samples.ts";
import { type Authority, createAuthority, openAuthority } from "../../../operator/certificates/authority.ts";
import { configMaps, secrets, validatorSwarms } from "../../../operator/kube/kinds.ts";
import {
  type JsonRecord,
  type Kind,
  pathOf,
  type StoredObject,
  textAt,
} from "../../../operator/kube/object-types-and-accessors.ts";
import { dayMs } from "../../../protocol/ledger/executed-keys/duplicate-window.ts";
import { bundleInto } from "../../../tools/image/bundle.ts";
import { readSwarm } from "../../faults/operator/devnet-harness.ts";
import { eventually, pathTo, shiftedEnv } from "./environment.ts";
import { authoritySecret, startMtlsOperator } from "./mtls-operator.ts";
import { startShiftedStore } from "./shifted-store.ts";

const [name, namespace, portBase] = ["production", "default", 27_300];
/** Life of the certificates that the banks manage. The operator renews its own. */
const validMs = 730 * dayMs;
const storeKeys = { accessKeyId: "archive", secretAccessKey: "signed again by the proxy" };

/** Returns the sample with these departures, and no others. */
function readManifest() {
  const manifest = parse(readSample("production"));
  const { image: _, monitoring: __, autoscaling: ___, placement: ____, ...spec } = manifest.spec;
  // Four seats instead of eight, two of them in the zone, so that two cores reach the end of an era in minutes.
  spec.replicas = 4;
  spec.regions = spec.regions.slice(0, 4).map((region: object) => ({ ...region, weight: 12 }));
  // The devnet labels a node with its region's name.
  for (const region of spec.regions) region.nodeSelector["topology.kubernetes.io/region"] = region.name;
  // A required region now has only one seat, which could not be replaced otherwise.
  spec.disruption = { allowSettlementPause: true };
  spec.capacity.paymentsPerDay = 100_000;
  spec.consensus.settleInterval = 10;
  spec.archive.intervalSeconds = 5;
  // Otherwise one would be due at each jump of the date.
  spec.checkpoints.schedule = "0 0 1 */3 *";
  spec.audit = { auditorKey: readFileSync(pathTo("auditor/trail.pub"), "utf8") };
  for (const signer of [...spec.genesis.institutions, spec.genesis.delegate]) signer.key = undefined;
  return JSON.parse(JSON.stringify({ ...manifest, spec }));
}

/** Runs `swarm` in the suite's directory, and returns its output. Rejects if it exits with another code. */
export async function swarmCommand(line: string, code = 0): Promise<string> {
  const env = {
    ...shiftedEnv,
    HOME: pathTo(),
    SWARM_DIR: pathTo("cluster"),
    NODE_COMPILE_CACHE: pathTo("programs/cache"),
  };
  const { promise, resolve } = Promise.withResolvers<[unknown, string, string]>();
  const args = [pathTo("programs/cli.mjs"), ...line.split(" ")];
  execFile(process.execPath, args, { env, cwd: pathTo(), maxBuffer: 64 << 20 }, (error, out, err) =>
    resolve([error ? error.code : 0, out, err]),
  );
  const [exit, out, err] = await promise;
  expect(exit, `swarm ${line}\n${out.slice(-6_000)}${err.slice(-2_000)}`).toBe(code);
  return out;
}

function openApi(cluster: EmbeddedCluster) {
  const client = cluster.api("administrator");
  const { signal } = new AbortController();
  async function send(method: "GET" | "POST" | "PATCH" | "DELETE", kind: Kind, object?: string, value?: JsonRecord) {
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const path = pathOf(kind, namespace, object);
    const answer = await client.request({
      method,
      path,
      ...(value && { body: { type, value } }),
      signal,
      deadlineMs: 60_000,
    });
    if (answer.kind === "failed") throw new Error(`${method} ${path}: ${answer.failure.message}`);
    return answer.body as StoredObject;
  }
  /** Reads one key of a Secret or ConfigMap. */
  async function read(kind: Kind, object: string, key: string): Promise<string> {
    const text = textAt((await send("GET", kind, object))["data"], key);
    return kind === secrets ? Buffer.from(text, "base64").toString() : text;
  }
  function createSecret(secret: string, files: Readonly<Record<string, string>>) {
    const data = Object.fromEntries(Object.entries(files).map(([key, text]) => [key, btoa(text)]));
    return send("POST", secrets, undefined, { apiVersion: "v1", kind: "Secret", metadata: { name: secret }, data });
  }
  return { send, read, createSecret };
}

/** Writes `FILE.crt`, `FILE.key` and `FILE.ca`. */
async function issueClient(authority: Authority, subject: string, file: string): Promise<void> {
  const { certificate, key } = await authority.issue({ subject: subject.split(",").reverse().join(","), validMs });
  for (const [suffix, text] of Object.entries({ crt: certificate, key, ca: authority.certificate }))
    writeFileSync(pathTo(`${file}.${suffix}`), text);
}

async function install(api: ReturnType<typeof openApi>, store: Awaited<ReturnType<typeof startShiftedStore>>) {
  await swarmCommand("audit keys auditor");
  const manifest = readManifest();
  const { archive, checkpoints, genesis } = manifest.spec;
  const [zone] = archive.zones;
  for (const s3 of [checkpoints.destination.s3, archive.destination.s3, archive.keys, zone.destination.s3, zone.keys]) {
    s3.endpoint = store.endpoint;
    const { credentialsSecret, ...location } = s3;
    await Promise.all([store.createBucket(s3.bucket), api.createSecret(credentialsSecret, storeKeys)]);
    const destination = { s3: { ...location, credentials: pathTo() } };
    writeFileSync(pathTo(`${s3.bucket}.json`), JSON.stringify({ destination }));
  }
  for (const [file, text] of Object.entries(storeKeys)) writeFileSync(pathTo(file), text);

  const banks = await createAuthority({ subject: "CN=banks", validMs, now: Date.now });
  const server = await banks.issue({ subject: "CN=gateway", addresses: ["127.0.0.1"], validMs });
  await api.createSecret("gateway-server", { "tls.crt": server.certificate, "tls.key": server.key });
  await api.createSecret(`${name}-institutions`, { "clients-ca.crt": banks.certificate });
  for (const { bic, certificateSubject } of genesis.institutions) await issueClient(banks, certificateSubject, bic);
  await api.send("POST", validatorSwarms, undefined, manifest);

  const document = await eventually(() => api.read(configMaps, `${name}-genesis`, "genesis.json"));
  const key = await api.read(secrets, authoritySecret, "ca.key");
  const own = await openAuthority(key, { subject: "CN=validator-swarm-authority", validMs, now: Date.now });
  for (const { bic, certificateSubject } of genesis.institutions)
    await issueClient(own!, certificateSubject, `${bic}-rpc`);
  writeFileSync(pathTo("genesis.json"), document);
}

export type ProductionSwarm = Awaited<ReturnType<typeof startProductionSwarm>>;

/** Installs the swarm, or starts the directory's again. */
export async function startProductionSwarm(defer: (cleanup: () => unknown) => void) {
  const names = ["validator", "gateway", "checkpoint", "archiver", "cli"];
  mkdirSync(pathTo("programs"), { recursive: true });
  await bundleInto(pathTo("programs"), names);
  const programs = Object.fromEntries(names.map((each) => [each, pathTo(`programs/${each}.mjs`)]));
  // Not by NODE_OPTIONS, which the operator sets for some pods.
  const preload = `import "${new URL("preload.ts", import.meta.url)}";`;
  for (const file of Object.values(programs))
    writeFileSync(file, readFileSync(file, "utf8").replace(/^(#!.*)?/, preload));
  programs["validator"] = join(import.meta.dirname, "small-trail-validator.ts");
  const store = await startShiftedStore(portBase - 2);
  defer(store.close);
  const options = { portBase, programs, env: shiftedEnv, operated: false, onProblem: console.log };
  const opened = await openEmbeddedCluster({ ...options, directory: pathTo("cluster") });
  if (opened.kind === "failed") throw new Error(opened.reason);
  const { cluster } = opened;
  defer(cluster.close);
  const { platform, skipMinute, close } = await startMtlsOperator(cluster);
  defer(close);
  const api = openApi(cluster);
  if (!existsSync(pathTo("genesis.json"))) await install(api, store);

  const status = async () => readSwarm(await api.send("GET", validatorSwarms, name)).status;
  const identities = async () => (await status()).seats.map(({ identity }) => identity);
  return {
    ...api,
    skipMinute,
    identities,
    patch: (value: JsonRecord) => api.send("PATCH", validatorSwarms, name, value),
    gatewayPort: (at: number) => cluster.addresses.other(`${name}-gateway${at === 0 ? "" : `-${at}`}`, "clients"),
    validatorUrls: async () =>
      (await identities()).map((identity) => platform.rpcUrl({ identity, swarm: name, namespace })),
    archiveUrl: platform.archiverAddress({ identity: "main", swarm: name, namespace }).url,
    async expectReady(): Promise<void> {
      const conditions = (await status()).conditions.map((each) => `${each.type}=${each.status} ${each.message}`);
      expect(
        conditions.filter((each) => /^(Ready=True|Progressing=False)/.test(each)),
        conditions.join("\n"),
      ).toHaveLength(2);
    },
  };
}
