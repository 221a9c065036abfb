import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { watchSyncs } from "../../lib/testing/fsync-spy.ts";
import { configMaps, persistentVolumeClaims, pods } from "../../operator/kube/kinds.ts";
import type { StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import { statusError } from "../api-server/responses.ts";
import { identifyProcess } from "../process-identity.ts";
import { createKubeletFixture, type KubeletFixture, labelsOf, ready, statusOf } from "./testing/kubelet-fixture.ts";
import { markerFile } from "./volume-claims.ts";

let env: KubeletFixture;
beforeEach(async () => {
  env = await createKubeletFixture();
});
afterEach(() => env[Symbol.asyncDispose]());

const folder = () => join(env.directory, "quick", "volumes");
const volume = (name: string) => join(folder(), name);
const mentions = (text: string) => (pod: StoredObject | undefined) => JSON.stringify(statusOf(pod)).includes(text);
const phase = (wanted: string) => (claim: StoredObject | undefined) => statusOf(claim)["phase"] === wanted;
function pidOf(name: string): number {
  const starts = readFileSync(join(volume(name), "starts"), "utf8");
  return Number(starts.trim().split("\n").at(-1));
}
const isRunning = (pid: number) => identifyProcess(pid) !== undefined;

async function startMember(): Promise<number> {
  await env.startWithMember("quick-a");
  return pidOf("quick-a");
}

/** Expects that the claim is lost, and that its process ends and is not started again. */
async function expectLost(pid: number): Promise<void> {
  await env.waitFor(persistentVolumeClaims, "quick-a", phase("Lost"));
  const pod = await env.waitFor(pods, "quick-a", mentions("waiting"));
  expect(ready(pod)).toBe(false);
  expect(isRunning(pid)).toBe(false);
  const stuck = await env.waitFor(pods, "quick-a", mentions('persistentvolumeclaim \\"quick-a\\": '));
  expect(JSON.stringify(statusOf(stuck))).toContain('"reason":"ContainerCreating"');
}

describe("a new volume", () => {
  test("is durable once its claim is bound, because a missing one is lost permanently", async () => {
    const unsynced = await watchSyncs(env.directory);
    await env.start();
    await env.createMember("quick-a");
    await env.waitFor(persistentVolumeClaims, "quick-a", phase("Bound"));
    const needed = ["quick", "quick/volumes", "quick/volumes/quick-a", `quick/volumes/quick-a/${markerFile}`];
    expect(unsynced().filter((path) => needed.includes(path))).toEqual([]);
  });

  test("is not used before the API records the binding", async () => {
    const { server } = env.fixture;
    let open = false;
    const refused = Promise.withResolvers<void>();
    server.admission(({ resource }, body) => {
      if (open || !resource.endsWith("claims") || !JSON.stringify(body).includes('"Bound"')) return undefined;
      refused.resolve();
      return statusError(500, "InternalError", "no");
    });
    await env.start();
    await env.createMember("quick-a");
    await refused.promise;
    const waits = mentions("it is not bound yet");
    expect(waits(await env.waitFor(pods, "quick-a", (pod) => waits(pod) || ready(pod)))).toBe(true);
    expect(existsSync(volume("quick-a"))).toBe(true);
    expect(existsSync(join(volume("quick-a"), "starts"))).toBe(false);
    open = true;
    await env.waitFor(pods, "quick-a", ready);
  });
});

describe("a volume", () => {
  test("that disappears under its process is lost at once, and the process ends", async () => {
    const pid = await startMember();
    rmSync(volume("quick-a"), { recursive: true });
    await expectLost(pid);
    expect(existsSync(volume("quick-a"))).toBe(false);
  });

  test("that is replaced by a copy of itself is lost: the copy has the keys, too", async () => {
    const pid = await startMember();
    cpSync(volume("quick-a"), join(env.directory, "copy"), { recursive: true });
    renameSync(volume("quick-a"), join(env.directory, "original"));
    renameSync(join(env.directory, "copy"), volume("quick-a"));
    await expectLost(pid);
  });

  test("whose parent directory is deleted is lost", async () => {
    const pid = await startMember();
    renameSync(folder(), join(env.directory, "elsewhere"));
    await expectLost(pid);
  });

  test("that was lost stays lost after its directory returns or the kubelet restarts", async () => {
    const kubelet = await env.startWithMember("quick-a");
    const away = join(env.directory, "away");
    renameSync(volume("quick-a"), away);
    await env.waitFor(persistentVolumeClaims, "quick-a", phase("Lost"));
    renameSync(away, volume("quick-a"));
    await kubelet.close();
    await env.start();
    const pod = await env.waitFor(pods, "quick-a", mentions("lost before"));
    expect(ready(pod)).toBe(false);
    expect(statusOf(env.get(persistentVolumeClaims, "quick-a"))["phase"]).toBe("Lost");
  });

  test("swapped while the kubelet was down is detected by its marker", async () => {
    const kubelet = await env.startWithMember("quick-a");
    await kubelet.close();
    writeFileSync(join(volume("quick-a"), markerFile), "another-uid\n");
    await env.start();
    await env.waitFor(persistentVolumeClaims, "quick-a", phase("Lost"));
    expect(env.problems.join()).toContain("belongs to another claim");
  });

  test("is reused after a restart if it is unchanged", async () => {
    const kubelet = await env.startWithMember("quick-a");
    writeFileSync(join(volume("quick-a"), "kept"), "");
    await kubelet.close();
    await env.start();
    await env.waitFor(pods, "quick-a", (pod) => ready(pod) && JSON.stringify(statusOf(pod)).includes("lastState"));
    expect(existsSync(join(volume("quick-a"), "kept"))).toBe(true);
  });

  test("neither adopts nor deletes an existing directory of its name", async () => {
    mkdirSync(volume("quick-a"), { recursive: true });
    writeFileSync(join(volume("quick-a"), "precious"), "");
    await env.startWithMember("quick-a");
    expect(existsSync(join(volume("quick-a"), "precious"))).toBe(false);
    const { uid } = env.get(persistentVolumeClaims, "quick-a")!.metadata;
    expect(existsSync(join(folder(), `quick-a.set-aside-for-${uid}`, "precious"))).toBe(true);
  });

  test("is deleted with its claim, but not while a pod uses it", async () => {
    await startMember();
    env.remove(persistentVolumeClaims, "quick-a");
    await env.waitFor(persistentVolumeClaims, "quick-a", (claim) => claim?.metadata.deletionTimestamp !== undefined);
    env.patch(pods, "quick-a", { metadata: { annotations: { looked: "again" } } });
    expect(existsSync(volume("quick-a"))).toBe(true);
    expect(isRunning(pidOf("quick-a"))).toBe(true);
    env.remove(pods, "quick-a");
    await env.waitFor(persistentVolumeClaims, "quick-a", (claim) => claim === undefined);
    expect(existsSync(volume("quick-a"))).toBe(false);
  });

  test("with a name that is unsafe in a path is rejected", async () => {
    await env.start();
    const metadata = { namespace: "default", name: "..", uid: "1", labels: labelsOf("..") };
    env.fixture.server.objects.plant({ resource: "/v1/persistentvolumeclaims", ...metadata }, { metadata, spec: {} });
    await expect.poll(() => env.problems.join()).toContain('".." cannot be part of a path');
    expect(statusOf(env.get(persistentVolumeClaims, ".."))).toEqual({});
  });
});

describe("files of a pod", () => {
  test("are deleted with it, even if it was deleted while the kubelet was down", async () => {
    const kubelet = await env.start();
    await env.createMember("quick-a");
    await env.createMember("quick-b");
    for (const name of ["quick-a", "quick-b"]) await env.waitFor(pods, name, ready);
    const files = join(env.directory, "pods", "default");
    env.remove(pods, "quick-a");
    await expect.poll(() => readdirSync(files)).toEqual(["quick-b"]);
    await kubelet.close();
    env.remove(pods, "quick-b");
    await env.start();
    expect(readdirSync(files)).toEqual([]);
  });

  test("follow the ConfigMap while the pod runs", async () => {
    await startMember();
    const file = join(env.directory, "pods", "default", "quick-a", "root", "etc", "validator", "extra.json");
    env.patch(configMaps, "quick-a", { data: { "extra.json": "{}" } });
    await expect.poll(() => existsSync(file)).toBe(true);
    env.patch(configMaps, "quick-a", { data: { "extra.json": null } });
    await expect.poll(() => existsSync(file)).toBe(false);
  });

  test("must exist before it starts", async () => {
    await env.start();
    await env.createMember("quick-a", {
      spec: {
        volumes: [
          { name: "data", persistentVolumeClaim: { claimName: "quick-a" } },
          { name: "config", configMap: { name: "later" } },
        ],
      },
    });
    await env.waitFor(pods, "quick-a", mentions('configmap \\"later\\" not found'));
    const port = env.ports.port("quick-a metrics");
    const config = JSON.stringify({ dataDir: "var/lib/validator", port });
    env.put(configMaps, { metadata: { name: "later" }, data: { "config.json": config } });
    await env.waitFor(pods, "quick-a", ready);
  });
});
