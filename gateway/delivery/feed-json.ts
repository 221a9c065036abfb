/** A feed entry as JSON: the schema `FeedEntry` of the OpenAPI document. */

import { resumeAfter } from "./feed-cursor.ts";
import type { FeedEntry } from "./feed-entry-builder.ts";
import type { WriteCursor } from "./linked-cursor.ts";

/** Yields one line without its end, in pieces. It uses up the entry's XML. */
export function* serializeEntry(write: WriteCursor, entry: FeedEntry): Generator<string> {
  const { kind, height, position, name, messageId, from, settled, deadline, cycle, uetrs, ids, xml } = entry;
  const cursor = write(resumeAfter(entry));
  const traceparent = entry.trace?.traceparent;
  const fields = {
    cursor,
    kind,
    shard: entry.shard,
    height,
    position,
    name,
    messageId,
    from,
    settled,
    deadline,
    cycle,
    traceparent,
    uetrs,
    ids,
  };
  yield `${JSON.stringify(fields).slice(0, -1)},"xml":"`;
  for (const piece of xml) yield JSON.stringify(piece).slice(1, -1);
  yield '"}';
}
