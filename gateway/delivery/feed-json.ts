/** A feed entry as JSON: the schema `FeedEntry` of the OpenAPI document. */
import type { Directory } from "../chain/participant-directory.ts";
import { formatCursor, resumeAfter } from "./feed-cursor.ts";
import type { FeedEntry } from "./feed-entry-builder.ts";

/** Yields one line without its end, in pieces. It uses up the entry's XML. */
export function* serializeEntry(chain: Directory, entry: FeedEntry): Generator<string> {
  const { kind, height, position, name, messageId, from, settled, deadline, cycle, uetrs, xml } = entry;
  const cursor = formatCursor(chain, resumeAfter(entry));
  const fields = { cursor, kind, height, position, name, messageId, from, settled, deadline, cycle, uetrs };
  yield `${JSON.stringify(fields).slice(0, -1)},"xml":"`;
  for (const piece of xml) yield JSON.stringify(piece).slice(1, -1);
  yield '"}';
}
