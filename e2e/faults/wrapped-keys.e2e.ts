/** A copy of a volume is useless without the wrapping key, which can be lost for a while, and rotated. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect } from "vitest";
import { bundledPrograms } from "../../devnet/bundled-programs.ts";
import { publicWrappingKeys, type WrappingKey, wrappingKeyId, wrappingKeyOfSeed } from "../../lib/keys/wrapping.ts";
import { startProgram } from "../../lib/testing/program-process.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import {
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  secrets,
  validatorSwarms,
} from "../../operator/kube/kinds.ts";
import { restartAnnotation, wrappingKeySecret } from "../../operator/objects/names.ts";
import { decodeHead } from "../../protocol/audit/trail/builder.ts";
import { keyFingerprint, nextKey } from "../../protocol/audit/trail/bundle-hmac-seal.ts";
import { unwrapFirstKey } from "../../protocol/audit/trail/wrapped-first-key.ts";
import { paymentFile } from "../../testkit/bank/payments.ts";
import { waitForBlocks } from "../../testkit/faults/blocks.ts";
import { openArchiveKeys, readFiles, searchDisks } from "../../testkit/faults/disk-search.ts";
import { readWrappingKeys } from "../../testkit/faults/stolen-key.ts";
import { lazy, scenario, useSwarm } from "../../testkit/scenario.ts";
import { waitUntilReconciled } from "../../testkit/swarm/changes.ts";
import { takeCheckpoint } from "../../testkit/swarm/checkpoints.ts";
import { deriveManifest, frankfurt, stockholm } from "../../testkit/swarm/manifests.ts";
import { findCondition } from "../../testkit/swarm/status.ts";
import type { Swarm } from "../../testkit/swarm/swarm.ts";
import { eventually } from "../../testkit/wait.ts";
import { exitCodes } from "../../validator/config.ts";
import { createNodeDisk } from "../../validator/storage/file-system-disk.ts";
import { keyFiles, loadSecret } from "../../validator/storage/key-files.ts";

const identityTimeoutSeconds = 30;
const checkpointInterval = 20;
const spec = { disruption: { identityTimeoutSeconds }, consensus: { checkpointInterval } };
const shared = useSwarm("quickstart", spec);
const secret = wrappingKeySecret("quickstart");

const pay = (swarm: Swarm) => swarm.bank(frankfurt).pay(stockholm, { count: 20 }).expectSettledOnce();
const volumeUids = async ({ objects }: Swarm) =>
  (await objects.list(persistentVolumeClaims)).map(({ metadata }) => `${metadata.name} ${metadata.uid}`).sort();
/** `reason`: undefined while nothing is to be done. */
const waitForKey = (swarm: Swarm, reason: string | undefined) =>
  swarm.waitForStatus(
    reason ?? "the key is present",
    (status) => findCondition(status, "WrappingKeyAvailable")?.reason === reason,
  );
const archiverOf = (swarm: Swarm) => swarm.pods("archiver").find(({ name }) => name.includes("-main"))!;
const customersIn = (xml: string) => [...xml.matchAll(/<(?:Nm|IBAN)>([^<&]+)/g)].map(([, text]) => text!);

/** Settles payments, and has one refused for its IBAN. Returns a settled one's file, and the refused one's. */
const paid = lazy(async () => {
  const bank = (await shared()).bank(frankfurt);
  const payments = bank.pay(stockholm, { count: 20 });
  await payments.expectSettledOnce();
  const file = paymentFile(frankfurt, stockholm);
  const refused = file.xml.replace(/(?<=<IBAN>[A-Z]{2})\d\d/, "00");
  await bank.post(refused);
  const report = { payments: [{ status: "RJCT", reason: { code: "AC01" } }] };
  await eventually(async () => expect(await bank.get(`/messages/${file.messageId}`)).toMatchObject(report), 20_000);
  return { settled: payments.files[0]!, refused: { ...file, xml: refused } };
});

function copyVolume(volume: string): string {
  const copy = temporaryFolder();
  for (const [path, bytes] of readFiles(volume)) {
    const target = join(copy, relative(volume, path));
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(target, bytes);
  }
  return copy;
}

/** Returns the files that hold one of the keys, raw, hexadecimal or in base64. */
function findKeys(copy: string, keys: readonly Uint8Array[]): string[] {
  const forms = keys
    .map((key) => Buffer.from(key))
    .flatMap((key) => [key, key.toString("hex"), key.toString("base64")]);
  return [...readFiles(copy)].filter(([, bytes]) => forms.some((form) => bytes.includes(form))).map(([path]) => path);
}

/** Returns every 32 bytes of every file that is small enough to be a key file, as wrapping keys. */
const guessKeys = (copy: string) =>
  [...readFiles(copy)]
    .filter(([, bytes]) => bytes.length >= 32 && bytes.length <= 256)
    .flatMap(([, bytes]) => Array.from({ length: bytes.length - 31 }, (_, at) => bytes.subarray(at, at + 32)))
    .map(wrappingKeyOfSeed);

/** Returns the keys of a volume's audit trail, from the first to the current one; none if `first.key` does not open. */
function openTrailKeys(volume: string, wrapping: readonly WrappingKey[]): Uint8Array[] {
  const read = (name: string) => readFileSync(join(volume, "audit/000001", name));
  const firstKey = unwrapFirstKey(wrapping, read("first.key"));
  if (!firstKey) return [];
  const head = decodeHead(read("head"))!;
  const keys = [firstKey];
  while (keys.length <= head.trail.bundles) keys.push(nextKey(keys.at(-1)!));
  expect(keyFingerprint(keys.at(-1)!)).toBe(head.keyFingerprint);
  return keys;
}

scenario("a copy of a validator's volume holds no usable key, and no name or IBAN", async () => {
  const swarm = await shared();
  const customers = customersIn((await paid()).settled.xml);
  expect(customers).toHaveLength(4);
  const wrapping = await readWrappingKeys(swarm);
  let guessed = 0;
  for (const validator of swarm.validators()) {
    const copy = copyVolume(validator.volume());
    const guesses = [...publicWrappingKeys, ...guessKeys(copy)];
    guessed += guesses.length;
    const trailKeys = openTrailKeys(copy, wrapping);
    expect(trailKeys).not.toEqual([]);
    expect(openTrailKeys(copy, guesses)).toEqual([]);
    const keys = [wrapping[0].secret, ...trailKeys];
    for (const name of Object.values(keyFiles)) {
      const path = join(copy, name);
      const read = await loadSecret(createNodeDisk(copy), path, wrapping);
      assert(read.kind === "ok", `${name} does not open with the right key`);
      keys.push(read.secret);
      const tried = await loadSecret(createNodeDisk(copy), path, [guesses[0]!, ...guesses]);
      expect(tried).toMatchObject({ fault: { kind: "locked" } });
    }
    expect(findKeys(copy, keys)).toEqual([]);
    expect((await searchDisks(copy, customers, { gateway: [], wrapping: guesses })).flat()).toEqual([]);
    // The same search finds all of them with the key.
    for (const paths of await searchDisks(copy, customers, { gateway: [], wrapping })) expect(paths).not.toEqual([]);
  }
  return `4 volumes, ${guessed} guessed keys`;
});

scenario("a copy of the archive's volume holds no usable key, and no name or IBAN", async () => {
  const swarm = await shared();
  const customers = customersIn((await paid()).settled.xml);
  const wrapping = await readWrappingKeys(swarm);
  const copy = await eventually(async () => {
    const copied = copyVolume(archiverOf(swarm).volume());
    for (const paths of await searchDisks(copied, customers, { gateway: [], wrapping })) expect(paths).not.toEqual([]);
    return copied;
  }, 60_000);
  const guesses = [...publicWrappingKeys, ...guessKeys(copy)];
  expect((await searchDisks(copy, customers, { gateway: [], wrapping: guesses })).flat()).toEqual([]);
  // The signing key, and at least one day's key.
  const keys = openArchiveKeys(copy, wrapping);
  expect(keys.length).toBeGreaterThanOrEqual(2);
  expect(findKeys(copy, [wrapping[0].secret, ...keys])).toEqual([]);
  expect(openArchiveKeys(copy, guesses)).toEqual([]);
});

scenario("a copy of the checkpoints' volume holds no name or IBAN, even with the key", async () => {
  const swarm = await shared();
  const customers = customersIn((await paid()).settled.xml);
  // The checkpoint must be later than the payments.
  await waitForBlocks(swarm, 2 * checkpointInterval);
  await takeCheckpoint(swarm, "copied");
  const claims = await swarm.objects.list(persistentVolumeClaims, "checkpoint");
  const copy = copyVolume(join(swarm.view.layout.volumes, claims[0]!.metadata.name));
  const held = { gateway: [], wrapping: await readWrappingKeys(swarm) };
  const [withBank, ...withCustomers] = await searchDisks(copy, [frankfurt, ...customers], held);
  expect(withBank).not.toEqual([]);
  expect(withCustomers.flat()).toEqual([]);
});

scenario("no validator starts on a copy without the key", async () => {
  const swarm = await shared();
  const folder = temporaryFolder();
  const local = { host: "127.0.0.1", port: 0 };
  const { seat } = swarm.validator(0);
  const config = { seat, dataDir: copyVolume(swarm.validator(0).volume()), p2p: { listen: ["/ip4/127.0.0.1/tcp/0"] } };
  writeFileSync(join(folder, "guess"), randomBytes(32).toString("hex"));
  for (const wrappingKeyFile of [undefined, join(folder, "guess")]) {
    writeFileSync(join(folder, "config"), JSON.stringify({ ...config, wrappingKeyFile, rpc: local, metrics: local }));
    const thief = startProgram([(await bundledPrograms()).validator, "--config", join(folder, "config")]);
    expect(await thief.ended).toBe(exitCodes.locked.code);
  }
});

scenario("without its key a validator keeps its volume and its seat, and returns with the key", async () => {
  const swarm = await shared();
  const before = await volumeUids(swarm);
  const { epoch } = swarm.status()!;
  const { data } = await swarm.objects.get(secrets, secret);
  const victim = swarm.validator(1);
  await swarm.objects.delete(secrets, secret);
  await eventually(() => expect(victim.logs().join()).toContain("wrapping-key-unusable"));
  await victim.kill();
  await waitForKey(swarm, "WrappingKeyMissing");
  await swarm.waitForStatus("the seat's cause is named", (status) =>
    Boolean(
      findCondition(status, "ValidatorsRunning")?.message.includes(`The wrapping key of ${victim.name} is missing`),
    ),
  );
  await pay(swarm);
  // Longer than any loss is waited for.
  await sleep(1_000 * identityTimeoutSeconds + 5_000);
  await expect(swarm.objects.get(secrets, secret)).rejects.toThrow("not found");

  await swarm.objects.createSecret(secret, { "wrapping.key": randomBytes(32).toString("hex") });
  await waitForKey(swarm, "VolumeLocked");
  await swarm.objects.patch(secrets, secret, { data });
  const ms = await waitForKey(swarm, undefined);
  await waitUntilReconciled(swarm);
  expect(await volumeUids(swarm)).toEqual(before);
  expect(swarm.status()?.epoch).toBe(epoch);
  return `back ${Math.round(ms)} ms after the key`;
});

scenario("without the key no validator is restarted or evicted, and with it the restart goes on", async () => {
  const swarm = await shared();
  await waitUntilReconciled(swarm);
  const pids = () => swarm.validators().map((each) => each.pid());
  const waitForBudget = (minAvailable: number) =>
    eventually(async () =>
      expect(await swarm.objects.get(podDisruptionBudgets, swarm.name)).toMatchObject({ spec: { minAvailable } }),
    );
  const before = pids();
  await waitForBudget(3);
  const { data } = await swarm.objects.get(secrets, secret);
  await swarm.objects.delete(secrets, secret);
  const annotations = { [restartAnnotation]: new Date().toISOString() };
  await swarm.objects.patch(validatorSwarms, swarm.name, { metadata: { annotations } });
  await swarm.waitForStatus(
    "the restart waits",
    (status) => findCondition(status, "RolloutHealthy")?.reason === "WrappingKeyMissing" && !status.disruptionLock,
  );
  await waitForBudget(4);
  await expect(swarm.objects.evict(swarm.validator(0).name)).rejects.toThrow("disruption budget");
  expect(pids()).toEqual(before);

  await swarm.objects.create(secrets, secret, { data });
  await waitForKey(swarm, undefined);
  await waitUntilReconciled(swarm);
  expect(pids().filter((pid) => before.includes(pid))).toEqual([]);
  await waitForBudget(3);
});

scenario("the key is rotated without a restart, and a recreated swarm needs only the new one", async () => {
  const swarm = await shared();
  const archive = archiverOf(swarm).volume();
  const customers = customersIn((await paid()).settled.xml);
  const revealed = async (wrapping: readonly WrappingKey[]) =>
    (await searchDisks(archive, customers, { gateway: [], wrapping })).filter((paths) => paths.length > 0);
  const before = await volumeUids(swarm);
  const oldKeys = await readWrappingKeys(swarm);
  const old = await swarm.objects.read(secrets, secret, "wrapping.key");
  await eventually(async () => expect(await revealed(oldKeys)).toHaveLength(4), 60_000);
  const next = randomBytes(32).toString("hex");
  const [absent, ...running] = swarm.validators();
  const pids = running.map((each) => each.pid());
  await absent!.hold();
  await archiverOf(swarm).hold();
  await swarm.objects.patch(secrets, secret, {
    data: { "wrapping.key": btoa(next), "wrapping.key.previous": btoa(old) },
  });
  function waitForRotationOf(names: string) {
    const waiting = `Keep wrapping.key.previous until ${names} run and report the key ${wrappingKeyId(next)}.`;
    return swarm.waitForStatus(waiting, (status) => findCondition(status, "WrappingKeyAvailable")?.message === waiting);
  }
  await waitForRotationOf(`${absent!.name}, quickstart-archive-main`);
  await absent!.release();
  await waitForRotationOf("quickstart-archive-main");
  await archiverOf(swarm).release();
  await waitForKey(swarm, "Rotated");
  expect(running.map((each) => each.pid())).toEqual(pids);
  for (const validator of swarm.validators())
    for (const name of Object.values(keyFiles)) {
      const read = await loadSecret(createNodeDisk(validator.volume()), join(validator.volume(), name), oldKeys);
      expect(read).toMatchObject({ fault: { kind: "locked" } });
    }
  await swarm.objects.patch(secrets, secret, { data: { "wrapping.key.previous": null } });
  const newKeys = await readWrappingKeys(swarm);
  expect(await revealed(oldKeys)).toEqual([]);
  expect(await revealed(newKeys)).toHaveLength(4);
  expect(openTrailKeys(copyVolume(absent!.volume()), oldKeys)).toEqual([]);

  await swarm.objects.delete(validatorSwarms, swarm.name);
  for (const kind of [validatorSwarms, pods])
    await eventually(async () => expect(await swarm.objects.list(kind)).toHaveLength(0));
  await swarm.objects.create(validatorSwarms, swarm.name, deriveManifest("quickstart", spec));
  await swarm.waitForStatus("it has pods again", () => swarm.pods("validator").length === 4);
  await swarm.ready();
  const countPayloadObjects = () => [...readFiles(archive)].filter(([path]) => path.includes("/private/")).length;
  const archivedBefore = countPayloadObjects();
  await pay(swarm);
  expect(await volumeUids(swarm)).toEqual(before);
  // The trails go on, and so does the archive.
  for (const validator of swarm.validators()) {
    expect(readdirSync(join(validator.volume(), "audit"))).not.toContain("000002");
    expect(openTrailKeys(validator.volume(), newKeys)).not.toEqual([]);
  }
  await eventually(() => expect(countPayloadObjects()).toBeGreaterThan(archivedBefore), 60_000);
});
