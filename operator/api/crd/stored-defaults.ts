/**
 * Chooses the defaults that the API server writes into a spec. The operator fills in all others when it reads, so an
 * object shows little more than what its author wrote.
 */
import type { StructuralSchema, Validation } from "./structural-schema.ts";

/** A node with its path from the root, which has a dot after each field: `spec.gateway.port.` */
type Field = readonly [path: string, node: StructuralSchema];
type Nodes = ReadonlyMap<string, StructuralSchema>;

/**
 * A chain of fields in CEL, up to a method or an optional field. Groups: `has(`, the variable, the fields, and the `.?`
 * of an optional field.
 */
const chain = /(has\()?\b(self|oldSelf)\b((?:\.\w+\b(?!\())*)(\.\?)?/g;

const pathOf = (base: string, fields: string) => `${base}${fields.slice(1)}${fields && "."}`;

/**
 * CEL fails on an absent field, so each rule is rewritten to use the default where a field is absent. The defaults that
 * are stored are those that a rule reads in a way that cannot be rewritten, such as all of `genesis`, and those of the
 * spec's own plain fields, such as `paused`, which audit trails quote.
 */
export function withStoredDefaults(root: StructuralSchema): StructuralSchema {
  const fields = fieldsUnder(["", root]);
  const nodes = new Map(fields);
  const needs = fields
    .flatMap(([base, node]) => celOf(node).flatMap((cel) => readsIn(cel, base, nodes)))
    .filter(({ isWhole, fallback }) => isWhole && !fallback);
  const isRead = (path: string) => needs.some((read) => path.startsWith(read.path));
  const isPlain = (path: string, node: StructuralSchema) =>
    /^spec\.\w+\.$/.test(path) && typeof node.default !== "object";
  const defaults = fields.filter(([path, node]) => path.startsWith("spec.") && node.default !== undefined);
  const needed = defaults.filter(([path, node]) => isRead(path) || isPlain(path, node));
  // A default inside an absent object is not filled in.
  const dropped = defaults.filter(([path]) => !needed.some(([inner]) => inner.startsWith(path)));
  const inStatus = fields.filter(([path, node]) => /^status(\.\w+){2}/.test(path) && node.default !== undefined);
  return withoutDefaults(["", root], new Set([...dropped, ...inStatus].map(([path]) => path)), nodes);
}

const childrenOf = ([path, node]: Field) =>
  Object.entries(node.properties ?? {}).map(([name, child]): [string, Field] => [name, [`${path}${name}.`, child]]);

/** Leaves out the entries of lists, which get no defaults anyway. */
const fieldsUnder = (field: Field): readonly Field[] => [
  field,
  ...childrenOf(field).flatMap(([, child]) => fieldsUnder(child)),
];

const celOf = (node: StructuralSchema) =>
  (node["x-kubernetes-validations"] ?? []).flatMap(({ rule, messageExpression = "" }) => [rule, messageExpression]);

/** The fields that an expression reads. `isWhole` is false where it only needs a field to be there. */
function readsIn(cel: string, base: string, nodes: Nodes) {
  return [...cel.matchAll(chain)].map(({ 0: text, 1: has, 2: variable = "", 3: fields = "", 4: optional, index }) => {
    const path = pathOf(base, fields);
    const isWhole = !has && !optional;
    const fallback = isWhole ? fallbackOf(cel, index, index + text.length, nodes.get(path)?.default) : undefined;
    return { path, variable, fields, index, isWhole, isOptional: optional !== undefined, fallback };
  });
}

/**
 * The part of an expression that depends on the field from `start` to `end`, and its value if the field has its default.
 * For a list that is the whole call: the server cannot estimate the cost of a list that might be a literal.
 */
function fallbackOf(cel: string, start: number, end: number, value: unknown) {
  if (value === undefined) return undefined;
  if (typeof value !== "object") return { start, end, value: typeof value === "string" ? `'${value}'` : `${value}` };
  if (!Array.isArray(value) || value.length > 0) return undefined;
  const macro = /^\.(all|exists|filter|map)\(/.exec(cel.slice(end))?.[1];
  const after = macro ? endOfCall(cel, end) : end;
  if (macro === "all" || macro === "exists") return { start, end: after, value: `${macro === "all"}` };
  const isCounted = cel.slice(0, start).endsWith("size(") && cel[after] === ")";
  return isCounted ? { start: start - "size(".length, end: after + 1, value: "0" } : undefined;
}

/** The position after the parenthesis that closes the next one that opens. */
function endOfCall(cel: string, from: number): number {
  let depth = 0;
  for (const { 0: token, index } of cel.slice(from).matchAll(/'[^']*'|[()]/g)) {
    if (token === "(") depth += 1;
    if (token === ")" && --depth === 0) return from + index + 1;
  }
  throw new Error(`a parenthesis is not closed in ${cel}`);
}

function withoutDefaults(field: Field, dropped: ReadonlySet<string>, nodes: Nodes): StructuralSchema {
  const [path, node] = field;
  const { default: _, ...bare } = node;
  const rewrite = (cel: string) => withFallbacks(withGuards(cel, path, dropped), path, dropped, nodes);
  const rules = node["x-kubernetes-validations"]?.map(
    (each): Validation => ({
      ...each,
      rule: rewrite(each.rule),
      ...(each.messageExpression && { messageExpression: rewrite(each.messageExpression) }),
    }),
  );
  const children = childrenOf(field).map(([name, child]) => [name, withoutDefaults(child, dropped, nodes)]);
  return {
    ...(dropped.has(path) ? bare : node),
    ...(node.properties && { properties: Object.fromEntries(children) }),
    ...(rules && { "x-kubernetes-validations": rules }),
  };
}

/** Of `.a`, `.a.b` and `.a.b.c`, those that have lost their default. */
const droppedOnWay = (fields: string, base: string, dropped: ReadonlySet<string>) =>
  [...fields.matchAll(/\.\w+/g)]
    .map(({ 0: name, index }) => fields.slice(0, index + name.length))
    .filter((way) => dropped.has(pathOf(base, way)));

/** `has(self.a.b)` fails without `a`, so it first asks for every object on the way that has lost its default. */
function withGuards(cel: string, base: string, dropped: ReadonlySet<string>): string {
  return cel.replaceAll(/has\((self|oldSelf)((?:\.\w+)+)\)/g, (question, variable: string, fields: string) => {
    const guards = droppedOnWay(fields.replace(/\.\w+$/, ""), base, dropped).map((way) => `has(${variable}${way})`);
    return guards.length === 0 ? question : `(${[...guards, question].join(" && ")})`;
  });
}

/** Turns `self.a` into `(has(self.a) ? self.a : DEFAULT)`, and `self.a.?b` into `self.?a.?b`. */
function withFallbacks(cel: string, base: string, dropped: ReadonlySet<string>, nodes: Nodes): string {
  const insertions = readsIn(cel, base, nodes).flatMap(({ variable, fields, index, isOptional, fallback }) => {
    const ways = droppedOnWay(fields, base, dropped);
    if (isOptional) return ways.map((way) => ({ at: index + variable.length + way.lastIndexOf(".") + 1, text: "?" }));
    if (!fallback || ways.length === 0) return [];
    const isThere = ways.map((way) => `has(${variable}${way})`).join(" && ");
    return [
      { at: fallback.start, text: `(${isThere} ? ` },
      { at: fallback.end, text: ` : ${fallback.value})` },
    ];
  });
  return insertions
    .toSorted((a, b) => b.at - a.at)
    .reduce((result, { at, text }) => result.slice(0, at) + text + result.slice(at), cel);
}
