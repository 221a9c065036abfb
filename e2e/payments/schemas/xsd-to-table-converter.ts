/**
 * Converts official schemas into lines of the gateway's tables: an element's children, their order and number, and the
 * format of its text. Names of types and documentation are dropped. A schema that the tables cannot express ends the
 * run.
 */
import { SaxesParser } from "saxes";

interface Node {
  readonly name: string;
  readonly attributes: ReadonlyMap<string, string>;
  readonly children: Node[];
}

/** Lines of all types, each once, and the line of every schema's root element by its namespace. */
export interface Tables {
  readonly types: string[];
  readonly roots: Map<string, { readonly element: string; readonly type: number }>;
}

/** Adds one schema to the tables. */
export function addSchema(tables: Tables, text: string): void {
  const schema = readXml(text);
  const types = new Map<string, Node>();
  for (const node of schema.children) if (node.name.endsWith("Type")) types.set(attribute(node, "name"), node);
  const lines = new Map(tables.types.map((line, index) => [line, index]));
  const known = new Map<string, number>();

  const add = (line: string): number => {
    const index = lines.get(line) ?? tables.types.push(line) - 1;
    lines.set(line, index);
    return index;
  };
  const typeOf = (name: string): number => {
    const before = known.get(name);
    if (before !== undefined) return before;
    const node = types.get(name);
    if (node === undefined) throw new Error(`no type ${name}`);
    const index = add(node.name === "simpleType" ? convertSimpleType(node) : complex(node));
    known.set(name, index);
    return index;
  };
  const complex = (node: Node): string => {
    const [whole, ...others] = node.children.filter(({ name }) => name !== "annotation");
    if (whole === undefined || others.length > 0) throw new Error(`${attribute(node, "name")}: not one content`);
    // Old versions wrap a choice in a sequence.
    const [only] = whole.children;
    const content = whole.children.length === 1 && only?.name === "choice" ? only : whole;
    if (content.name === "simpleContent") return simpleContent(content);
    if (content.name !== "sequence" && content.name !== "choice") throw new Error(`${content.name} is not known`);
    if (content.attributes.size > 0) throw new Error(`${attribute(node, "name")}: its content repeats`);
    return [content.name, ...content.children.filter(({ name }) => name !== "annotation").map(particle)].join(" ");
  };
  const particle = (node: Node): string => {
    if (node.name === "any") return `*${occurrence(node)}`;
    if (node.name !== "element") throw new Error(`${node.name} inside a content is not known`);
    return `${attribute(node, "name")}${occurrence(node)}:${typeOf(attribute(node, "type"))}`;
  };
  const simpleContent = (node: Node): string => {
    const extension = node.children[0]!;
    const [currency, ...others] = extension.children;
    if (
      currency === undefined ||
      others.length > 0 ||
      attribute(currency, "name") !== "Ccy" ||
      attribute(currency, "use") !== "required"
    )
      throw new Error("attributes other than a required Ccy are not known");
    return `amount ${typeOf(attribute(extension, "base"))} ${typeOf(attribute(currency, "type"))}`;
  };

  const root = schema.children.find(({ name }) => name === "element")!;
  const [only] = types.get(attribute(root, "type"))!.children[0]!.children;
  const isDocument = attribute(root, "name") === "Document";
  const element = isDocument ? only! : root;
  tables.roots.set(attribute(schema, "targetNamespace"), {
    element: attribute(element, "name"),
    type: typeOf(attribute(element, "type")),
  });
}

/** `?` none or one, `*` any number, `+` at least one, `{2}` up to two, nothing: exactly one. */
function occurrence({ attributes }: Node): string {
  const min = attributes.get("minOccurs") ?? "1";
  const max = attributes.get("maxOccurs") ?? "1";
  if (min === "1" && max === "1") return "";
  if (max === "unbounded") return min === "0" ? "*" : "+";
  if (max === "1") return "?";
  return min === "0" ? `?{${max}}` : `{${max}}`;
}

const facets: Readonly<Record<string, readonly string[]>> = {
  string: ["minLength", "maxLength", "pattern"],
  decimal: ["totalDigits", "fractionDigits", "minInclusive"],
  base64Binary: ["minLength", "maxLength"],
  dateTime: ["pattern"],
  date: [],
  time: [],
  boolean: [],
  gYear: [],
  gYearMonth: [],
};

function convertSimpleType(node: Node): string {
  const restriction = node.children.find(({ name }) => name === "restriction")!;
  const base = attribute(restriction, "base").replace(/^.*:/, "");
  const given = restriction.children.filter(({ name }) => name !== "annotation" && name !== "whiteSpace");
  if (given.some(({ name }) => name === "enumeration"))
    return ["codes", ...given.map((one) => attribute(one, "value"))].join(" ");
  const names = facets[base];
  if (names === undefined || given.some(({ name }) => !names.includes(name)))
    throw new Error(
      `${attribute(node, "name")}: ${base} with ${given.map(({ name }) => name).join(", ")} is not known`,
    );
  const values = names.map((name) => given.find((one) => one.name === name)?.attributes.get("value") ?? "-");
  while (values.at(-1) === "-") values.pop();
  return [base, ...values].join(" ");
}

function attribute({ name, attributes }: Node, key: string): string {
  const value = attributes.get(key);
  if (value === undefined) throw new Error(`${name} has no ${key}`);
  return value;
}

function readXml(text: string): Node {
  const parser = new SaxesParser({ xmlns: true });
  const root: Node = { name: "", attributes: new Map(), children: [] };
  const open = [root];
  parser.on("error", (error) => {
    throw error;
  });
  parser.on("opentag", ({ local, attributes }) => {
    const node = {
      name: local,
      attributes: new Map(Object.values(attributes).map((one) => [one.name, one.value])),
      children: [],
    };
    open.at(-1)!.children.push(node);
    open.push(node);
  });
  parser.on("closetag", () => void open.pop());
  parser.write(text).close();
  return root.children[0]!;
}
