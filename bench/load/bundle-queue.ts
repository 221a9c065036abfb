/**
 * Batches entries into bundles as a gateway does: a bundle is sent at once if none is in flight, otherwise after the
 * previous response. Entries have no promise each, because the generator shares its cores with the validators and a
 * million entries queue up under overload.
 */
import { createBatcher } from "../../gateway/runtime/batcher.ts";
import { createWriter, type Writer } from "../../protocol/codec/binary-reader-writer.ts";
import { maxBundleEntries } from "../../protocol/codec/payment-message.ts";

interface Bundle<Tag> {
  readonly entries: Writer;
  readonly tags: Tag[];
}

/** Returns a function that adds an entry. `send` gets a bundle's entries with their tags, and must never reject. */
export function createBundleQueue<Tag>(
  send: (entries: Uint8Array, tags: readonly Tag[]) => Promise<void>,
): (entry: Uint8Array, tag: Tag) => void {
  /** The bundle that still accepts entries. */
  let open: Bundle<Tag> | undefined;
  const bundles = createBatcher<Bundle<Tag>, void>({
    maxItems: 1,
    maxBytes: 0,
    sizeOf: () => 0,
    send(due) {
      if (due[0] === open) open = undefined;
      return Promise.all(due.map(({ entries, tags }) => send(entries.finish(), tags)));
    },
  });

  return (entry, tag) => {
    if (!open || open.tags.length === maxBundleEntries) {
      open = { entries: createWriter(), tags: [] };
      void bundles.add(open);
    }
    open.entries.bytes(entry);
    open.tags.push(tag);
  };
}
