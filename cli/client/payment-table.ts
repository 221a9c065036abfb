/** Shows the outcome of a file on a terminal. */
import type { ShownIds } from "../../gateway/iso20022/shown-ids.ts";
import { type Column, cyan, green, groupThousands, red, table, yellow } from "../output/terminal-formatting.ts";
import type { FilePayment, FileStatus } from "./gateway-client.ts";

/** Colours of the ISO status codes. */
const statusColours: Readonly<Record<string, (text: string) => string>> = {
  ACSC: green,
  CNCL: green,
  RJCT: red,
  RCVD: cyan,
  ACSP: cyan,
  PDNG: yellow,
};
const statusNames: Readonly<Record<string, string>> = {
  ACSC: "settled",
  RJCT: "rejected",
  RCVD: "delivered",
  CNCL: "cancelled",
  ACSP: "netted",
  PDNG: "pending",
};

/** Returns one payment's status: `ACSC settled`, or `RJCT rejected, AM04` with the ledger's message. */
function statusText({ status, reason, pending, pendingId }: FileStatus["payments"][number]): string {
  const words = `${status} ${statusNames[status] ?? ""}`.trimEnd();
  const wait = pending ? `, ${pending.text}${pending.deadline ? `, until ${pending.deadline}` : ""}` : "";
  const id = pending?.waitsFor === "review" && pendingId ? `, id ${pendingId}` : "";
  const why = reason === undefined ? wait + id : `, ${reason.code} ${reason.message}`.trimEnd();
  return (statusColours[status] ?? ((text: string) => text))(words + why);
}

/** Returns a payment's cell in a column of UETRs. One that has none shows the id that commands take in its place. */
export const uetrCell = ({ uetr, paymentId }: ShownIds): string => uetr ?? (paymentId ? `none, id ${paymentId}` : "–");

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
  const rows = payments.map(({ from, to, amount, currency, ...ids }, i) => {
    const outcome = status.payments[i];
    const settled = outcome?.status === "ACSC" && milliseconds !== undefined;
    return [
      uetrCell(ids),
      from,
      to,
      `${groupThousands(amount)} ${currency}`,
      settled ? `${milliseconds.toFixed(0)} ms` : "",
      statusText(outcome ?? { status: status.status }),
    ];
  });
  return table(columns, rows);
}
