/** Brings back files that a gateway remembers no more, from the lines of the intake's journal that tell of them. */

import { createOneAtATime } from "../../lib/async/keyed-mutex.ts";
import { inTurns } from "../runtime/scheduler.ts";
import { KnownFiles, keyOf } from "./file-states.ts";
import type { Journal } from "./journal.ts";
import type { JournalIndex } from "./journal-index.ts";
import { readLine } from "./records.ts";

/**
 * Returns the file that has a message, among others that may be incomplete; undefined if the journal has no such
 * message. `message`: institution and message key, as `keyOf` joins them.
 */
export type Recall = (institution: number, message: string) => Promise<KnownFiles | undefined>;

/** `near`: lines within so many bytes after a file's record need not be in the index. */
export function createRecall(journal: Journal, index: JournalIndex, near: number): Recall {
  // A file may take much memory, so there is one at a time for each institution.
  const inOrder = createOneAtATime();

  function* positionsOf(messages: readonly string[]): Generator<void, readonly number[]> {
    const positions = new Set<number>();
    for (const message of messages) {
      for (const position of index.find(message)) positions.add(position);
      yield;
    }
    return [...positions].sort((a, b) => a - b);
  }

  async function read(messages: readonly string[]): Promise<KnownFiles> {
    const files = new KnownFiles();
    let done = 0;
    for (const from of await inTurns(positionsOf(messages)))
      for (const { json, position, next } of (await journal.read(from, near)) ?? []) {
        if (position < done) continue;
        done = next;
        const line = await inTurns(readLine(json));
        if (line.kind === "file") await inTurns(files.add(line, position));
        else if (line.kind === "answer") files.answer(line);
        else if (line.kind === "block") files.block(line);
      }
    return files;
  }

  return async (institution, message) => {
    if (index.find(message).length === 0) return undefined;
    return inOrder(institution, async () => {
      const files = await read([message]);
      const messages = files.part(message)?.file.record?.messages ?? [];
      return messages.length > 1 ? read(messages.map(({ key }) => keyOf(institution, key))) : files;
    });
  };
}
