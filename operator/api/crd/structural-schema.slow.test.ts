/** The CRD's schema and zod must admit the same values: every field of a spec is tested at and beyond its bounds. */
import { expect, test } from "vitest";
import { withoutNulls } from "../common.ts";
import { evaluateRules } from "../rules/rule.ts";
import { specRules } from "../rules/swarm-rules.ts";
import { spec } from "../spec/spec.ts";
import { findViolations } from "../testing/crd-violations.ts";
import { fullSpec } from "../testing/full-swarm.ts";
import { withEdits } from "../testing/invalid-specs.ts";
import { findSchemaViolations } from "../testing/schema-validation.ts";
import { issueToProblems, type Problem } from "../validation-errors.ts";
import { kinds } from "./definitions.ts";
import { type StructuralSchema, withDefaults } from "./structural-schema.ts";

const schema = kinds[0]!.schema.properties!["spec"]!;

interface Probe {
  /** Dotted path from the spec. */
  readonly path: string;
  readonly value: unknown;
}

/** Values to substitute for every field of the full spec. */
function probes(node: StructuralSchema, value: unknown, path: string): readonly Probe[] {
  // Entries of a list cannot be absent.
  const own = valuesFor(node, value)
    .filter((each) => path !== "" && !(each === undefined && /\.\d+$/.test(path)))
    .map((each) => ({ path, value: each }));
  const under = (name: string | number) => (path === "" ? `${name}` : `${path}.${name}`);
  if (Array.isArray(value))
    return [...own, ...value.slice(0, 1).flatMap((each) => probes(node.items ?? {}, each, under(0)))];
  if (typeof value !== "object" || value === null || node["x-kubernetes-preserve-unknown-fields"]) return own;
  const fields = Object.entries(value).flatMap(([name, each]) => {
    const property = node.properties?.[name] ?? node.additionalProperties;
    return property && each !== undefined ? probes(property, each, under(name)) : [];
  });
  const unknown = node.properties ? [{ path: under("unknownField"), value: 1 }] : [];
  return [...own, ...unknown, ...fields];
}

const otherTypes: readonly unknown[] = [undefined, null, true, "", "x", 0, 1.5, [], {}, [null], { a: null }];

function valuesFor(node: StructuralSchema, value: unknown): readonly unknown[] {
  const { minimum, maximum, maxLength, maxItems } = node;
  const around = [minimum, maximum].filter((each) => each !== undefined).flatMap((each) => [each - 1, each, each + 1]);
  const numbers = node.type === "integer" || node["x-kubernetes-int-or-string"] ? [...around, -1, 10 ** 15, "1"] : [];
  const lengths = maxLength === undefined ? [] : [maxLength, maxLength + 1];
  const texts = lengths.flatMap((length) => ["a".repeat(length), "1".repeat(length), "\u{1f600}".repeat(length)]);
  const odd = node.type === "string" ? [...texts, "a b", "a\n", "é", "-a", "a-", "A", "a..b", `${value} `] : [];
  const isQuantity = node["x-kubernetes-validations"]?.some(({ message }) => message.includes("quantity"));
  const quantities = isQuantity
    ? ["1Gi", "1023Mi", "1e3", "0.0001", "-1", "1Pi", "+1", "1GI", "999999Ti", "1000000Ti", ".5"]
    : [];
  const lists =
    Array.isArray(value) && maxItems !== undefined
      ? [[...value, ...value], Array.from({ length: maxItems + 1 }, () => value[0])]
      : [];
  return [...otherTypes, ...numbers, ...odd, ...lists, ...quantities];
}

/** Problems that offline tools find: those of zod, or else those of the rules. */
function offline(object: object): readonly Problem[] {
  const parsed = spec.safeParse(withoutNulls(object), { reportInput: true });
  return parsed.success ? evaluateRules(specRules, parsed.data, "") : parsed.error.issues.flatMap(issueToProblems);
}

/** Problems that the CRD finds: those of single fields, or else those of several. */
function online(object: object): readonly Problem[] {
  const filled = withDefaults(schema, withoutNulls(object));
  const wrong = findSchemaViolations(schema, filled, "");
  if (wrong.length > 0) return wrong.map((field) => ({ field, message: "shape" }));
  const ofFields = findViolations(fieldsAlone, filled, undefined);
  return ofFields.length > 0 ? ofFields : findViolations(rulesAlone, filled, undefined);
}
const { "x-kubernetes-validations": rules = [], ...fieldsAlone } = schema;
const rulesAlone: StructuralSchema = { "x-kubernetes-validations": rules };

/** A shard may have only some of the other fields, so `links` is probed on a spec of its own. */
const { links, ...hubSpec } = fullSpec;
const shardSpec = spec.parse({
  links,
  replicas: 4,
  regions: [{ name: "here", weight: 4 }],
  gateway: { replicas: 0 },
});

test.each([hubSpec, shardSpec])("full spec %# is good", (full) => {
  expect(offline(full)).toEqual([]);
  expect(online(full)).toEqual([]);
});

test("zod and the CRD reject the same values of every field, with the same message for custom rules", () => {
  const ofLinks = probes(schema, shardSpec, "").filter(({ path }) => path.startsWith("links"));
  const all = [...probes(schema, hubSpec, ""), ...ofLinks];
  const reached = new Set(all.map(({ path }) => path.replaceAll(/\.\d+/g, "[]")));
  expect(reached.size).toBeGreaterThan(180);
  const disagreements: string[] = [];
  let refused = 0;
  for (const { path, value } of all) {
    const object = withEdits(path.startsWith("links") ? shardSpec : hubSpec, { [path]: value }) as object;
    const [left, right] = [offline(object), online(object)];
    if (right.length > 0) refused++;
    const same = right[0]?.message === "shape" ? left.length > 0 : JSON.stringify(left) === JSON.stringify(right);
    if (!same)
      disagreements.push(
        `${path} = ${JSON.stringify(value)?.slice(0, 60)}: ${JSON.stringify(left).slice(0, 200)} / ${JSON.stringify(right).slice(0, 200)}`,
      );
  }
  expect(disagreements).toEqual([]);
  expect(refused).toBeGreaterThan(all.length / 3);
});
