/** Disaster recovery: every volume and every object of the API is lost, and an object store has a checkpoint. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { DeleteObjectCommand, S3Client } from "@aws-sdk/client-s3";
import { expect, onTestFinished } from "vitest";
import { openS3Store } from "../../archive/stores/s3/store.ts";
import { startLoad } from "../../cli/live/load/load-generator.ts";
import { trustGenesis, verifyOffline } from "../../client/trusted-chain.ts";
import { scaledNow } from "../../lib/testing/cpu-speed-clock.ts";
import { chunkKey, decodeManifest, maxManifestBytes } from "../../protocol/checkpoint/manifest.ts";
import { recordBound } from "../../testkit/bounds.ts";
import { waitForBlocks } from "../../testkit/faults/blocks.ts";
import { scenario, useLogDirectory } from "../../testkit/scenario.ts";
import { type ObjectStoreServer, startObjectStore } from "../../testkit/servers/s3.ts";
import { waitUntilReconciled } from "../../testkit/swarm/changes.ts";
import { bucketOf, restoreSwarm, storeCredentials, takeCheckpoint } from "../../testkit/swarm/checkpoints.ts";
import type { Validator } from "../../testkit/swarm/pods.ts";
import { reservePorts } from "../../testkit/swarm/ports.ts";
import { type Swarm, startSwarm } from "../../testkit/swarm/swarm.ts";
import { eventually } from "../../testkit/wait.ts";
import { validatorsOnly } from "./specs.ts";

const spec = { ...validatorsOnly, consensus: { checkpointInterval: 20 } };
const paymentsPerMessage = 400;
const bucket = "ledger";
const storeDirectory = useLogDirectory("restore-store-");

/** Returns the cents in the account that a load debits. */
async function payerBalance({ settlement }: Validator): Promise<number> {
  const { accounts } = await settlement.getAccounts({ institution: 0 });
  return Number(accounts[0]!.balance);
}

/** Returns what survives the loss of the swarm. */
async function backUpUnderLoad(server: ObjectStoreServer) {
  const s3 = bucketOf(server, bucket);
  const objectLock = { mode: "Compliance", days: 1 };
  // The swarm only offers the store. The checkpoint brings the credentials.
  const objectStores = [{ name: "offered", bucket, endpoint: s3.endpoint, objectLock }];
  await using swarm = await startSwarm("quickstart", { ...spec, objectStores }, { prepare: storeCredentials(server) });
  const opening = await payerBalance(swarm.validator(0));
  const load = await startLoad(swarm, 300, paymentsPerMessage);
  onTestFinished(load.stop);
  const began = scaledNow();
  const sendUntil = (messages: number) => eventually(() => expect(load.acknowledged.size).toBeGreaterThan(messages));
  await sendUntil(33);
  const checkpoint = await takeCheckpoint(swarm, "before-disaster", { s3: { ...s3, objectLock } });
  const { proof } = await swarm.validator(0).settlement.getProof({ institution: 0, uetr: load.series.uetr(0, 0) });
  // Payments after the checkpoint are lost with the volumes, acknowledged or not.
  await sendUntil(load.acknowledged.size + 16);
  const seconds = (scaledNow() - began) / 1_000;
  recordBound("faults/checkpoint-rate", (load.acknowledged.size * paymentsPerMessage) / seconds);
  await load.stop();
  const { settledHeight } = await swarm.validator(0).admin.getStatus({});
  const genesis = readFileSync(swarm.view.layout.genesis, "utf8");
  return { checkpoint, s3, load, opening, proof, genesis, settledHeight, seeds: await swarm.seeds() };
}
type Backup = Awaited<ReturnType<typeof backUpUnderLoad>>;

/** Overwrites one chunk and hides one, as a thief of the store's credentials could. Only the locked versions are left. */
async function spoilChunks({ endpoint, region, credentials }: ObjectStoreServer, manifestKey: string): Promise<void> {
  const store = openS3Store({ bucket, prefix: "", endpoint, region, credentials, now: Date.now });
  const read = decodeManifest((await store.get(manifestKey, maxManifestBytes))!);
  assert(read.kind !== "failed");
  const chunks = read.manifest.state.map(({ digest }) => chunkKey(digest));
  expect(await store.remove(chunks[0]!)).toMatchObject({ kind: "held" });
  await store.put(chunks[0]!, Buffer.from("spoilt"));
  const client = new S3Client({ endpoint, region, credentials: { ...credentials }, forcePathStyle: true });
  await client.send(new DeleteObjectCommand({ Bucket: bucket, Key: chunks.at(-1) }));
  client.destroy();
}

/** Sends every message again, signed for the new chain. Returns how many were refused as duplicates. */
async function resend(swarm: Swarm, { load, opening }: Backup): Promise<number> {
  const sign = await load.series.signerFor(swarm);
  const submit = (n: number) => swarm.validator(n % 4).settlement.submit({ message: sign(n).bytes });
  const answers = await Promise.all(Array.from(load.acknowledged, (_, n) => eventually(() => submit(n))));
  await waitForBlocks(swarm, 3);
  const closing = opening - answers.length * paymentsPerMessage;
  for (const validator of swarm.validators())
    await eventually(async () => expect(await payerBalance(validator)).toBe(closing));
  return answers.filter(({ reasonCode }) => reasonCode === "DU03").length;
}

scenario("a swarm is restored from a locked checkpoint, and resent payments settle once", async () => {
  const ports = await reservePorts();
  onTestFinished(ports.release);
  const server = await startObjectStore(storeDirectory, ports.base);
  onTestFinished(server.close);
  await server.createBucket(bucket);
  const backup = await backUpUnderLoad(server);
  await spoilChunks(server, backup.checkpoint.manifest!);

  const { bic } = JSON.parse(backup.genesis).institutions.at(-1);
  const key = "ab".repeat(32);
  const corrections = [{ kind: "rotate-institution", bic, key, overlapSeconds: 0 }];
  const swarm = await restoreSwarm(spec, { ...backup, corrections }, { prepare: storeCredentials(server) });
  const { institutions } = await swarm.validator(0).settlement.getDirectory({});
  expect(Buffer.from(institutions.at(-1)!.key).toString("hex")).toBe(key);
  const restored = swarm
    .validators()
    .flatMap((each) => each.logs())
    .filter((line) => line.includes('"state-restored"'));
  expect(restored.map((line) => JSON.parse(line).root)).toEqual(Array(4).fill(backup.checkpoint.stateRoot));
  expect(swarm.status()?.chainId).not.toBe(backup.checkpoint.chainId);

  const messagesKept = (backup.opening - (await payerBalance(swarm.validator(0)))) / paymentsPerMessage;
  expect(messagesKept).toBeGreaterThan(0);
  expect(await resend(swarm, backup)).toBe(messagesKept);
  await resend(swarm, backup);

  // A restarted validator has its own checkpoint. A new one has only the genesis document, and fetches a peer's.
  await swarm.validator(0).kill();
  await swarm.patchSpec({ replicas: 5 });
  await waitUntilReconciled(swarm);

  const trusted = trustGenesis(backup.genesis);
  assert(trusted.kind === "trusted");
  expect(verifyOffline(backup.proof, trusted.genesis)).toMatchObject({ kind: "settled" });
  return `${messagesKept} of ${backup.load.acknowledged.size} messages were in the checkpoint`;
});
