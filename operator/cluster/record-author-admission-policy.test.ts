/** What the API server records about the author of a change, and how the operator reads it. */
import { expect, test } from "vitest";
import { evaluate } from "../api/cel/evaluate.ts";
import type { StoredObject } from "../kube/object-types-and-accessors.ts";
import { orderedByAnnotation, restartAnnotation, rolloutAnnotation } from "../objects/names.ts";
import { authorOf, readUserCommands } from "../objects/user-commands.ts";
import { attributionVariables } from "./record-author-admission-policy.ts";

interface Given {
  readonly replicas?: number;
  readonly annotations?: Readonly<Record<string, string>>;
}

/** Stores a write as the server with the policy does. */
function write(before: StoredObject | null, username: string, { replicas, annotations }: Given): StoredObject {
  const spec = { replicas: replicas ?? Object(before?.["spec"]).replicas };
  const old = before && {
    ...before,
    metadata: { ...before.metadata, generation: BigInt(before.metadata.generation ?? 1) },
  };
  const metadata = {
    name: "one",
    uid: "1",
    resourceVersion: "1",
    annotations: { ...before?.metadata.annotations, ...annotations },
  };
  const variables: Record<string, unknown> = {};
  const context = { object: { metadata, spec }, oldObject: old, request: { userInfo: { username } }, variables };
  for (const { name, expression } of attributionVariables) variables[name] = evaluate(expression, context);
  const changed = !before || Object(before["spec"]).replicas !== spec.replicas;
  return {
    apiVersion: "validatorswarm.io/v1alpha1",
    kind: "ValidatorSwarm",
    spec,
    metadata: {
      ...metadata,
      generation: (before?.metadata.generation ?? 0) + (changed ? 1 : 0),
      annotations: { ...metadata.annotations, [orderedByAnnotation]: String(variables["stamp"]) },
    },
  };
}

const attributions = (swarm: StoredObject, isStamped = true) =>
  Object.fromEntries(readUserCommands(swarm, []).map((command) => [command.kind, authorOf(command, isStamped).by]));

test("each change stays attributed to its author after later changes by others", () => {
  const created = write(null, "ann", { replicas: 4 });
  const promoted = write(created, "bob", { annotations: { [rolloutAnnotation]: "promote 0123 now" } });
  const scaled = write(promoted, "system:serviceaccount:ci:deploy", { replicas: 7 });
  expect(attributions(created)).toEqual({ spec: "ann" });
  expect(attributions(promoted)).toEqual({ spec: "ann", rollout: "bob" });
  expect(attributions(scaled)).toEqual({ spec: "system:serviceaccount:ci:deploy", rollout: "bob" });
});

test("a user cannot attribute a change to another user", () => {
  const created = write(null, "ann", { replicas: 4 });
  const forged = { [orderedByAnnotation]: "spec 2 ann\nrestart ann" };
  const restarted = write(created, "eve", { replicas: 5, annotations: { ...forged, [restartAnnotation]: "now" } });
  expect(attributions(restarted)).toEqual({ spec: "eve", restart: "eve" });
  expect(attributions(write(restarted, "x\nspec 3 ann", { replicas: 6 }))).toEqual({
    spec: "x spec 3 ann",
    restart: "eve",
  });
  // A change that bypasses the policy, such as `kubectl scale`, is unattributed.
  const { metadata } = restarted;
  const scaled = { ...restarted, metadata: { ...metadata, generation: 3 } };
  expect(attributions(scaled)).toEqual({ spec: "", restart: "eve" });
});

test("without the policy the annotation proves nothing, and the field's manager is named as what it is", () => {
  const swarm = write(null, "ann", { replicas: 4, annotations: { [restartAnnotation]: "now" } });
  const entry = (manager: string, time: string, fieldsV1: object) => ({ manager, time, fieldsV1 });
  const managedFields = [
    entry("helm", "2026-01-01T00:00:00Z", { "f:spec": {} }),
    entry("kubectl-edit", "2026-01-02T00:00:00Z", { "f:spec": { "f:replicas": {} } }),
    entry("kubectl-rollout", "2026-01-01T00:00:00Z", {
      "f:metadata": { "f:annotations": { [`f:${restartAnnotation}`]: {} } },
    }),
  ];
  const managed = { ...swarm, metadata: { ...swarm.metadata, managedFields } };
  expect(attributions(managed, false)).toEqual({ spec: "kubectl-edit", restart: "kubectl-rollout" });
  const scaled = { manager: "kubectl", subresource: "scale", fieldsV1: { "f:spec": { "f:replicas": {} } } };
  const metadata = { ...managed.metadata, managedFields: [scaled, ...managedFields] };
  expect(attributions({ ...managed, metadata }, false)["spec"]).toBe("kubectl or kubectl-edit");
  const [spec] = readUserCommands(managed, []);
  expect(authorOf(spec!, false).source).toBe("field manager, not proven");
});
