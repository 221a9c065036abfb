/**
 * Injects random faults into two pods, their processes and volumes, the API and the kubelet itself. Two processes must
 * never run on one volume, a lost volume must never be used again, and in the end every pod that can run must run.
 */
import { existsSync, readdirSync, readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { persistentVolumeClaims, pods } from "../../operator/kube/kinds.ts";
import type { StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import type { Kubelet } from "./kubelet.ts";
import { isReady } from "./pod/status.ts";
import { createKubeletFixture, type KubeletFixture, statusOf } from "./testing/kubelet-fixture.ts";

const names = ["quick-a", "quick-b"] as const;
const events = [
  "kill",
  "delete pod",
  "delete pod",
  "force-delete and recreate",
  "lose volume",
  "restart kubelet",
  "reset writes",
  "drop watches",
  "wait",
] as const;
const step = fc.record({ name: fc.constantFrom(...names), event: fc.constantFrom(...events), pauseMs: fc.nat(600) });

test("no fault puts two processes on one volume, and everything recovers", async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 5, maxLength: 12 }), async (steps) => {
      await using env = await createKubeletFixture();
      await runFaults(env, steps);
    }),
    { numRuns: 4, endOnFailure: true },
  );
});

async function runFaults(
  env: KubeletFixture,
  steps: readonly { readonly name: string; readonly event: (typeof events)[number]; readonly pauseMs: number }[],
): Promise<void> {
  const folder = join(env.directory, "quick", "volumes");
  const lost = new Map<string, number>();
  let kubelet: Kubelet = await env.start();
  for (const name of names)
    await env.createMember(name, { config: { stubborn: true }, spec: { terminationGracePeriodSeconds: 1 } });

  for (const { name, event, pauseMs } of steps) {
    const volume = join(folder, name);
    switch (event) {
      case "kill":
        killMember(env.get(pods, name));
        break;
      case "delete pod":
        env.remove(pods, name);
        break;
      case "force-delete and recreate":
        env.remove(pods, name);
        await env.createMember(name);
        break;
      case "lose volume":
        // The volume is moved instead of deleted, so that later starts on it can be counted.
        if (existsSync(join(volume, "starts")) && !lost.has(name)) {
          renameSync(volume, join(env.directory, `lost-${name}`));
          lost.set(name, 0);
        }
        break;
      case "restart kubelet":
        await kubelet.close(200);
        kubelet = await env.start();
        break;
      case "reset writes":
        for (const fault of ["reset", "lost-answer"] as const) env.fixture.server.inject("patch", { kind: fault });
        break;
      case "drop watches":
        env.fixture.server.dropWatches();
        break;
      case "wait":
        break;
    }
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
  env.fixture.server.clearFaults();

  for (const name of names) {
    if (!env.get(pods, name)) await env.createMember(name);
    if (!lost.has(name)) await env.waitFor(pods, name, (pod) => isReady(pod?.["status"]));
    else {
      await env.waitFor(persistentVolumeClaims, name, (claim) => statusOf(claim)["phase"] === "Lost");
      await env.waitFor(pods, name, (pod) => JSON.stringify(statusOf(pod)).includes("ContainerCreating"));
      expect(existsSync(join(folder, name))).toBe(false);
    }
  }
  const volumes = [
    ...readdirSync(folder).map((name) => join(folder, name)),
    ...[...lost.keys()].map((name) => join(env.directory, `lost-${name}`)),
  ];
  for (const volume of volumes) expect(existsSync(join(volume, "two")), volume).toBe(false);
}

/** Kills the process that the pod's status names, if it is still one of this test's. */
function killMember(pod: StoredObject | undefined): void {
  const pid = Number(/process:\/\/(\d+)/.exec(JSON.stringify(statusOf(pod)))?.[1]);
  if (!pid || !isMember(pid)) return;
  process.kill(pid, "SIGKILL");
}

function isMember(pid: number): boolean {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, "utf8").includes("kubelet/testing/fake-validator.ts");
  } catch {
    return false;
  }
}
