import { expect, test } from "vitest";
import type { StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import { type ClusterSnapshot, chooseByMode, selectPods, unknownFields } from "./pod-selector.ts";

const object = (
  name: string,
  labels: Readonly<Record<string, string>>,
  nodeName = "",
  namespace = "bank",
): StoredObject => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name, namespace, labels, uid: name, resourceVersion: "1" },
  spec: { nodeName },
});
const cluster: ClusterSnapshot = {
  namespace: "bank",
  nodes: [object("n1", { region: "east" }), object("n2", { region: "west" })],
  pods: [
    object("b", { app: "swarm", region: "west" }, "n2"),
    object("a", { app: "swarm", region: "east" }, "n1"),
    object("gateway", { app: "gateway" }, "n1"),
    object("c", { app: "swarm", region: "east" }, "n1", "elsewhere"),
  ],
};
const names = (selector: unknown) => selectPods(selector, cluster).map(({ metadata }) => metadata.name);

test("all terms of a selector must match, in the experiment's namespace unless it names others", () => {
  expect(names({ labelSelectors: { app: "swarm" } })).toEqual(["a", "b"]);
  expect(names({ labelSelectors: { app: "swarm" }, namespaces: ["elsewhere"] })).toEqual(["c"]);
  const notEast = [{ key: "region", operator: "NotIn", values: ["east"] }];
  expect(names({ labelSelectors: { app: "swarm" }, expressionSelectors: notEast })).toEqual(["b"]);
  expect(names({ nodeSelectors: { region: "east" } })).toEqual(["a", "gateway"]);
  expect(names({ pods: { elsewhere: ["c"] }, labelSelectors: { app: "gateway" } })).toEqual(["c"]);
});

test("an unsupported selector is reported, not ignored", () => {
  expect(unknownFields({ labelSelectors: {}, fieldSelectors: {} })).toEqual(["fieldSelectors"]);
});

test("modes select one pod, a fixed number or a percentage", () => {
  const all = ["a", "b", "c", "d"];
  expect(chooseByMode(all, "one", undefined, () => 0.5)).toEqual(["c"]);
  expect(chooseByMode(all, "all", undefined, () => 0)).toEqual(all);
  expect(chooseByMode(all, "fixed", "2", () => 0)).toEqual(["a", "b"]);
  expect(chooseByMode(all, "fixed", "9", () => 0)).toEqual(all);
  expect(chooseByMode(all, "fixed-percent", "50", () => 0)).toEqual(["a", "b"]);
  expect(chooseByMode(all, "random-max-percent", "50", () => 0.999)).toEqual(["d", "c"]);
});
