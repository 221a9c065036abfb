import { connect } from "node:net";
import { afterEach, beforeEach, expect, test } from "vitest";
import { configMaps, persistentVolumeClaims, pods } from "../../operator/kube/kinds.ts";
import { createAddresses } from "../addresses.ts";
import { isReady } from "./pod/status.ts";
import { createKubeletFixture, type KubeletFixture } from "./testing/kubelet-fixture.ts";

let env: KubeletFixture;
beforeEach(async () => {
  env = await createKubeletFixture();
});
afterEach(() => env[Symbol.asyncDispose]());

/** Dials a link; returns the first line of the answer, `closed`, or the code of the error. */
async function dial(from: string, to: string): Promise<string> {
  const socket = connect({ host: "127.0.0.1", port: createAddresses(env.ports).link(from, to) });
  const { promise, resolve } = Promise.withResolvers<string>();
  socket.on("error", (error: NodeJS.ErrnoException) => resolve(error.code ?? ""));
  socket.on("data", (bytes) => resolve(bytes.toString("latin1").split("\r\n")[0] ?? ""));
  socket.on("close", () => resolve("closed"));
  socket.write("GET /readyz HTTP/1.1\r\nhost: x\r\n\r\n");
  return promise.finally(() => socket.destroy());
}

test("each pair of members has a link each way, with the conditions set through the API", async () => {
  await env.start();
  // The test program serves only its metrics port, so peers use that port here.
  const sharePort = (pod: string) => ({
    ports: [{ name: "p2p", containerPort: env.ports.port(`${pod} metrics`) }],
    readinessProbe: { httpGet: { path: "/readyz", port: "p2p" }, periodSeconds: 1 },
  });
  const names = ["quick-a", "quick-b"];
  for (const name of names) await env.createMember(name, { container: sharePort(name) });
  for (const name of names) await env.waitFor(pods, name, (pod) => isReady(pod?.["status"]));
  await expect.poll(() => dial("quick-a", "quick-b")).toBe("HTTP/1.1 200 OK");
  await expect.poll(() => dial("quick-b", "quick-a")).toBe("HTTP/1.1 200 OK");

  env.put(configMaps, {
    metadata: { name: "quick-links" },
    data: { "a.quick-b": "cut", "eu-west.any": "delay=1ms", b: "?" },
  });
  await expect.poll(() => env.links.conditions("quick-a", "quick-b").cut).toBe(true);
  expect(env.links.conditions("quick-b", "quick-a")).toEqual({ cut: false, delayMs: 1, bytesPerSecond: 0 });
  const before = env.links.sent("quick-a", "quick-b");
  expect(await dial("quick-a", "quick-b")).toMatch(/closed|ECONNRESET/);
  expect(env.links.sent("quick-a", "quick-b")).toBe(before);
  await expect.poll(() => env.problems.join()).toContain('configmap quick-links: "b" is no pair: write from.to');

  env.remove(configMaps, "quick-links");
  await expect.poll(() => dial("quick-a", "quick-b")).toBe("HTTP/1.1 200 OK");

  env.remove(pods, "quick-b");
  await env.waitFor(pods, "quick-b", (pod) => pod === undefined);
  await expect.poll(() => dial("quick-a", "quick-b")).toBe("ECONNREFUSED");

  // An identity ends with its volume; only then are its ports free for others.
  expect([...env.ports.uses().keys()]).toContain("link quick-a quick-b");
  env.remove(persistentVolumeClaims, "quick-b");
  await env.waitFor(persistentVolumeClaims, "quick-b", (claim) => claim === undefined);
  expect([...env.ports.uses().keys()].filter((use) => use.includes("quick-b"))).toEqual([]);
});
