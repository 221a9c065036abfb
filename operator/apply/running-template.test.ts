import { expect, test } from "vitest";
import type { KubeObject, StoredObject } from "../kube/object-types-and-accessors.ts";
import { revisionAnnotation, swarmLabels } from "../objects/names.ts";
import { withRunningTemplate } from "./running-template.ts";

const first = { operator: "operator:1", generation: 1, spec: {}, image: "swarm:1", revision: "a", argument: "old" };
type Step = Partial<typeof first>;

/** Applies what each step builds, and returns the argument that the pods have after each. */
function argumentsAfter(...steps: readonly Step[]): readonly string[] {
  let state = first;
  let known: KubeObject | undefined;
  return [{}, ...steps].map((step) => {
    state = { ...state, ...step };
    const { image, revision, argument } = state;
    const annotations = { [revisionAnnotation]: revision };
    const containers = [{ name: "gateway", image, args: [argument] }];
    const template = { metadata: { labels: swarmLabels("s", "gateway") }, spec: { containers } };
    const wanted = {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: { name: "s", annotations },
      spec: { template },
    };
    const owner = {
      metadata: { name: "s", uid: "", resourceVersion: "", generation: state.generation },
      spec: state.spec,
    };
    const origin = { operator: state.operator, owner, nameOf: (name: string) => (name === "a" ? "alias of a" : name) };
    known = withRunningTemplate(known as StoredObject | undefined, wanted, origin);
    return Object(known["spec"]).template.spec.containers[0].args[0];
  });
}

const upgrade = { operator: "operator:2", argument: "new" };

test("a template outlasts upgrades of the operator, and edits that do not concern it", () => {
  const again = { operator: "operator:3", argument: "newer" };
  expect(new Set(argumentsAfter(upgrade, {}, { generation: 2 }, again, {}))).toEqual(new Set(["old"]));
});

test.each<readonly [string, Step]>([
  ["a pause around it", { generation: 3, spec: { paused: false } }],
  ["a default that its CRD stores", { spec: { added: true } }],
  ["another name for the same revision", { revision: "alias of a" }],
])("an upgrade with %s keeps the template", (_, change) => {
  expect(argumentsAfter({ ...upgrade, ...change })).toEqual(["old", "old"]);
});

test("the first change of the template replaces all of it", () => {
  expect(argumentsAfter(upgrade, { argument: "edited" }, { argument: "new" })).toEqual(["old", "old", "edited", "new"]);
});

test.each<Step>([{ generation: 2, spec: { edited: true } }, { image: "swarm:2" }, { revision: "b" }])(
  "a change that comes with the upgrade is not lost: %j",
  (change) => expect(argumentsAfter({ ...upgrade, ...change })).toEqual(["old", "new"]),
);
