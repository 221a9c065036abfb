import { expect, test } from "vitest";
import type { Fault } from "../experiment/steps.ts";
import { buildChaosResource, describeFailures, describeFault, isInjected } from "./chaos-resource.ts";

const selector = { labelSelectors: { app: "swarm" } };
const cut: Fault = {
  name: "cut",
  kind: "NetworkChaos",
  spec: { action: "partition", direction: "both", selector, duration: "20s" },
  ms: 20_000,
};
const record = (id: string, selectorKey: string, ...events: readonly object[]) => ({ id, selectorKey, events });
const withRecords = (...containerRecords: readonly object[]) => ({ status: { experiment: { containerRecords } } });

test("a fault's duration is padded so that it reaches every pod: the runner ends it, with Chaos Mesh as the fallback", () => {
  expect(buildChaosResource(cut, "chaos-mesh.org/v1alpha1", "bank")).toEqual({
    apiVersion: "chaos-mesh.org/v1alpha1",
    kind: "NetworkChaos",
    metadata: { name: "cut", namespace: "bank" },
    spec: { ...cut.spec, duration: "200000ms" },
  });
  const kill: Fault = { name: "kill", kind: "PodChaos", spec: { action: "pod-kill", selector }, ms: undefined };
  expect(buildChaosResource(kill, "v1", "bank")["spec"]).toEqual(kill.spec);
});

test("the description of a fault names both ends of a link", () => {
  const both = withRecords(
    record("bank/west-1", ".Target"),
    record("bank/east-1", "."),
    record("bank/west-0", ".Target"),
    record("bank/east-0", "."),
  );
  expect(describeFault(cut, both)).toBe("partition: east-0, east-1 ↔ west-0, west-1");
  const kill: Fault = { name: "kill", kind: "PodChaos", spec: { action: "container-kill" }, ms: undefined };
  expect(describeFault(kill, withRecords(record("bank/east-0/validator", ".")))).toBe("container-kill: east-0");
});

test("a fault is active once its condition is true; until then the latest failures are reported", () => {
  const condition = (status: string) => ({ status: { conditions: [{ type: "AllInjected", status }] } });
  expect([condition("True"), condition("False"), {}, undefined].map(isInjected)).toEqual([true, false, false, false]);
  const failed = { type: "Failed", message: "no netem" };
  const trouble = withRecords(record("bank/a", ".", failed), record("bank/b", ".", failed, { type: "Succeeded" }));
  expect(describeFailures(trouble)).toBe("a: no netem");
  expect(describeFailures(undefined)).toBe("it does not say why");
});
