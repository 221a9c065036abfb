/** Writes the table into docs/concepts/trust.md. The text around its parts is written by hand. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expand, fieldsOfRow, resourceFields } from "./fields.ts";
import {
  type FieldRow,
  fields,
  groups,
  guards,
  type OperationRow,
  operations,
  podTemplates,
  ports,
  roles,
} from "./table.ts";

const path = "docs/concepts/trust.md";

const code = (names: readonly string[]) => names.map((name) => `\`${name}\``).join(", ");

const table = (head: readonly string[], rows: readonly (readonly string[])[]) =>
  [head, head.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n");

function describeRoles(may: OperationRow["may"] | undefined): string {
  if (may === "anyone") return may;
  if (!may?.length) return "not served";
  const [name, members = []] = Object.entries(groups).find(([, all]) => all.every((role) => may.includes(role))) ?? [];
  return [name ?? [], ...may.filter((role) => !members.includes(role)).map((role) => code([role]))].flat().join(", ");
}

const operationCells = ({ does, may, calls }: OperationRow) => [does, describeRoles(may), code(calls.flatMap(expand))];
const operationTable = (rows: readonly OperationRow[]) =>
  table(["what it does", "who may", "calls"], rows.map(operationCells));

/** Names a group instead of its fields, if the row has all of them. */
function abridge(row: FieldRow): readonly string[] {
  const [place = ""] = row.of;
  const own = new Set(fieldsOfRow({ ...row, of: [place] }));
  const others = resourceFields()
    .flatMap(({ kind, path, isLeaf }) => (isLeaf ? `${kind} ${path}` : []))
    .filter((field) => !own.has(field));
  const start = place.endsWith(".") ? place.length : place.length + 1;
  function widest(field: string): string {
    const groups = Array.from(field.matchAll(/\./g), ({ index }) => field.slice(0, index + 1));
    const whole = groups.find((group) => group.length > start && !others.some((other) => other.startsWith(group)));
    return (whole?.replace(/(\[\])?\.$/, "") ?? field).slice(start);
  }
  return [...new Set(own.values().map(widest))];
}

function fieldTable(place: string): string {
  const rows = fields.filter(({ of }) => of.includes(place));
  return table(
    ["at worst, an editor can", "guard", "fields"],
    rows.map((row) => [row.can, row.guards?.join(", ") ?? "none", code(abridge(row))]),
  );
}

const definitions = (head: readonly string[], meanings: Readonly<Record<string, string>>) =>
  table(
    head,
    Object.entries(meanings).map(([name, meaning]) => [code([name]), meaning]),
  );

const parts: Readonly<Record<string, () => string>> = {
  roles: () => definitions(["role", "who that is"], roles),
  gateway: () => operationTable(operations.gateway),
  validator: () =>
    table(
      ["what it does", "at a validator", "at an archiver", "methods"],
      operations.validator.map((row) => operationCells(row).toSpliced(2, 0, describeRoles(row.atArchivers))),
    ),
  writer: () => operationTable(operations.writer),
  console: () => operationTable(operations.console),
  desk: () => operationTable(operations.desk),
  ports: () =>
    table(
      ["component", "port", "with TLS, for", "without TLS, to anyone"],
      ports.map(({ port, serves = "", paths }) => [
        code(expand(port.split(" ")[0]!)),
        code(port.split(" ").slice(1)),
        serves,
        paths ? ["the probes", ...paths.map((each) => code([each]))].join(", ") : "",
      ]),
    ),
  guards: () => definitions(["guard", "what it means"], guards),
  podTemplate: () => fieldTable(podTemplates[0]!),
  ...Object.fromEntries(resourceFields().map(({ kind }) => [kind, () => fieldTable(kind)])),
};

/** Returns the page with each marked part made anew. Throws if the page has no place for a part. */
export function trustPage(): { readonly path: string; readonly content: string } {
  let content = readFileSync(join(import.meta.dirname, "../..", path), "utf8");
  for (const [name, render] of Object.entries(parts)) {
    const [begin, end] = [`<!-- ${name}: made by \`npm run generate\` from tools/trust/table.ts -->\n`, "<!-- end -->"];
    const from = content.indexOf(begin);
    if (from < 0) throw new Error(`${path} lacks the line ${begin}`);
    content = `${content.slice(0, from)}${begin}${render()}\n${content.slice(content.indexOf(end, from))}`;
  }
  return { path, content };
}
