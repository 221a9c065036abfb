/** What has to hold on every object store, one function for each way in which a checkpoint was once not kept. */
import { randomBytes } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { DeleteObjectCommand, PutObjectCommand, PutObjectLegalHoldCommand } from "@aws-sdk/client-s3";
import { complete } from "../../lib/testing/completed.ts";
import { chunkKey, sha256Hex } from "../../protocol/checkpoint/manifest.ts";
import { StoreError } from "../../protocol/checkpoint/result.ts";
import { prune } from "../../validator/checkpoint/keep.ts";
import { openS3Store } from "../../validator/checkpoint/s3-store.ts";
import { freshMs } from "../../validator/checkpoint/store.ts";
import { locked, type Place } from "./place.ts";

const root = join(import.meta.dirname, "../..");
const dayMs = 86_400_000;

export const cases: Readonly<Record<string, (place: Place) => Promise<string>>> = {
  "a lock and a legal hold": heldObjects,
  "a clock that is days off": wrongClock,
  "foreign bytes over a chunk": foreignBytes,
  "a stricter mode later": stricterMode,
  "a store that drops locks": droppedLocks,
  "a store that stands still": standingStill,
  "pruning beside another swarm": pruningBeside,
  "a bucket or a right that is missing": missing,
};

async function heldObjects({ client, createBucket, optionsFor, versionsOf }: Place): Promise<string> {
  const Bucket = await createBucket();
  const store = openS3Store(optionsFor(Bucket, locked("Compliance")));
  await store.put("locked", Buffer.from("a"));
  const [{ VersionId } = {}] = await versionsOf(Bucket, "locked");
  const forced = new DeleteObjectCommand({ Bucket, Key: "locked", VersionId, BypassGovernanceRetention: true });
  const deleted = await client.send(forced).then(
    () => true,
    () => false,
  );
  must(!deleted, "a locked version was deleted");
  const { kind, until = 0 } = (await store.remove("locked")) as { readonly kind: string; readonly until?: number };
  must(kind === "held" && until > Date.now(), `pruning says ${kind} until ${until}`);

  await client.send(new PutObjectCommand({ Bucket, Key: "hold", Body: "a" }));
  await client.send(new PutObjectLegalHoldCommand({ Bucket, Key: "hold", LegalHold: { Status: "ON" } }));
  must((await store.remove("hold")).kind === "held", "pruning says that an object under legal hold is gone");
  must((await versionsOf(Bucket, "hold")).length === 1, "an object under legal hold was deleted");
  return "nobody deletes them, and pruning goes on";
}

async function wrongClock({ createBucket, optionsFor, versionsOf, lockOf }: Place): Promise<string> {
  const bucket = await createBucket();
  const said: string[] = [];
  for (const off of [-34 * dayMs, 10 * 365 * dayMs]) {
    const store = openS3Store({ ...optionsFor(bucket, locked()), now: () => Date.now() + off });
    said.push(await refusal(store.put("a", Buffer.from("a")), "ClockWrong"));
  }
  must((await versionsOf(bucket, "a")).length === 0, "something was written");
  // A clock that is two minutes wrong is tolerated; the lock's date still follows the store's clock.
  const store = openS3Store({ ...optionsFor(bucket, locked()), now: () => Date.now() - 120_000 });
  await store.put("a", Buffer.from("a"));
  const { until } = await lockOf(bucket, "a");
  must(Math.abs(until - Date.now() - dayMs) < 30_000, `locked until ${new Date(until).toISOString()}`);
  return said[0] ?? "";
}

async function foreignBytes({ client, createBucket, optionsFor, versionsOf, lockOf }: Place): Promise<string> {
  const bucket = await createBucket();
  const [good, foreign] = [Buffer.from("the good one"), Buffer.from("another one.")];
  await openS3Store(optionsFor(bucket, locked("Governance", 1))).put("chunk", good);
  const [{ VersionId: first } = {}] = await versionsOf(bucket, "chunk");
  // Stores list a thousand versions at once.
  for (let i = 0; i < 1_010; i += 10)
    await Promise.all(
      Array.from({ length: 10 }, () =>
        client.send(new PutObjectCommand({ Bucket: bucket, Key: "chunk", Body: foreign })),
      ),
    );
  const store = openS3Store(optionsFor(bucket, locked("Governance", 3)));
  must(await store.keep("chunk", sha256Hex(good), good.length), "the good version was not found");
  const { until } = await lockOf(bucket, "chunk", first);
  must(until > Date.now() + 2 * dayMs, `the good version is held until ${new Date(until).toISOString()} only`);
  must(await store.ensure("chunk", good), "the foreign bytes were taken for the good ones");
  must(sha256Hex((await store.get("chunk", 100)) ?? Buffer.of()) === sha256Hex(good), "it was not written again");
  return "the version whose digest was read is held longer, and the next run writes the chunk again";
}

async function stricterMode({ createBucket, optionsFor, versionsOf, lockOf }: Place): Promise<string> {
  const bucket = await createBucket();
  const bytes = Buffer.from("chunk");
  await openS3Store(optionsFor(bucket, locked("Governance", 1))).put("chunk", bytes);
  const store = openS3Store(optionsFor(bucket, locked("Compliance", 1)));
  must(await store.keep("chunk", sha256Hex(bytes), bytes.length), "it was not found");
  const modes = await Promise.all(
    (await versionsOf(bucket, "chunk")).map(async ({ VersionId }) => (await lockOf(bucket, "chunk", VersionId)).mode),
  );
  must(modes.includes("COMPLIANCE"), `held in ${modes.join(", ")}`);
  return `from Governance to ${modes.join(" and ")}`;
}

/** A proxy that accepts requests for a lock and drops them, as some stores do. */
async function droppedLocks({ endpoint, createBucket, optionsFor }: Place): Promise<string> {
  const bucket = await createBucket();
  const door = createServer((incoming, outgoing) => {
    const { method, url = "", headers } = incoming;
    if (/[?&]retention/.test(url)) {
      incoming.resume();
      outgoing.writeHead(method === "GET" ? 404 : 200).end();
      return;
    }
    const on = request(new URL(url, endpoint), { method, headers }, (answer) => {
      outgoing.writeHead(answer.statusCode ?? 500, answer.headers);
      answer.pipe(outgoing);
    });
    incoming.pipe(on);
  });
  await new Promise<void>((resolve) => door.listen(0, "127.0.0.1", resolve));
  const through = `http://127.0.0.1:${(door.address() as AddressInfo).port}`;
  const store = openS3Store({ ...optionsFor(bucket, locked()), endpoint: through });
  try {
    const bytes = Buffer.from("a");
    await store.put("a", bytes);
    return await refusal(store.keep("a", sha256Hex(bytes), 1), "NotLocked");
  } finally {
    store.close();
    door.close();
  }
}

/** The shipped program has to exit within its time limit with the reason, and to work again when the store does. */
async function standingStill({
  endpoint,
  region,
  credentials,
  createBucket,
  signal,
  directory,
}: Place): Promise<string> {
  if (!signal) return "not tried: this store is not ours to stop";
  const bucket = await createBucket();
  const keys = join(directory, "keys");
  mkdirSync(keys, { recursive: true });
  for (const [name, text] of Object.entries(credentials)) writeFileSync(join(keys, name), text);
  const config = join(directory, "config.json");
  const s3 = { bucket, endpoint, region, credentials: keys };
  writeFileSync(
    config,
    JSON.stringify({ chainId: "ab".repeat(32), destination: { s3 }, scratch: directory, timeout: 3_000 }),
  );
  const list = () =>
    complete(process.execPath, [join(root, "validator/checkpoint/main.ts"), "list", "--config", config], {});
  signal("SIGSTOP");
  const began = performance.now();
  const still = await list().finally(() => signal("SIGCONT"));
  const took = Math.round(performance.now() - began);
  must(still.code === 1 && /did not answer/.test(still.stderr), `ended with ${still.code}: ${still.stderr}`);
  must((await list()).code === 0, "it did not go on");
  return `ended after ${took} ms, and went on`;
}

async function pruningBeside({ createBucket, optionsFor }: Place): Promise<string> {
  const bucket = await createBucket(false);
  const store = openS3Store(optionsFor(bucket));
  const bytes = randomBytes(32);
  const key = chunkKey(sha256Hex(bytes));
  await store.put(key, bytes);
  // A pruning run has listed the chunk as old; before it deletes the chunk, another swarm uses it again.
  const listed = (await Array.fromAsync(store.list("chunks/")))[0]?.modified ?? 0;
  await new Promise((resolve) => setTimeout(resolve, 1_100));
  await store.put(key, bytes);
  must((await store.remove(key, listed)).kind === "held", "it was deleted");
  const pruned = await prune(store, { chainId: "ab".repeat(32), keep: 1, drop: [], now: Date.now() + freshMs / 2 });
  must(pruned.kind === "pruned" && pruned.chunks === 0, "a chunk of today was pruned");
  must((await store.get(key, 64)) !== undefined, "it is gone");
  return "what another uses again stays";
}

async function missing({ createBucket, optionsFor, credentials, withoutList }: Place): Promise<string> {
  const plain = await createBucket(false);
  const said = [
    await refusal(openS3Store(optionsFor(plain, locked())).put("a", Buffer.from("a")), "NotLocked"),
    await refusal(openS3Store(optionsFor(`no-${plain}`)).put("a", Buffer.from("a")), "StoreUnavailable"),
    await refusal(
      openS3Store({ ...optionsFor(plain), credentials: { ...credentials, secretAccessKey: "wrong" } }).get("a", 1),
      "StoreUnavailable",
    ),
  ];
  if (withoutList) {
    const blind = openS3Store({ ...optionsFor(plain), credentials: withoutList });
    said.push(await refusal(blind.get("a", 1), "StoreUnavailable"));
    must(/s3:ListBucket/.test(said.at(-1) ?? ""), said.at(-1) ?? "");
  }
  must(!said.some((text) => text.includes("Unknown")), said.join("\n"));
  return `\n    ${said.join("\n    ")}`;
}

async function refusal(work: Promise<unknown>, reason: StoreError["reason"]): Promise<string> {
  const error = await work.then(
    () => undefined,
    (caught: unknown) => caught,
  );
  must(error instanceof StoreError && error.reason === reason, `instead of ${reason}: ${error}`);
  return (error as StoreError).message;
}

function must(holds: boolean, otherwise: string): void {
  if (!holds) throw new Error(otherwise);
}
