import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { chartValues } from "./chart.ts";

const chart = join(import.meta.dirname, "../../charts/validator-swarm");
const values = parse(readFileSync(join(chart, "values.yaml"), "utf8"));
const text = readdirSync(join(chart, "templates"), { recursive: true, encoding: "utf8" })
  .filter((name) => /\.(yaml|tpl|txt)$/.test(name))
  .map((name) => readFileSync(join(chart, "templates", name), "utf8"))
  .join("\n");

test("the chart's values are what its schema takes, and nothing besides", () => {
  expect(chartValues.parse(values)).toEqual(values);
  expect(chartValues.safeParse({ replica: 3 }).success).toBe(false);
  expect(chartValues.safeParse({ namespaces: ["Bank"] }).success).toBe(false);
  // As a part of another chart.
  expect(chartValues.safeParse({ enabled: true, global: { team: "payments" } }).success).toBe(true);
});

test("templates read only values that there are, and every one of them", () => {
  const read = [...text.matchAll(/\.Values\.([\w.]+)/g)].map(([, path = ""]) => path.split("."));
  const at = (path: readonly string[]) => path.reduce<unknown>((value, key) => Object(value)[key], values);
  expect(read.filter((path) => at(path) === undefined)).toEqual([]);
  const unread = Object.keys(values).filter((key) => !text.includes(`.Values.${key}`) && !text.includes(`"${key}"`));
  expect(unread).toEqual([]);
});

test("names that people choose are quoted: YAML takes a namespace called `no` or `123` for something else", () => {
  const bare = text.match(/^.*(: |- )\{\{ \$?\.(Release\.\w+)? \}\}$/gm);
  expect(bare ?? []).toEqual([]);
});
