import { connect } from "node:net";
import { afterEach, beforeEach, expect, test } from "vitest";
import { configMaps, persistentVolumeClaims, pods } from "../../operator/kube/kinds.ts";
import { createAddresses } from "../addresses.ts";
import { isReady } from "./pod-status.ts";
import { createKubeletFixture, type KubeletFixture } from "./testing/kubelet-fixture.ts";

let world: KubeletFixture;
beforeEach(async () => {
  world = await createKubeletFixture();
});
afterEach(() => world[Symbol.asyncDispose]());

/** Dials a link; returns the first line of the answer, `closed`, or the code of the error. */
async function dial(from: string, to: string): Promise<string> {
  const socket = connect({ host: "127.0.0.1", port: createAddresses(world.ports).link(from, to) });
  const { promise, resolve } = Promise.withResolvers<string>();
  socket.on("error", (error: NodeJS.ErrnoException) => resolve(error.code ?? ""));
  socket.on("data", (bytes) => resolve(bytes.toString("latin1").split("\r\n")[0] ?? ""));
  socket.on("close", () => resolve("closed"));
  socket.write("GET /readyz HTTP/1.1\r\nhost: x\r\n\r\n");
  return promise.finally(() => socket.destroy());
}

test("each pair of members has a link each way, with the conditions set through the API", async () => {
  await world.start();
  // The test program serves only its metrics port, so peers use that port here.
  const sharePort = (name: string) => {
    const port = world.ports.port(`${name} metrics`);
    return {
      ports: [
        { name: "p2p", containerPort: port },
        { name: "metrics", containerPort: port },
      ],
    };
  };
  const names = ["quick-a", "quick-b"];
  for (const name of names) await world.createMember(name, { container: sharePort(name) });
  for (const name of names) await world.waitFor(pods, name, (pod) => isReady(pod?.["status"]));
  await expect.poll(() => dial("quick-a", "quick-b")).toBe("HTTP/1.1 200 OK");
  await expect.poll(() => dial("quick-b", "quick-a")).toBe("HTTP/1.1 200 OK");

  world.put(configMaps, {
    metadata: { name: "quick-links" },
    data: { "a.quick-b": "cut", "eu-west.any": "delay=1ms", b: "?" },
  });
  await expect.poll(() => world.links.conditions("quick-a", "quick-b").cut).toBe(true);
  expect(world.links.conditions("quick-b", "quick-a")).toEqual({ cut: false, delayMs: 1, bytesPerSecond: 0 });
  const before = world.links.sent("quick-a", "quick-b");
  expect(await dial("quick-a", "quick-b")).toMatch(/closed|ECONNRESET/);
  expect(world.links.sent("quick-a", "quick-b")).toBe(before);
  await expect.poll(() => world.problems.join()).toContain('configmap quick-links: "b" is no pair: write from.to');

  world.remove(configMaps, "quick-links");
  await expect.poll(() => dial("quick-a", "quick-b")).toBe("HTTP/1.1 200 OK");

  world.remove(pods, "quick-b");
  await world.waitFor(pods, "quick-b", (pod) => pod === undefined);
  await expect.poll(() => dial("quick-a", "quick-b")).toBe("ECONNREFUSED");

  // An identity ends with its volume; only then are its ports free for others.
  expect([...world.ports.uses().keys()]).toContain("link quick-a quick-b");
  world.remove(persistentVolumeClaims, "quick-b");
  await world.waitFor(persistentVolumeClaims, "quick-b", (claim) => claim === undefined);
  expect([...world.ports.uses().keys()].filter((use) => use.includes("quick-b"))).toEqual([]);
});
