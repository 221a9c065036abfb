import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { podDisruptionBudgets, pods } from "../../operator/kube/kinds.ts";
import type { StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import { computeBudgetStatus, evaluateEviction } from "./disruption-budgets.ts";
import { isReady } from "./pod/status.ts";
import { createKubeletFixture, statusOf } from "./testing/kubelet-fixture.ts";

const metadata = (name: string) => ({ name, namespace: "default", uid: `uid-${name}`, resourceVersion: "1" });

function pod(name: string, ready: boolean, terminating = false): StoredObject {
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      ...metadata(name),
      labels: { app: "x" },
      ...(terminating ? { deletionTimestamp: "2030-01-01T00:00:00Z" } : {}),
    },
    status: { phase: "Running", conditions: [{ type: "Ready", status: ready ? "True" : "False" }] },
  };
}

function budget(spec: Readonly<Record<string, unknown>>): StoredObject {
  return {
    apiVersion: "policy/v1",
    kind: "PodDisruptionBudget",
    metadata: metadata("budget"),
    spec: { selector: { matchLabels: { app: "x" } }, ...spec },
  };
}

describe("a budget", () => {
  const four = [pod("a", true), pod("b", true), pod("c", true), pod("d", false)];
  test.each([
    [{ minAvailable: 1 }, 1, 2],
    [{ minAvailable: 3 }, 3, 0],
    [{ minAvailable: "50%" }, 2, 1],
    [{ minAvailable: "51%" }, 3, 0],
    [{ maxUnavailable: 1 }, 3, 0],
    [{ maxUnavailable: 2 }, 2, 1],
    [{ maxUnavailable: 9 }, 0, 3],
    // An unreadable amount allows no eviction.
    [{ minAvailable: "half" }, 4, 0],
    [{ maxUnavailable: "half" }, 4, 0],
    [{ minAvailable: -1 }, 4, 0],
  ])("of %j requires %i of 4 healthy and allows %i of 3 to be evicted", (spec, desired, allowed) => {
    expect(computeBudgetStatus(budget(spec), four)).toMatchObject({
      expectedPods: 4,
      currentHealthy: 3,
      desiredHealthy: desired,
      disruptionsAllowed: allowed,
    });
  });

  test("never allows evictions below the desired healthy count", async () => {
    const fleet = fc.array(fc.record({ ready: fc.boolean(), leaving: fc.boolean() }), { maxLength: 12 });
    await fc.assert(
      fc.property(fleet, fc.nat(12), (states, minAvailable) => {
        const wanted = budget({ minAvailable });
        let all = states.map(({ ready, leaving }, at) => pod(`p${at}`, ready, leaving));
        const healthy = () => Number(computeBudgetStatus(wanted, all)["currentHealthy"]);
        for (const name of all.map((each) => each.metadata.name)) {
          const before = healthy();
          const one = all.find((other) => other.metadata.name === name)!;
          if (one.metadata.deletionTimestamp !== undefined) continue;
          if (evaluateEviction(one, [wanted], all).kind !== "allowed") continue;
          all = all.map((other) => (other === one ? pod(name, isReady(one["status"]), true) : other));
          if (healthy() < before) expect(healthy()).toBeGreaterThanOrEqual(minAvailable);
        }
      }),
    );
  });

  test("is ambiguous when two select the same pod", () => {
    const two = [budget({ minAvailable: 0 }), { ...budget({ minAvailable: 0 }), metadata: metadata("other") }];
    expect(evaluateEviction(pod("a", true), two, [pod("a", true)])).toMatchObject({ kind: "ambiguous" });
  });
});

describe("an eviction", () => {
  test("checks the budget, and concurrent evictions are serialized", async () => {
    await using env = await createKubeletFixture();
    const ready = (found: StoredObject | undefined) => isReady(found?.["status"]);
    const kubelet = await env.start();
    await Promise.all([env.createMember("quick-a"), env.createMember("quick-b")]);
    env.put(podDisruptionBudgets, {
      metadata: { name: "quick", labels: { "app.kubernetes.io/instance": "quick" } },
      spec: { minAvailable: 1, selector: { matchLabels: { "app.kubernetes.io/instance": "quick" } } },
    });
    await Promise.all(["quick-a", "quick-b"].map((name) => env.waitFor(pods, name, ready)));
    await env.waitFor(podDisruptionBudgets, "quick", (found) => statusOf(found)["disruptionsAllowed"] === 1);
    const [first, second] = await Promise.all([
      kubelet.evict("default", "quick-a"),
      kubelet.evict("default", "quick-b"),
    ]);
    expect(first).toEqual({ kind: "evicted" });
    expect(second).toEqual({
      kind: "refused",
      message:
        "Cannot evict pod as it would violate the pod's disruption budget. The disruption budget quick needs 1 healthy pods and has 1 currently",
    });
    await env.waitFor(pods, "quick-a", (found) => found === undefined);
    await env.waitFor(podDisruptionBudgets, "quick", (found) => statusOf(found)["disruptionsAllowed"] === 0);
    expect(ready(env.get(pods, "quick-b"))).toBe(true);
    expect(await kubelet.evict("default", "unknown")).toEqual({ kind: "gone" });
  });
});
