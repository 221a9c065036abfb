/** Documents to read and print: one HTML file without scripts. */

export const formatList = (names: readonly string[]) => (names.length === 0 ? "none" : names.join(", "));

export const escapeHtml = (text: string) =>
  text.replace(/[&<>"]/g, (sign) => ({ "&": "&amp;", "<": "&lt;", ">": "&gt;" })[sign] ?? "&quot;");

export const renderDefinitions = (rows: readonly (readonly [string, string])[]) =>
  `<dl>${rows.map(([name, value]) => `<dt>${escapeHtml(name)}</dt><dd>${escapeHtml(value)}</dd>`).join("\n")}</dl>`;

/** Returns a table, or nothing when there are no rows. */
export function renderTable(title: string, columns: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return "";
  const row = (cells: readonly string[], tag: "th" | "td") =>
    `<tr>${cells.map((cell) => `<${tag}>${escapeHtml(cell)}</${tag}>`).join("")}</tr>`;
  const body = rows.map((cells) => row(cells, "td")).join("\n");
  return `<h2>${escapeHtml(title)}</h2>\n<table><thead>${row(columns, "th")}</thead>\n<tbody>${body}</tbody></table>`;
}

/** Table heads are repeated on each printed page, and no row is split between pages. */
const style = `@page { margin: 18mm }
body { font: 10.5pt/1.45 system-ui, sans-serif; max-width: 60em; margin: 2em auto; padding: 0 1em; color: #111 }
h1 { font-size: 1.5em } h2 { font-size: 1.1em; margin: 1.6em 0 .4em; break-after: avoid }
table { border-collapse: collapse; width: 100% } thead { display: table-header-group }
th, td { text-align: left; vertical-align: top; padding: .25em .8em .25em 0; border-bottom: 1px solid #ccc; overflow-wrap: anywhere; font-variant-numeric: tabular-nums }
tr { break-inside: avoid } dl { display: grid; grid-template-columns: max-content 1fr; gap: .15em 1em } dd { margin: 0; overflow-wrap: anywhere }
footer { margin-top: 2em; color: #444; font-size: .9em }
@media print { body { margin: 0; max-width: none; padding: 0 } }`;

export const renderPage = (title: string, parts: readonly string[]) => `<!doctype html>
<html lang="en">
<head><meta charset="utf-8"><title>${escapeHtml(title)}</title><style>${style}</style></head>
<body>
<h1>${escapeHtml(title)}</h1>
${parts.filter((part) => part !== "").join("\n")}
</body>
</html>
`;
