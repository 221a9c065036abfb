import { describe, expect, test } from "vitest";
import { kinds } from "./crd/definitions.ts";
import { withDefaults } from "./crd/structural-schema.ts";
import { checkExtension, type ExtensionApi } from "./extension.ts";
import { nettingAgentApi } from "./netting-agent.ts";
import { evaluateChangeRules } from "./rules/rule.ts";
import { swarmExportApi } from "./swarm-export.ts";
import { findViolations } from "./testing/crd-violations.ts";
import { readSample, sampleExtension } from "./testing/extensions.ts";

function byCel(document: { kind: string }, old?: object) {
  const { schema } = kinds.find(({ kind }) => kind === document.kind)!;
  return findViolations(schema, withDefaults(schema, document), old && withDefaults(schema, old));
}

function expectRefused<Spec>(api: ExtensionApi<Spec>, document: { kind: string }, field: string): void {
  const problems = byCel(document);
  expect(problems).toMatchObject([{ field }]);
  expect(checkExtension(api, document)).toEqual({ kind: "invalid", problems });
}

function expectImmutable<Spec>(api: ExtensionApi<Spec>, change: object, field: string): void {
  const problems = byCel(readSample(api.kind, change), readSample(api.kind));
  expect(problems).toMatchObject([{ field }]);
  const now = sampleExtension(api, change).spec;
  expect(evaluateChangeRules(api.changes, now, sampleExtension(api).spec, "spec")).toEqual(problems);
}

const kafka = { brokers: ["a:1"], topic: "a" };

describe("refused offline and by CEL with the same message", () => {
  test.each([
    ["no sink", { postgres: undefined }, "spec"],
    ["two sinks", { kafka }, "spec"],
    ["PostgreSQL and no credentials", { credentialsSecret: undefined }, "spec.credentialsSecret"],
    [
      "SASL and no credentials",
      { postgres: undefined, kafka: { ...kafka, sasl: "PLAIN" }, credentialsSecret: undefined },
      "spec.credentialsSecret",
    ],
  ])("an export with %s", (_, spec, field) => expectRefused(swarmExportApi, readSample("SwarmExport", spec), field));

  test("a sidecar that mounts the pod's credentials", () => {
    const mounting = (name: string) => ({
      podTemplate: { sidecars: [{ name: "a", image: "a", volumeMounts: [{ name, mountPath: "/a" }] }] },
    });
    expectRefused(swarmExportApi, readSample("SwarmExport", mounting("sink")), "spec.podTemplate.sidecars");
    expectRefused(nettingAgentApi, readSample("NettingAgent", mounting("agent-key")), "spec.podTemplate.sidecars");
  });

  test("a name that cannot be a label", () => {
    expectRefused(swarmExportApi, { ...readSample("SwarmExport"), metadata: { name: "a".repeat(64) } }, "");
  });

  test("a change of what the objects are named after", () => {
    expectImmutable(swarmExportApi, { swarm: "other" }, "spec.swarm");
    expectImmutable(nettingAgentApi, { swarm: "other" }, "spec.swarm");
    expectImmutable(nettingAgentApi, { group: "other" }, "spec.group");
  });
});

test("Kafka without SASL needs no Secret", () => {
  const document = readSample("SwarmExport", { postgres: undefined, kafka, credentialsSecret: undefined });
  expect(byCel(document)).toEqual([]);
  expect(checkExtension(swarmExportApi, document).kind).toBe("ok");
});
