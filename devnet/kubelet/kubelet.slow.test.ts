import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { nodes, persistentVolumeClaims, pods } from "../../operator/kube/kinds.ts";
import type { StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import { identifyProcess } from "../process-identity.ts";
import { createKubeletFixture, type KubeletFixture, ready, statusOf } from "./testing/kubelet-fixture.ts";

let env: KubeletFixture;
beforeEach(async () => {
  env = await createKubeletFixture();
});
afterEach(() => env[Symbol.asyncDispose]());

const kubeletProcess = join(import.meta.dirname, "testing", "kubelet-process.ts");
const volume = (name: string) => join(env.directory, "quick", "volumes", name);
const startsOf = (name: string) =>
  readFileSync(join(volume(name), "starts"), "utf8")
    .trim()
    .split("\n")
    .map(Number);
const container = (pod: StoredObject | undefined) => {
  const [first] = (statusOf(pod)["containerStatuses"] ?? []) as readonly {
    readonly state: Record<string, Record<string, unknown>>;
    readonly lastState?: Record<string, Record<string, unknown>>;
    readonly restartCount: number;
    readonly ready: boolean;
  }[];
  return first;
};
const waitingFor = (reason: string) => (pod: StoredObject | undefined) =>
  container(pod)?.state["waiting"]?.["reason"] === reason;
const messageOf = (pod: StoredObject | undefined) => String(container(pod)?.state["waiting"]?.["message"]);

describe("a pod", () => {
  test("gets a node, a volume, its files and a process, and reports its status", async () => {
    await env.start();
    await env.createMember("quick-a");
    const pod = await env.waitFor(pods, "quick-a", ready);
    expect(statusOf(pod)).toMatchObject({ phase: "Running", podIP: "127.0.0.1" });
    expect(container(pod)).toMatchObject({ ready: true, restartCount: 0, name: "validator" });
    expect(pod?.["spec"]).toMatchObject({ nodeName: "eu-west" });
    expect(env.get(nodes, "eu-west")?.metadata.labels).toMatchObject({ "topology.kubernetes.io/region": "eu-west" });
    expect(statusOf(env.get(persistentVolumeClaims, "quick-a"))["phase"]).toBe("Bound");
    expect(startsOf("quick-a")).toHaveLength(1);
  });

  test("is ready exactly while its readiness probe passes", async () => {
    await env.startWithMember("quick-a");
    writeFileSync(join(volume("quick-a"), "unready"), "");
    const unready = await env.waitFor(pods, "quick-a", (pod) => !ready(pod));
    expect(JSON.stringify(statusOf(unready)["conditions"])).toContain("status 503: not yet");
    rmSync(join(volume("quick-a"), "unready"));
    await env.waitFor(pods, "quick-a", ready);
    expect(startsOf("quick-a")).toHaveLength(1);
  });

  test("that exceeds its memory limit is OOMKilled and restarted", async () => {
    await env.start();
    await env.createMember("quick-a", { container: { resources: { limits: { memory: "1Mi" } } } });
    const down = await env.waitFor(pods, "quick-a", waitingFor("CrashLoopBackOff"));
    expect(container(down)?.lastState).toMatchObject({ terminated: { reason: "OOMKilled", exitCode: 137, signal: 9 } });
    await env.waitFor(pods, "quick-a", (pod) => (container(pod)?.restartCount ?? 0) > 0);
  });

  test("killed externally reports its exit and restarts", async () => {
    // On a busy host, a short back-off is over before a status can show it.
    await env.start({ backoffMs: 2_000 });
    await env.createMember("quick-a");
    await env.waitFor(pods, "quick-a", ready);
    process.kill(startsOf("quick-a")[0]!, "SIGKILL");
    const down = await env.waitFor(pods, "quick-a", waitingFor("CrashLoopBackOff"));
    expect(ready(down)).toBe(false);
    expect(container(down)?.lastState).toHaveProperty("terminated.exitCode", 137);
    const up = await env.waitFor(pods, "quick-a", ready);
    expect(container(up)).toMatchObject({ restartCount: 1 });
    expect(startsOf("quick-a")).toHaveLength(2);
  });

  test("in a crash loop backs off and counts restarts", async () => {
    await env.start();
    await env.createMember("quick-a", { config: { exit: 3 } });
    const pod = await env.waitFor(pods, "quick-a", (found) => (container(found)?.restartCount ?? 0) >= 4);
    expect(statusOf(pod)["phase"]).toBe("Running");
    const looping = await env.waitFor(pods, "quick-a", waitingFor("CrashLoopBackOff"));
    expect(container(looping)?.lastState).toHaveProperty("terminated.exitCode", 3);
    expect(container(looping)?.lastState?.["terminated"]?.["message"]).toContain("started with --config");
  });

  test("waits for a port that another program has, and names it", async () => {
    await env.start();
    const port = env.ports.port("quick-a metrics");
    const otherProgram = createServer().listen(port, "127.0.0.1");
    await once(otherProgram, "listening");
    await env.createMember("quick-a");
    const pod = await env.waitFor(pods, "quick-a", waitingFor("RunContainerError"));
    expect(messageOf(pod)).toBe(`port ${port} (metrics) is taken by another program`);
    expect(container(pod)?.restartCount).toBe(0);
    otherProgram.close();
    await env.waitFor(pods, "quick-a", ready);
  });

  test("is killed when its liveness probe fails", async () => {
    await env.start();
    const livenessProbe = { httpGet: { path: "/healthz", port: "metrics" }, periodSeconds: 1, failureThreshold: 1 };
    await env.createMember("quick-a", { container: { livenessProbe } });
    await env.waitFor(pods, "quick-a", ready);
    writeFileSync(join(volume("quick-a"), "sick"), "");
    const pod = await env.waitFor(pods, "quick-a", (found) => container(found)?.restartCount === 1);
    expect(container(pod)?.lastState).toHaveProperty("terminated.message", "ended by SIGKILL");
  });

  test("reports its exit and remains until its finalizers are removed", async () => {
    await env.startWithMember("quick-a", { metadata: { finalizers: ["validatorswarm.io/identity"] } });
    const [pid] = startsOf("quick-a");
    env.remove(pods, "quick-a", { graceful: true });
    const ended = await env.waitFor(pods, "quick-a", (pod) => statusOf(pod)["phase"] !== "Running");
    expect(statusOf(ended)["phase"]).toBe("Succeeded");
    expect(container(ended)?.state).toHaveProperty("terminated.exitCode", 0);
    expect(identifyProcess(pid!)).toBeUndefined();
    env.patch(pods, "quick-a", { metadata: { finalizers: [] } });
    await env.waitFor(pods, "quick-a", (pod) => pod === undefined);
    expect(existsSync(volume("quick-a"))).toBe(true);
  });

  test("that ignores SIGTERM is killed after its grace period", async () => {
    await env.startWithMember("quick-a", {
      config: { stubborn: true },
      spec: { terminationGracePeriodSeconds: 1 },
      metadata: { finalizers: ["validatorswarm.io/identity"] },
    });
    env.remove(pods, "quick-a", { graceful: true });
    const ended = await env.waitFor(pods, "quick-a", (pod) => statusOf(pod)["phase"] === "Failed");
    expect(container(ended)?.state).toHaveProperty("terminated.exitCode", 137);
  });

  test("force-deleted and recreated never shares the volume with its predecessor", async () => {
    await env.startWithMember("quick-a", { config: { stubborn: true } });
    const [pid] = startsOf("quick-a");
    env.remove(pods, "quick-a");
    await env.createMember("quick-a");
    await env.waitFor(pods, "quick-a", ready);
    expect(identifyProcess(pid!)).toBeUndefined();
    expect(startsOf("quick-a")).toHaveLength(2);
    expect(existsSync(join(volume("quick-a"), "two"))).toBe(false);
  });

  test("waits for a volume that another pod holds", async () => {
    await env.startWithMember("quick-a");
    const volumes = [
      { name: "data", persistentVolumeClaim: { claimName: "quick-a" } },
      { name: "config", configMap: { name: "quick-b" } },
    ];
    await env.createMember("quick-b", { spec: { volumes } });
    const waits = await env.waitFor(pods, "quick-b", (pod) => messageOf(pod).includes("another pod"));
    expect(messageOf(waits)).toBe("another pod is on the volume default/quick-a");
    env.remove(pods, "quick-a");
    await env.waitFor(pods, "quick-b", ready);
    expect(startsOf("quick-a")).toHaveLength(2);
    expect(existsSync(join(volume("quick-a"), "two"))).toBe(false);
  });

  test.each([
    ["an image without a digest", { container: { image: "validator:1.2" } }, "InvalidImageName", "names no content"],
    [
      "an unknown bundle",
      { container: { image: `sha256:${"0".repeat(64)}` } },
      "ImagePullBackOff",
      "there is no bundle sha256:0000",
    ],
    [
      "two containers",
      { spec: { containers: ["a", "b"].map((name) => ({ name, image: name })) } },
      "CreateContainerConfigError",
      "must be exactly one",
    ],
  ])("reports the problem with %s", async (_, options, reason, message) => {
    await env.start();
    await env.createMember("quick-a", options);
    const pod = await env.waitFor(pods, "quick-a", waitingFor(reason));
    expect(messageOf(pod)).toContain(message);
  });

  test("reports node counts when it is unschedulable", async () => {
    await env.start();
    await env.createMember("quick-a", { spec: { nodeSelector: { "topology.kubernetes.io/region": "mars" } } });
    const pod = await env.waitFor(pods, "quick-a", (found) =>
      JSON.stringify(statusOf(found)).includes("0/1 nodes are available"),
    );
    expect(JSON.stringify(statusOf(pod))).toContain("1 have not the labels topology.kubernetes.io/region=mars");
    expect(statusOf(pod)["phase"]).toBe("Pending");
  });

  test("that never ran reports termination when deleted", async () => {
    await env.start();
    const metadata = { finalizers: ["validatorswarm.io/identity"] };
    await env.createMember("quick-a", {
      metadata,
      spec: { nodeSelector: { "topology.kubernetes.io/region": "mars" } },
    });
    await env.waitFor(pods, "quick-a", (pod) => statusOf(pod)["phase"] === "Pending");
    env.remove(pods, "quick-a");
    const pod = await env.waitFor(pods, "quick-a", (found) => statusOf(found)["phase"] === "Failed");
    expect(container(pod)?.state).toHaveProperty("terminated.message", "it never ran");
  });
});

describe("a kubelet that starts again", () => {
  test("runs the pods of the API again, and counts that as a restart", async () => {
    const first = await env.startWithMember("quick-a");
    await first.close();
    expect(identifyProcess(startsOf("quick-a")[0]!)).toBeUndefined();
    await env.start();
    const pod = await env.waitFor(pods, "quick-a", (found) => ready(found) && container(found)?.restartCount === 1);
    expect(container(pod)?.lastState).toHaveProperty("terminated.reason", "ContainerStatusUnknown");
    expect(existsSync(join(volume("quick-a"), "two"))).toBe(false);
  });
});

describe("a kubelet that is killed", () => {
  test("leaves no process running, and the next one restarts all pods", async () => {
    const { server } = env.fixture.server.config;
    const first = spawn(process.execPath, [kubeletProcess, env.directory, server, String(env.ports.base)], {
      stdio: ["ignore", "inherit", "inherit"],
    });
    await env.createMember("quick-a", { config: { stubborn: true } });
    await env.waitFor(pods, "quick-a", ready);
    const [pid] = startsOf("quick-a");
    first.kill("SIGKILL");
    await once(first, "exit");
    await env.start();
    await env.waitFor(pods, "quick-a", (pod) => ready(pod) && container(pod)?.restartCount === 1);
    expect(identifyProcess(pid!)).toBeUndefined();
    expect(existsSync(join(volume("quick-a"), "two"))).toBe(false);
  });
});

describe("an API that fails", () => {
  test("receives all status updates once it recovers", async () => {
    await env.startWithMember("quick-a");
    const { server } = env.fixture;
    server.inject("patch", { kind: "reset" });
    server.inject("patch", { kind: "status", status: 500 });
    server.inject("patch", { kind: "lost-answer" });
    server.dropWatches();
    process.kill(startsOf("quick-a")[0]!, "SIGKILL");
    const pod = await env.waitFor(pods, "quick-a", (found) => ready(found) && container(found)?.restartCount === 1);
    expect(container(pod)?.lastState).toHaveProperty("terminated.exitCode", 137);
  });
});

describe("logs", () => {
  test("return the requested number of tail lines", async () => {
    const kubelet = await env.startWithMember("quick-a");
    const { signal } = new AbortController();
    const pieces: Buffer[] = [];
    for await (const piece of kubelet.logs("default", "quick-a", { tailLines: 1, signal })!) pieces.push(piece);
    expect(Buffer.concat(pieces).toString()).toMatch(/^started with --config .*\/etc\/validator\/config\.json\n$/);
    expect(kubelet.logs("default", "unknown", { signal })).toBeUndefined();
  });
});
