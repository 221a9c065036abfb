import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { defaultContainerAnnotation } from "../../operator/objects/names.ts";
import { chartValues } from "./chart.ts";

const chart = join(import.meta.dirname, "../../charts/validator-swarm");
const values = parse(readFileSync(join(chart, "values.yaml"), "utf8"));
const text = readdirSync(join(chart, "templates"), { recursive: true, encoding: "utf8" })
  .filter((name) => /\.(yaml|tpl|txt)$/.test(name))
  .map((name) => readFileSync(join(chart, "templates", name), "utf8"))
  .join("\n");

test("the chart's values match its schema exactly", () => {
  expect(chartValues.parse(values)).toEqual(values);
  expect(chartValues.safeParse({ replica: 3 }).success).toBe(false);
  expect(chartValues.safeParse({ namespaces: ["Bank"] }).success).toBe(false);
  // As a part of another chart.
  expect(chartValues.safeParse({ enabled: true, global: { team: "payments" } }).success).toBe(true);
});

test("templates use every value and no undefined one", () => {
  const read = [...text.matchAll(/\.Values\.([\w.]+)/g)].map(([, path = ""]) => path.split("."));
  const at = (path: readonly string[]) => path.reduce<unknown>((value, key) => Object(value)[key], values);
  expect(read.filter((path) => at(path) === undefined)).toEqual([]);
  const unread = Object.keys(values).filter((key) => !text.includes(`.Values.${key}`) && !text.includes(`"${key}"`));
  expect(unread).toEqual([]);
});

test("user-chosen names are quoted, because YAML does not read `no` or `123` as strings", () => {
  const bare = text.match(/^.*(: |- )\{\{ \$?\.(Release\.\w+)? \}\}$/gm);
  expect(bare ?? []).toEqual([]);
});

test("the notes give the tutorial's next step", () => {
  const [step] = /^kubectl apply -f \S+/m.exec(
    readFileSync(join(chart, "../../docs/tutorial/first-cluster.md"), "utf8"),
  )!;
  expect(readFileSync(join(chart, "templates/NOTES.txt"), "utf8")).toContain(step);
});

test("kubectl finds the operator's container behind an injected proxy", () => {
  expect(text).toContain(`"${defaultContainerAnnotation}" "operator"`);
  // e2e/kubernetes/install/chart.ts compares the rendered chart with this file.
  const objects = parseAllDocuments(readFileSync(join(chart, "../../manifests/operator/cluster.yaml"), "utf8"));
  const { metadata, spec } = objects.find((each) => each.get("kind") === "Deployment")!.toJS().spec.template;
  expect(metadata.annotations).toEqual({ [defaultContainerAnnotation]: spec.containers[0].name });
});
