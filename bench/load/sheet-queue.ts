/**
 * Gathers rows in sheets as a gateway does: a sheet is sent at once when none is on its way, otherwise after the last
 * one's answer. A row has no promise of its own here, because the load shares its cores with the validators, and under
 * overload a million rows wait.
 */
import { setImmediate as turn } from "node:timers/promises";
import { type Writer, writer } from "../../validator/codec/bytes.ts";
import { maxSheetRows } from "../../validator/codec/payment-message.ts";

/** Returns a function that adds a row. `send` gets a sheet's rows with their tags, and must never reject. */
export function createSheetQueue<Tag>(
  send: (rows: Uint8Array, tags: readonly Tag[]) => Promise<void>,
): (row: Uint8Array, tag: Tag) => void {
  const waiting: { readonly rows: Writer; readonly tags: Tag[] }[] = [];
  let sending = false;

  async function sendAll(): Promise<void> {
    sending = true;
    await turn();
    for (let sheet = waiting.shift(); sheet; sheet = waiting.shift()) await send(sheet.rows.finish(), sheet.tags);
    sending = false;
  }

  return (row, tag) => {
    let sheet = waiting.at(-1);
    if (!sheet || sheet.tags.length === maxSheetRows) {
      sheet = { rows: writer(), tags: [] };
      waiting.push(sheet);
    }
    sheet.rows.bytes(row);
    sheet.tags.push(tag);
    if (!sending) void sendAll();
  };
}
