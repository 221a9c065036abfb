/** Terminal output of tools: tables, numbers, and colours where supported. */

/** True on a terminal, unless NO_COLOR is set (https://no-color.org). */
export const useColour = process.stdout.isTTY === true && (process.env["NO_COLOR"] ?? "") === "";
const paint = (code: number) => (text: string) => (useColour ? `\u001b[${code}m${text}\u001b[0m` : text);
export const bold = paint(1);
export const dim = paint(2);
export const red = paint(31);
export const green = paint(32);
export const yellow = paint(33);
export const cyan = paint(36);

/** A column with its heading and the alignment of its cells. */
export interface Column {
  readonly title: string;
  readonly right?: boolean;
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: escape sequences are what is looked for
const escapes = /\u001b\[\d+m/g;
const width = (text: string) => text.replace(escapes, "").length;

/** Returns the lines of a table with aligned columns. Cells are never cut, since a shortened UETR is useless. */
export function table(columns: readonly Column[], rows: readonly (readonly string[])[]): readonly string[] {
  const widths = columns.map(({ title }, i) => Math.max(title.length, ...rows.map((row) => width(row[i] ?? ""))));
  const line = (cells: readonly string[]) =>
    cells
      .map((cell, i) => {
        const padding = " ".repeat((widths[i] ?? 0) - width(cell));
        return columns[i]?.right ? padding + cell : cell + padding;
      })
      .join("  ")
      .trimEnd();
  return [dim(line(columns.map(({ title }) => title))), ...rows.map(line)];
}

/** Writes "1250000.00" as "1,250,000.00". */
export function groupThousands(amount: string): string {
  const [whole = "", fraction] = amount.split(".");
  return whole.replace(/\B(?=(\d{3})+$)/g, ",") + (fraction === undefined ? "" : `.${fraction}`);
}
