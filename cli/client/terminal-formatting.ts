/** Terminal output of tools: tables, colours where supported, and the outcome of files. */
import type { FilePayment, FileStatus } from "./gateway-client.ts";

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

/** Colours of the ISO status codes. */
const statusColours: Readonly<Record<string, (text: string) => string>> = {
  ACSC: green,
  RJCT: red,
  ACSP: cyan,
  ACTC: cyan,
  PDNG: yellow,
};
const statusNames: Readonly<Record<string, string>> = {
  ACSC: "settled",
  RJCT: "rejected",
  ACSP: "ordered",
  ACTC: "accepted",
  PDNG: "pending",
};

/** Returns one payment's status: `ACSC settled`, or `RJCT rejected, AM04` with the ledger's message. */
function statusText({ status, reason, pending }: FileStatus["payments"][number]): string {
  const words = `${status} ${statusNames[status] ?? ""}`.trimEnd();
  const wait = pending ? `, waits for ${pending.waitsFor}${pending.deadline ? ` until ${pending.deadline}` : ""}` : "";
  const why = reason === undefined ? wait : `, ${reason.code} ${reason.message}`.trimEnd();
  return (statusColours[status] ?? ((text: string) => text))(words + why);
}

/** Returns the table of a file's payments: UETR, from, to, amount, status, and how long it took. */
export function paymentTable(
  payments: readonly FilePayment[],
  status: FileStatus,
  milliseconds: number | undefined,
): readonly string[] {
  const columns: readonly Column[] = [
    { title: "UETR" },
    { title: "from" },
    { title: "to" },
    { title: "amount", right: true },
    { title: "settled after", right: true },
    { title: "status" },
  ];
  const rows = payments.map(({ uetr, from, to, amount, currency }, i) => {
    const outcome = status.payments[i];
    const settled = outcome?.status === "ACSC" && milliseconds !== undefined;
    return [
      uetr,
      from,
      to,
      `${groupThousands(amount)} ${currency}`,
      settled ? `${milliseconds.toFixed(0)} ms` : "",
      statusText(outcome ?? { status: status.status }),
    ];
  });
  return table(columns, rows);
}

/** Describes a rollout: its stage, the seats that moved, and what it waits for or why it is rolled back. */
export function progressText(rollout: {
  readonly stage: string;
  readonly paused: boolean;
  readonly updatedSeats: number;
  readonly seats: readonly unknown[];
  readonly waitingFor: string;
  readonly message: string;
}): string {
  const { stage, paused, updatedSeats, seats, waitingFor, message } = rollout;
  const moves = stage === "Promoting" || stage === "RollingBack";
  const moved = moves ? `, ${updatedSeats} of ${seats.length} seats green` : "";
  const why = message || waitingFor;
  return `${stage}${paused ? ", paused" : ""}${moved}${why === "" ? "" : `: ${why}`}`;
}

/** Writes "1250000.00" as "1,250,000.00". */
export function groupThousands(amount: string): string {
  const [whole = "", fraction] = amount.split(".");
  return whole.replace(/\B(?=(\d{3})+$)/g, ",") + (fraction === undefined ? "" : `.${fraction}`);
}
