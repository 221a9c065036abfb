/**
 * `kubectl apply` must report an existing object as "unchanged"; otherwise GitOps tools show swarms as permanently out
 * of sync.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parseAllDocuments } from "yaml";
import { kinds } from "./definitions.ts";
import { withDefaults } from "./structural-schema.ts";

const folder = join(import.meta.dirname, "../../../manifests");
const objects = readdirSync(folder, { recursive: true, encoding: "utf8" })
  .filter((name) => name.endsWith(".yaml"))
  .flatMap((name) => parseAllDocuments(readFileSync(join(folder, name), "utf8")).map((each) => each.toJS()));

/** Fields that a merge patch would send; it compares lists as a whole. */
function patched(written: unknown, stored: unknown, path: string): readonly string[] {
  if (typeof written !== "object" || written === null || Array.isArray(written))
    return JSON.stringify(written) === JSON.stringify(stored) ? [] : [path];
  return Object.entries(written).flatMap(([name, each]) => patched(each, Object(stored)[name], `${path}.${name}`));
}

test("reapplying any shipped swarm reports it unchanged", () => {
  const swarms = objects.filter(({ kind }) => kind === "ValidatorSwarm");
  expect(swarms.length).toBeGreaterThan(3);
  const { schema } = kinds[0]!;
  expect(swarms.flatMap((each) => patched(each, withDefaults(schema, each), each.metadata.name))).toEqual([]);
});

test("the API server writes no defaults into list entries", () => {
  const inside = (schema: object, inList: boolean, path: string): readonly string[] =>
    Object.entries(schema).flatMap(([name, each]) => {
      if (name === "default" && inList) return [path];
      return typeof each === "object" && each !== null
        ? inside(each, inList || name === "items", `${path}.${name}`)
        : [];
    });
  expect(kinds.flatMap(({ schema, kind }) => inside(schema, false, kind))).toEqual([]);
});
