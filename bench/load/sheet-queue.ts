/**
 * Gathers rows in sheets as a gateway does: a sheet is sent at once when none is on its way, otherwise after the last
 * one's answer. A row has no promise of its own here, because the load shares its cores with the validators, and under
 * overload a million rows wait.
 */
import { createGatherer } from "../../gateway/submission/batcher.ts";
import { type Writer, writer } from "../../protocol/codec/bytes.ts";
import { maxSheetRows } from "../../protocol/codec/payment-message.ts";

interface Sheet<Tag> {
  readonly rows: Writer;
  readonly tags: Tag[];
}

/** Returns a function that adds a row. `send` gets a sheet's rows with their tags, and must never reject. */
export function createSheetQueue<Tag>(
  send: (rows: Uint8Array, tags: readonly Tag[]) => Promise<void>,
): (row: Uint8Array, tag: Tag) => void {
  /** The sheet that still takes rows. */
  let open: Sheet<Tag> | undefined;
  const sheets = createGatherer<Sheet<Tag>, void>({
    most: 1,
    mostBytes: 0,
    sizeOf: () => 0,
    send(due) {
      if (due[0] === open) open = undefined;
      return Promise.all(due.map(({ rows, tags }) => send(rows.finish(), tags)));
    },
  });

  return (row, tag) => {
    if (!open || open.tags.length === maxSheetRows) {
      open = { rows: writer(), tags: [] };
      void sheets.add(open);
    }
    open.rows.bytes(row);
    open.tags.push(tag);
  };
}
