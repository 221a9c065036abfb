/**
 * Chooses the defaults that the API server writes into a spec. The operator fills in all others when it reads, so an
 * object shows little more than what its author wrote.
 */
import type { StructuralSchema, Validation } from "./structural-schema.ts";

/** A node with its path from the root, which has a dot after each field: `spec.gateway.port.` */
type Field = readonly [path: string, node: StructuralSchema];

/**
 * A chain of fields in CEL, up to a method or an optional field. Groups: `has(`, the variable, the fields, and the `.?`
 * of an optional field.
 */
const chain = /(has\()?\b(self|oldSelf)\b((?:\.\w+\b(?!\())*)(\.\?)?/g;

const pathOf = (base: string, fields: string) => `${base}${fields.slice(1)}${fields && "."}`;

/**
 * Keeps the defaults that validation rules read, because CEL fails on an absent field, and those of the spec's own
 * plain fields, such as `paused`, which audit trails quote.
 */
export function withStoredDefaults(root: StructuralSchema): StructuralSchema {
  const fields = fieldsUnder(["", root]);
  const reads = fields.flatMap(readsOf);
  const isRead = (path: string) =>
    reads.some((read) => (read.isWhole ? path.startsWith(read.path) : path === read.path));
  const isPlain = (path: string, node: StructuralSchema) =>
    /^spec\.\w+\.$/.test(path) && typeof node.default !== "object";
  const defaults = fields.filter(([path, node]) => path.startsWith("spec.") && node.default !== undefined);
  const needed = defaults.filter(([path, node]) => isRead(path) || isPlain(path, node));
  // A default inside an absent object is not filled in.
  const dropped = defaults.filter(([path]) => !needed.some(([inner]) => inner.startsWith(path)));
  const inStatus = fields.filter(([path, node]) => /^status(\.\w+){2}/.test(path) && node.default !== undefined);
  return withoutDefaults(["", root], new Set([...dropped, ...inStatus].map(([path]) => path)));
}

const childrenOf = ([path, node]: Field) =>
  Object.entries(node.properties ?? {}).map(([name, child]): [string, Field] => [name, [`${path}${name}.`, child]]);

/** Leaves out the entries of lists, which get no defaults anyway. */
const fieldsUnder = (field: Field): readonly Field[] => [
  field,
  ...childrenOf(field).flatMap(([, child]) => fieldsUnder(child)),
];

/** What a node's rules read. `isWhole` is false where one only needs the field to be there, and not what is in it. */
function readsOf([base, node]: Field) {
  const rules = node["x-kubernetes-validations"] ?? [];
  const cel = rules.map(({ rule, messageExpression = "" }) => `${rule} ${messageExpression}`).join(" ");
  return [...cel.matchAll(chain)].map(([, has, , fields = "", optional]) => ({
    path: pathOf(base, fields),
    isWhole: !has && !optional,
  }));
}

function withoutDefaults(field: Field, dropped: ReadonlySet<string>): StructuralSchema {
  const [path, node] = field;
  const { default: _, ...bare } = node;
  const rules = node["x-kubernetes-validations"]?.map((each) => guardRule(each, path, dropped));
  const children = childrenOf(field).map(([name, child]) => [name, withoutDefaults(child, dropped)]);
  return {
    ...(dropped.has(path) ? bare : node),
    ...(node.properties && { properties: Object.fromEntries(children) }),
    ...(rules && { "x-kubernetes-validations": rules }),
  };
}

/** `has(self.a.b)` fails without `a`, so it first asks for every object on the way that has lost its default. */
function guardRule(validation: Validation, base: string, dropped: ReadonlySet<string>): Validation {
  const guard = (cel: string) =>
    cel.replaceAll(/has\((self|oldSelf)((?:\.\w+)+)\)/g, (question, variable: string, fields: string) => {
      const ways = [...fields.matchAll(/(?<=\w)\./g)].map(({ index }) => fields.slice(0, index));
      const guards = ways.filter((way) => dropped.has(pathOf(base, way))).map((way) => `has(${variable}${way})`);
      return guards.length === 0 ? question : `(${[...guards, question].join(" && ")})`;
    });
  const { rule, messageExpression } = validation;
  return {
    ...validation,
    rule: guard(rule),
    ...(messageExpression && { messageExpression: guard(messageExpression) }),
  };
}
