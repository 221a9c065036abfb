/**
 * Checkpoints a swarm under load to an object store, deletes every volume and every object of its API, and continues
 * from the last verified checkpoint: the root has to be the same, and no payment may be made twice or lost. Corrupted,
 * truncated, forged and stale checkpoints have to be refused with their reasons.
 */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { DeleteObjectCommand, ListObjectVersionsCommand, S3Client } from "@aws-sdk/client-s3";
import { trustGenesis, verifyOffline } from "../../../client/trusted-chain.ts";
import type { Devnet } from "../../../devnet/devnet.ts";
import type { EmbeddedCluster } from "../../../devnet/embedded-cluster.ts";
import { scaledNow, sleepScaled } from "../../../lib/testing/cpu-speed-clock.ts";
import { checkpointStatus, type SwarmCheckpointStatus } from "../../../operator/api/swarm-checkpoint.ts";
import { configMaps, secrets, swarmCheckpoints } from "../../../operator/kube/kinds.ts";
import { pathOf, textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import { genesisName, institutionKeys, operatorKeySecret } from "../../../operator/objects/names.ts";
import {
  chunkKey,
  chunksOf,
  decodeManifest,
  encodeManifest,
  type Manifest,
  maxManifestBytes,
  sha256Hex,
} from "../../../protocol/checkpoint/manifest.ts";
import { GetMessageResponse_State as State } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { type ObjectStoreServer, startObjectStore } from "../../../testkit/servers/s3.ts";
import { openDirectoryStore } from "../../../validator/checkpoint/directory-store.ts";
import type { ObjectStore } from "../../../validator/checkpoint/object-store.ts";
import { openS3Store } from "../../../validator/checkpoint/s3/store.ts";
import { createObject } from "../../kubernetes/monitoring/create-delete-kubernetes-objects.ts";
import {
  fetchDirectory,
  openPayer,
  paymentsPerMessage,
  settlementOf,
  startPaymentLoad,
  submitWithRetry,
} from "./chain-independent-payment-sender.ts";
import { isSteady, minPaymentsPerSecond, quickstart, startSwarm, type Workspace, waitForStatus } from "./harness.ts";

const root = join(import.meta.dirname, "../../..");
const swarm = "quickstart";
const bucket = "ledger";
const name = "before-disaster";
/** Slightly more than 1,000 payments/s. */
const loadIntervalMs = 300;
const loadMs = 10_000;
const verifyTimeoutMs = 120_000;
const settleTimeoutMs = 120_000;
const joinTimeoutMs = 120_000;
const deadlineMs = 10_000;
const consensus = { ...quickstart.spec.consensus, checkpointInterval: 20 };
const signal = new AbortController().signal;

export const restore = { name: "restore", run };

async function run({ directory, portBase }: Workspace): Promise<string> {
  const server = await startObjectStore(join(directory, "store"), portBase + 990);
  try {
    await server.createBucket(bucket);
    const before = await backUpUnderLoad(server, join(directory, "before"), portBase);
    // Deletes volumes, objects and Secrets.
    rmSync(join(directory, "before"), { recursive: true, force: true });
    const refused = await testDamagedCheckpoints(server, join(directory, "refusals"), before);
    const after = await restoreFromBackup(server, join(directory, "after"), portBase, before);
    return `${before.figures}\n        ${refused}\n        ${after}`;
  } finally {
    await server.close();
  }
}

/** Data that survives the loss of everything else. */
interface BackupState {
  readonly status: SwarmCheckpointStatus;
  readonly messages: number;
  /** ed25519 seeds by BIC; the operator's is under "". */
  readonly seeds: ReadonlyMap<string, string>;
  readonly payer: string;
  /** Proof of a payment from before the checkpoint, and below the genesis document that verifies it. */
  readonly proof: Uint8Array;
  readonly genesis: Uint8Array;
  readonly opening: bigint;
  readonly settledHeight: number;
  readonly figures: string;
}

async function backUpUnderLoad(server: ObjectStoreServer, directory: string, portBase: number): Promise<BackupState> {
  const devnet = await startQuickstart(directory, portBase, {}, async (cluster) =>
    createSecret(cluster, "store-keys", storeKeys(server)),
  );
  try {
    const seeds = await devnet.seeds();
    const [payerBic = ""] = [...seeds.keys()].filter((bic) => bic !== "");
    const payer = await openPayer(devnet, seeds.get(payerBic) ?? "");
    const opening = await balanceOf(devnet, payer.debtor);
    const load = startPaymentLoad(devnet, payer, loadIntervalMs);
    const began = scaledNow();
    await sleepScaled(loadMs);
    const requestedAt = performance.now();
    await createObject(devnet.cluster, swarmCheckpoints, name, {
      spec: {
        swarm,
        destination: { s3: { ...bucketOf(server), objectLock: { mode: "Compliance", days: 1 } } },
      },
    });
    const status = await waitForVerifiedCheckpoint(devnet);
    const took = Math.round(performance.now() - requestedAt);
    const proof = await proofOf(devnet, payer.institution, payer.uetr(0, 0));
    // Payments after the checkpoint are lost with the volumes, acknowledged or not.
    await sleepScaled(5_000);
    const rate = Math.round((load.acknowledged() * paymentsPerMessage * 1_000) / (scaledNow() - began));
    const messages = await load.stop();
    assert(rate >= minPaymentsPerSecond, `${rate} payments/s were acknowledged`);
    const settledHeight = Math.max(...devnet.view.state.seats().map(({ status: seat }) => seat?.settledHeight ?? 0));
    const genesis = await genesisOf(devnet.cluster);
    const { height, bytes = 0, chunks, verification: proven } = status;
    const figures = `${messages * paymentsPerMessage} payments at ${rate}/s; checkpoint of height ${height} (${chunks} chunks, ${Math.round(bytes / 1024)} KiB) written, read back, restored and replayed to ${proven?.replayedTo} in ${took} ms`;
    return { status, messages, seeds, payer: payerBic, proof, genesis, opening, settledHeight, figures };
  } finally {
    await devnet.close();
  }
}

/** Damages copies of the checkpoint in each way, and checks that locked objects cannot be deleted. */
async function testDamagedCheckpoints(
  server: ObjectStoreServer,
  directory: string,
  { status }: BackupState,
): Promise<string> {
  const source = storeOf(server);
  const manifestKey = status.manifest ?? "";
  const manifest = await manifestOf(source, manifestKey);
  const reasons: string[] = [];
  const attempt = async (
    what: string,
    wanted: string,
    damage: (store: ObjectStore, folder: string) => Promise<{ readonly key?: string; readonly config?: object }>,
  ) => {
    const folder = join(directory, what);
    const store = openDirectoryStore(folder);
    for (const { digest, size } of chunksOf(manifest))
      await store.put(chunkKey(digest), (await source.get(chunkKey(digest), size)) ?? new Uint8Array());
    await store.put(manifestKey, (await source.get(manifestKey, maxManifestBytes)) ?? new Uint8Array());
    const { key = manifestKey, config = {} } = await damage(store, folder);
    const outcome = await runCheckpointVerify(folder, { chainId: status.chainId, manifest: key, ...config });
    assert(outcome === wanted, `a ${what} checkpoint: ${outcome}, not ${wanted}`);
    reasons.push(`${what}: ${outcome}`);
  };
  const state = manifest.state[0]!;
  await attempt("good", "verified", async () => ({}));
  await attempt("corrupted", "Corrupted", async (store, folder) => {
    const bytes = (await store.get(chunkKey(state.digest), state.size))!;
    bytes[bytes.length >> 1]! ^= 1;
    writeFileSync(join(folder, chunkKey(state.digest)), bytes);
    return {};
  });
  await attempt("truncated", "Truncated", async (store, folder) => {
    const bytes = (await store.get(chunkKey(state.digest), state.size))!;
    writeFileSync(join(folder, chunkKey(state.digest)), bytes.subarray(0, bytes.length - 1));
    return {};
  });
  await attempt("forged", "Forged", async (store) => {
    // Every digest is right: only the certificate shows that no quorum signed this state.
    const last = manifest.state.at(-1)!;
    const bytes = (await store.get(chunkKey(last.digest), last.size))!;
    bytes[bytes.length - 48]! ^= 1;
    const chunk = { digest: sha256Hex(bytes), size: bytes.length };
    await store.put(chunkKey(chunk.digest), bytes);
    const { format: _, version: __, ...fields } = manifest;
    const forged = encodeManifest({ ...fields, state: [...manifest.state.slice(0, -1), chunk] });
    await store.put(`${manifestKey}.forged`, forged);
    return { key: `${manifestKey}.forged` };
  });
  await attempt("stale", "Stale", async () => ({ config: { notBelow: manifest.height + 1 } }));
  await attempt("another chain's", "AnotherChain", async () => ({ config: { chainId: "ab".repeat(32) } }));

  const held = await source.remove(chunkKey(state.digest));
  assert(held.kind === "held", "the program would delete what the lock holds");
  const { endpoint, region, credentials } = server;
  const client = new S3Client({ endpoint, region, credentials: { ...credentials }, forcePathStyle: true });
  const listed = await client.send(new ListObjectVersionsCommand({ Bucket: bucket, Prefix: chunkKey(state.digest) }));
  const version = listed.Versions?.[0];
  const deleted = await client
    .send(
      new DeleteObjectCommand({
        Bucket: bucket,
        Key: version?.Key,
        VersionId: version?.VersionId,
        BypassGovernanceRetention: true,
      }),
    )
    .then(
      () => "deleted",
      (error: unknown) => (error instanceof Error ? error.name : String(error)),
    );
  // One object is overwritten and one is hidden: the restore below has to read the locked versions.
  const hidden = manifest.state.at(-1)!;
  await source.put(chunkKey(state.digest), Buffer.from("spoilt"));
  await client.send(new DeleteObjectCommand({ Bucket: bucket, Key: chunkKey(hidden.digest) }));
  client.destroy();
  assert(deleted !== "deleted", "the store deletes what its lock holds");
  return `refused: ${reasons.slice(1).join(", ")}; a delete under Object Lock: ${deleted}; one chunk overwritten and one hidden with the store's credentials`;
}

/** Starts new validators and a new chain with the old balances. */
async function restoreFromBackup(
  server: ObjectStoreServer,
  directory: string,
  portBase: number,
  backup: BackupState,
): Promise<string> {
  const { status, seeds } = backup;
  const { chainId, stateRoot = "", manifest = "" } = status;
  const governor = seeds.get("") ?? "";
  const restoring = { restoreFrom: { s3: { ...bucketOf(server), manifest } } };
  const began = performance.now();
  const devnet = await startQuickstart(directory, portBase, restoring, async (cluster) => {
    await createSecret(cluster, "store-keys", storeKeys(server));
    await createSecret(cluster, operatorKeySecret(swarm), { key: governor });
    const files = [...seeds].filter(([bic]) => bic !== "").map(([bic, seed]) => [`${bic}.hex`, seed] as const);
    await createSecret(cluster, institutionKeys(swarm), Object.fromEntries(files));
    await runRestoreCommands(directory, restoring, backup);
  });
  try {
    const up = Math.round(performance.now() - began);
    const roots = restoredRoots(directory);
    assert(
      roots.length === 4 && roots.every((each) => each === stateRoot),
      `the roots restored are ${roots.join(", ")}`,
    );
    const { chainId: newId } = await fetchDirectory(devnet);
    assert(Buffer.from(newId).toString("hex") !== chainId, "the restored chain has the old one's id");

    const payer = await openPayer(devnet, seeds.get(backup.payer) ?? "");
    const atStart = await balanceOf(devnet, payer.debtor);
    const already = Number(backup.opening - atStart) / paymentsPerMessage;
    const codes = new Map<string, number>();
    for (let round = 0; round < 2; round++) {
      for (let n = 0; n < backup.messages; n += 100) {
        const some = Array.from({ length: Math.min(100, backup.messages - n) }, (_, i) => n + i);
        const answers = await Promise.all(some.map((each) => submitWithRetry(devnet, payer.message(each), each)));
        if (round === 0) for (const code of answers) codes.set(code, (codes.get(code) ?? 0) + 1);
      }
      await waitUntilAllPaid(devnet, backup, payer);
    }
    const duplicates = codes.get("DU03") ?? 0;
    assert(duplicates === already, `${duplicates} messages were refused as duplicates, ${already} had settled`);
    const wanted = backup.opening - BigInt(backup.messages * paymentsPerMessage);
    const balance = await balanceOf(devnet, payer.debtor);
    assert(balance === wanted, `the payer has ${balance}, not ${wanted}: a payment was lost or made twice`);
    const joined = await testJoinAfterRestore(devnet, directory);
    const trusted = trustGenesis(Buffer.from(backup.genesis).toString("utf8"));
    const verdict = trusted.kind === "trusted" ? verifyOffline(backup.proof, trusted.genesis) : trusted;
    assert(verdict.kind === "settled", "the proof of a payment below the checkpoint does not verify any more");
    return `restored in ${up} ms on 4 new validators, root ${stateRoot.slice(0, 16)}… on each; ${duplicates} messages refused as duplicates, ${backup.messages - duplicates} settled again, once; ${joined}; an old proof still verifies`;
  } finally {
    await devnet.close();
  }
}

/** The three commands of docs/operations/checkpoints.md. The chain has no governance keys, so its operator's signs. */
async function runRestoreCommands(directory: string, restoring: object, { status, seeds, settledHeight }: BackupState) {
  const write = (file: string, text: string) => writeFileSync(join(directory, file), text);
  const options = { cwd: directory, env: { ...process.env, KUBECONFIG: join(directory, "kubeconfig") } };
  const cli = async (line: string) =>
    (await promisify(execFile)(process.execPath, [join(root, "cli/main.ts"), ...line.split(" ")], options)).stdout;
  const spec = { ...quickstart.spec, gateway: { replicas: 0 }, consensus, ...restoring };
  write("next.yaml", JSON.stringify({ ...quickstart, spec }));
  write("checkpoint.json", JSON.stringify(status));
  write("operator.hex", seeds.get("") ?? "");
  write("genesis.json", await cli(`found next.yaml --from checkpoint.json --settled-height ${settledHeight}`));
  write("recovery.json", await cli("sign-recovery genesis.json --sign operator.hex"));
  await cli(`join ${swarm} genesis.json --recovery recovery.json --yes`);
}

/** Waits until every message has settled on every validator, which the payer's balance shows. */
async function waitUntilAllPaid(
  devnet: Devnet,
  { messages, opening }: BackupState,
  payer: { readonly debtor: number },
): Promise<void> {
  const until = scaledNow() + settleTimeoutMs;
  const wanted = opening - BigInt(messages * paymentsPerMessage);
  while (scaledNow() < until) {
    const balances = await Promise.all(devnet.view.links.map(({ settlement }) => balanceAt(settlement, payer.debtor)));
    if (balances.every((balance) => balance === wanted)) return;
    await delay(250);
  }
  throw new Error(`not every payment settled after ${settleTimeoutMs} ms`);
}

/** A new seat has only the genesis document and fetches a peer's checkpoint; a restarted one has its own. */
async function testJoinAfterRestore(devnet: Devnet, directory: string): Promise<string> {
  const began = performance.now();
  const [one = ""] = podsOf(directory);
  devnet.killAndHold([one])();
  await devnet.patchSpec({ replicas: 5 });
  await waitForStatus(devnet, "a fifth seat", (status) => isSteady(status) && status.seats.length === 5, joinTimeoutMs);
  return `${one} killed and a fifth seat joined in ${Math.round(performance.now() - began)} ms`;
}

async function startQuickstart(
  directory: string,
  portBase: number,
  spec: object,
  prepare: (cluster: EmbeddedCluster) => Promise<void>,
): Promise<Devnet> {
  mkdirSync(directory, { recursive: true });
  return startSwarm({ directory, portBase }, { ...spec, consensus }, { prepare });
}

const bucketOf = ({ endpoint, region }: ObjectStoreServer) => ({
  bucket,
  endpoint,
  region,
  credentialsSecret: "store-keys",
});

const storeKeys = ({ credentials: { accessKeyId, secretAccessKey } }: ObjectStoreServer) => ({
  accessKeyId,
  secretAccessKey,
});

function storeOf({ endpoint, region, credentials }: ObjectStoreServer): ObjectStore {
  return openS3Store({ bucket, prefix: "", endpoint, region, credentials, now: Date.now });
}

function createSecret(
  cluster: EmbeddedCluster,
  secret: string,
  texts: Readonly<Record<string, string>>,
): Promise<void> {
  const data = Object.fromEntries(
    Object.entries(texts).map(([key, text]) => [key, Buffer.from(text).toString("base64")]),
  );
  return createObject(cluster, secrets, secret, { type: "Opaque", data });
}

/** Resolves with the checkpoint's status once it is verified. */
async function waitForVerifiedCheckpoint(devnet: Devnet): Promise<SwarmCheckpointStatus> {
  const path = pathOf(swarmCheckpoints, devnet.cluster.namespace, name);
  const until = scaledNow() + verifyTimeoutMs;
  let last: unknown;
  while (scaledNow() < until) {
    const answer = await devnet.cluster.api("e2e").request({ method: "GET", path, signal, deadlineMs });
    last = answer.kind === "ok" ? answer.body["status"] : answer.failure.message;
    const status = checkpointStatus.safeParse(last).data;
    if (status?.conditions.some(({ type, status: holds }) => type === "Verified" && holds === "True")) return status;
    await delay(200);
  }
  throw new Error(`not verified after ${verifyTimeoutMs} ms: ${JSON.stringify(last)}`);
}

export async function genesisOf(cluster: EmbeddedCluster): Promise<Uint8Array> {
  const path = pathOf(configMaps, cluster.namespace, genesisName(swarm));
  const answer = await cluster.api("e2e").request({ method: "GET", path, signal, deadlineMs });
  if (answer.kind === "failed") throw new Error(answer.failure.message);
  return Buffer.from(textAt(answer.body["data"], "genesis.json"), "utf8");
}

const balanceOf = (devnet: Devnet, account: number) => balanceAt(settlementOf(devnet), account);

async function balanceAt(settlement: ReturnType<typeof settlementOf>, account: number): Promise<bigint> {
  const { accounts } = await settlement.getDirectory({});
  const states = await settlement.getAccounts({ institution: accounts[account]?.institution ?? 0 });
  return states.accounts.find(({ index }) => index === account)?.balance ?? 0n;
}

async function proofOf(devnet: Devnet, institution: number, uetr: Uint8Array): Promise<Uint8Array> {
  for (const { settlement } of devnet.view.links) {
    const { state } = await settlement.getPayment({ institution, uetr });
    if (state !== State.SETTLED) continue;
    return (await settlement.getProof({ institution, uetr })).proof;
  }
  throw new Error("no validator has the proof of the first payment");
}

async function manifestOf(store: ObjectStore, key: string): Promise<Manifest> {
  const read = decodeManifest((await store.get(key, maxManifestBytes)) ?? new Uint8Array());
  if (read.kind === "failed") throw new Error(read.message);
  return read.manifest;
}

/** Runs the program; returns `verified`, or the reason why it refuses the checkpoint. */
async function runCheckpointVerify(folder: string, config: object): Promise<string> {
  const file = `${folder}.json`;
  const result = `${folder}.result`;
  writeFileSync(
    file,
    JSON.stringify({ destination: { directory: folder }, scratch: `${folder}.scratch`, result, ...config }),
  );
  const args = [join(root, "validator/checkpoint/main.ts"), "verify", "--config", file];
  await promisify(execFile)(process.execPath, args).catch(() => {});
  const outcome: unknown = JSON.parse(readFileSync(result, "utf8"));
  const failure = typeof outcome === "object" && outcome !== null && "failure" in outcome ? outcome.failure : undefined;
  return failure === undefined ? "verified" : textAt(failure, "reason");
}

const podsOf = (directory: string) =>
  readdirSync(join(directory, swarm, "logs")).flatMap((file) => /^(.*-g1)\.log$/.exec(file)?.[1] ?? []);

/** The roots that validators log for the state that they were given. */
function restoredRoots(directory: string): readonly string[] {
  return podsOf(directory).flatMap((pod) =>
    readFileSync(join(directory, swarm, "logs", `${pod}.log`), "utf8")
      .split("\n")
      .flatMap((line) => (line.includes('"state-restored"') ? [textAt(JSON.parse(line), "root")] : [])),
  );
}
