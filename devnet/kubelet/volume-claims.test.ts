import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { watchSyncs } from "../../lib/testing/fsync-spy.ts";
import { configMaps, persistentVolumeClaims, pods } from "../../operator/kube/kinds.ts";
import type { StoredObject } from "../../operator/kube/objects.ts";
import { statusReply } from "../../operator/kube/testing/object-storage.ts";
import { identifyProcess } from "../process-identity.ts";
import { isReady } from "./pod-status.ts";
import { createKubeletFixture, type KubeletFixture, labelsOf, statusOf } from "./testing/kubelet-fixture.ts";
import { markerFile } from "./volume-claims.ts";

let world: KubeletFixture;
beforeEach(async () => {
  world = await createKubeletFixture();
});
afterEach(() => world[Symbol.asyncDispose]());

const folder = () => join(world.directory, "quick", "volumes");
const volume = (name: string) => join(folder(), name);
const ready = (pod: StoredObject | undefined) => isReady(pod?.["status"]);
const phase = (wanted: string) => (claim: StoredObject | undefined) => statusOf(claim)["phase"] === wanted;
const pidOf = (name: string) =>
  Number(
    readFileSync(join(volume(name), "starts"), "utf8")
      .trim()
      .split("\n")
      .at(-1),
  );
const isRunning = (pid: number) => identifyProcess(pid) !== undefined;

async function running(): Promise<number> {
  await world.start();
  await world.createMember("quick-a");
  await world.waitFor(pods, "quick-a", ready);
  return pidOf("quick-a");
}

/** Expects that the claim is lost, and that its process ends and is not started again. */
async function expectLost(pid: number): Promise<void> {
  await world.waitFor(persistentVolumeClaims, "quick-a", phase("Lost"));
  const pod = await world.waitFor(pods, "quick-a", (found) => JSON.stringify(statusOf(found)).includes("waiting"));
  expect(ready(pod)).toBe(false);
  expect(isRunning(pid)).toBe(false);
  const stuck = await world.waitFor(pods, "quick-a", (found) =>
    JSON.stringify(statusOf(found)).includes('persistentvolumeclaim \\"quick-a\\": '),
  );
  expect(JSON.stringify(statusOf(stuck))).toContain('"reason":"ContainerCreating"');
}

describe("a new volume", () => {
  test("is durable once its claim is bound, because a missing one is lost permanently", async () => {
    const unsynced = await watchSyncs(world.directory);
    await world.start();
    await world.createMember("quick-a");
    await world.waitFor(persistentVolumeClaims, "quick-a", phase("Bound"));
    const needed = ["quick", "quick/volumes", "quick/volumes/quick-a", `quick/volumes/quick-a/${markerFile}`];
    expect(unsynced().filter((path) => needed.includes(path))).toEqual([]);
  });

  test("is not used before the API records the binding", async () => {
    const { server } = world.fixture;
    let open = false;
    const refused = Promise.withResolvers<void>();
    server.admission(({ resource }, body) => {
      if (open || !resource.endsWith("claims") || !JSON.stringify(body).includes('"Bound"')) return undefined;
      refused.resolve();
      return statusReply(500, "InternalError", "no");
    });
    await world.start();
    await world.createMember("quick-a");
    await refused.promise;
    const waits = (pod: StoredObject | undefined) => JSON.stringify(statusOf(pod)).includes("it is not bound yet");
    expect(waits(await world.waitFor(pods, "quick-a", (pod) => waits(pod) || ready(pod)))).toBe(true);
    expect(existsSync(volume("quick-a"))).toBe(true);
    expect(existsSync(join(volume("quick-a"), "starts"))).toBe(false);
    open = true;
    await world.waitFor(pods, "quick-a", ready);
  });
});

describe("a volume", () => {
  test("that disappears under its process is lost at once, and the process ends", async () => {
    const pid = await running();
    rmSync(volume("quick-a"), { recursive: true });
    await expectLost(pid);
    expect(existsSync(volume("quick-a"))).toBe(false);
  });

  test("that is replaced by a copy of itself is lost: the copy has the keys, too", async () => {
    const pid = await running();
    cpSync(volume("quick-a"), join(world.directory, "copy"), { recursive: true });
    renameSync(volume("quick-a"), join(world.directory, "original"));
    renameSync(join(world.directory, "copy"), volume("quick-a"));
    await expectLost(pid);
  });

  test("whose parent directory is deleted is lost", async () => {
    const pid = await running();
    renameSync(folder(), join(world.directory, "elsewhere"));
    await expectLost(pid);
  });

  test("that was lost stays lost after its directory returns or the kubelet restarts", async () => {
    const kubelet = await world.start();
    await world.createMember("quick-a");
    await world.waitFor(pods, "quick-a", ready);
    const away = join(world.directory, "away");
    renameSync(volume("quick-a"), away);
    await world.waitFor(persistentVolumeClaims, "quick-a", phase("Lost"));
    renameSync(away, volume("quick-a"));
    await kubelet.close();
    await world.start();
    const pod = await world.waitFor(pods, "quick-a", (found) =>
      JSON.stringify(statusOf(found)).includes("lost before"),
    );
    expect(ready(pod)).toBe(false);
    expect(statusOf(world.get(persistentVolumeClaims, "quick-a"))["phase"]).toBe("Lost");
  });

  test("swapped while the kubelet was down is detected by its marker", async () => {
    const kubelet = await world.start();
    await world.createMember("quick-a");
    await world.waitFor(pods, "quick-a", ready);
    await kubelet.close();
    writeFileSync(join(volume("quick-a"), markerFile), "another-uid\n");
    await world.start();
    await world.waitFor(persistentVolumeClaims, "quick-a", phase("Lost"));
    expect(world.problems.join()).toContain("belongs to another claim");
  });

  test("is reused after a restart if it is unchanged", async () => {
    const kubelet = await world.start();
    await world.createMember("quick-a");
    await world.waitFor(pods, "quick-a", ready);
    writeFileSync(join(volume("quick-a"), "kept"), "");
    await kubelet.close();
    await world.start();
    await world.waitFor(pods, "quick-a", (pod) => ready(pod) && JSON.stringify(statusOf(pod)).includes("lastState"));
    expect(existsSync(join(volume("quick-a"), "kept"))).toBe(true);
  });

  test("neither adopts nor deletes an existing directory of its name", async () => {
    mkdirSync(volume("quick-a"), { recursive: true });
    writeFileSync(join(volume("quick-a"), "precious"), "");
    await world.start();
    await world.createMember("quick-a");
    await world.waitFor(pods, "quick-a", ready);
    expect(existsSync(join(volume("quick-a"), "precious"))).toBe(false);
    const { uid } = world.get(persistentVolumeClaims, "quick-a")!.metadata;
    expect(existsSync(join(folder(), `quick-a.set-aside-for-${uid}`, "precious"))).toBe(true);
  });

  test("is deleted with its claim, but not while a pod uses it", async () => {
    await running();
    world.remove(persistentVolumeClaims, "quick-a");
    await world.waitFor(persistentVolumeClaims, "quick-a", (claim) => claim?.metadata.deletionTimestamp !== undefined);
    world.patch(pods, "quick-a", { metadata: { annotations: { looked: "again" } } });
    expect(existsSync(volume("quick-a"))).toBe(true);
    expect(isRunning(pidOf("quick-a"))).toBe(true);
    world.remove(pods, "quick-a");
    await world.waitFor(persistentVolumeClaims, "quick-a", (claim) => claim === undefined);
    expect(existsSync(volume("quick-a"))).toBe(false);
  });

  test("with a name that is unsafe in a path is rejected", async () => {
    await world.start();
    world.put(persistentVolumeClaims, { metadata: { name: "..", labels: labelsOf("..") }, spec: {} });
    await expect.poll(() => world.problems.join()).toContain('".." cannot be part of a path');
    expect(statusOf(world.get(persistentVolumeClaims, ".."))).toEqual({});
  });
});

describe("files of a pod", () => {
  test("are deleted with it, even if it was deleted while the kubelet was down", async () => {
    const kubelet = await world.start();
    await world.createMember("quick-a");
    await world.createMember("quick-b");
    for (const name of ["quick-a", "quick-b"]) await world.waitFor(pods, name, ready);
    const files = join(world.directory, "pods", "default");
    world.remove(pods, "quick-a");
    await expect.poll(() => readdirSync(files)).toEqual(["quick-b"]);
    await kubelet.close();
    world.remove(pods, "quick-b");
    await world.start();
    expect(readdirSync(files)).toEqual([]);
  });

  test("follow the ConfigMap while the pod runs", async () => {
    await running();
    const file = join(world.directory, "pods", "default", "quick-a", "root", "etc", "validator", "extra.json");
    world.patch(configMaps, "quick-a", { data: { "extra.json": "{}" } });
    await expect.poll(() => existsSync(file)).toBe(true);
    world.patch(configMaps, "quick-a", { data: { "extra.json": null } });
    await expect.poll(() => existsSync(file)).toBe(false);
  });

  test("must exist before it starts", async () => {
    await world.start();
    await world.createMember("quick-a", {
      spec: {
        volumes: [
          { name: "data", persistentVolumeClaim: { claimName: "quick-a" } },
          { name: "config", configMap: { name: "later" } },
        ],
      },
    });
    await world.waitFor(pods, "quick-a", (pod) =>
      JSON.stringify(statusOf(pod)).includes('configmap \\"later\\" not found'),
    );
    const port = world.ports.port("quick-a metrics");
    const config = JSON.stringify({ dataDir: "var/lib/validator", port });
    world.put(configMaps, { metadata: { name: "later" }, data: { "config.json": config } });
    await world.waitFor(pods, "quick-a", ready);
  });
});
