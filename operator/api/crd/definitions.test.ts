import { describe, expect, test } from "vitest";
import { buildCrd, kinds } from "./definitions.ts";
import type { StructuralSchema } from "./structural-schema.ts";

/** Every node of a schema with its path; `[]` stands for an entry of a list, `*` for one of a map. */
function nodes(node: StructuralSchema, path: string): readonly (readonly [path: string, node: StructuralSchema])[] {
  const { properties = {}, items, additionalProperties } = node;
  return [
    [path, node],
    ...Object.entries(properties).flatMap(([name, each]) => nodes(each, `${path}.${name}`)),
    ...(items ? nodes(items, `${path}[]`) : []),
    ...(additionalProperties ? nodes(additionalProperties, `${path}.*`) : []),
  ];
}

describe.each(kinds.map((kind) => [kind.kind, kind] as const))("%s", (_, kind) => {
  const all = nodes(kind.schema, "").filter(([path]) => path !== "");
  const wrong = (isWrong: (node: StructuralSchema, path: string) => boolean) =>
    all.filter(([path, node]) => isWrong(node, path)).map(([path]) => path);

  test("every field has a description", () => {
    expect(
      wrong(({ description = "" }, path) => !/(\[\]|\*)$/.test(path) && !/^[A-Z].*\.$/s.test(description)),
    ).toEqual([]);
  });

  test("every string, list and map is bounded, which bounds the cost of rules", () => {
    const bounded = (node: StructuralSchema) =>
      node.maxLength !== undefined || node.enum !== undefined || node.format === "date-time";
    expect(wrong((node) => node.type === "string" && !bounded(node))).toEqual([]);
    expect(wrong((node) => node.type === "array" && node.maxItems === undefined)).toEqual([]);
    expect(wrong((node) => node.additionalProperties !== undefined && node.maxProperties === undefined)).toEqual([]);
    expect(
      wrong((node) => node.type === "integer" && (node.minimum === undefined || node.maximum === undefined)),
    ).toEqual([]);
  });

  test("lists have a type, and the keys of map lists are always there", () => {
    expect(wrong((node) => node.type === "array" && node["x-kubernetes-list-type"] === undefined)).toEqual([]);
    expect(
      wrong(({ items, "x-kubernetes-list-map-keys": keys = [] }) =>
        keys.some((key) => !items?.required?.includes(key)),
      ),
    ).toEqual([]);
  });

  test("it fits into the annotation of 256 KiB that client-side apply keeps", () => {
    expect(Buffer.byteLength(JSON.stringify(buildCrd(kind)))).toBeLessThan(256 * 1024);
  });
});

test("a default is in its field's description, and is stored only if a rule cannot do without it", () => {
  const fields = new Map(nodes(kinds[0]!.schema, ""));
  const strategy = fields.get(".spec.rollout.strategy");
  expect(strategy?.description).toMatch(/ Default: `Rolling`\.$/);
  expect(strategy).not.toHaveProperty("default");
  expect(fields.get(".spec.genesis.duplicateWindowDays")).toHaveProperty("default");
  for (const read of [".spec.exposure.port", ".spec.podTemplate.tolerations", ".status.rollout.paused"])
    expect(fields.get(read), read).not.toHaveProperty("default");
  // A rule reads this one, but as an optional field.
  expect(fields.get(".spec.consensus.advanced.maxTimeout")).not.toHaveProperty("default");
  expect(fields.get(".spec.consensus.advanced")).not.toHaveProperty("default");
});
