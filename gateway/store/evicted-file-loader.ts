/** Reloads files that were evicted from memory, from their lines in the store's journal. */

import { createKeyedMutex } from "../../lib/async/keyed-mutex.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { FileStates, keyOf } from "./file-states.ts";
import type { Journal } from "./journal.ts";
import type { JournalIndex } from "./journal-index.ts";
import { parseLine } from "./journal-record-types.ts";

/**
 * Returns the file that has a message, among others that may be incomplete; undefined if the journal has no such
 * message. `message`: institution and message key, as `keyOf` joins them.
 */
export type Reloader = (institution: number, message: string) => Promise<FileStates | undefined>;

/** `scanBytes`: lines within this many bytes after a file's record need not be in the index. */
export function createReloader(journal: Journal, index: JournalIndex, scanBytes: number): Reloader {
  // A file may need much memory, so each institution reloads one at a time.
  const withLock = createKeyedMutex();

  function* positionsOf(messages: readonly string[]): Generator<void, readonly number[]> {
    const positions = new Set<number>();
    for (const message of messages) {
      for (const position of index.find(message)) positions.add(position);
      yield;
    }
    return [...positions].sort((a, b) => a - b);
  }

  async function read(messages: readonly string[]): Promise<FileStates> {
    const files = new FileStates();
    let done = 0;
    for (const from of await runCooperatively(positionsOf(messages)))
      for (const { json, position, next } of (await journal.read(from, scanBytes)) ?? []) {
        if (position < done) continue;
        done = next;
        const line = await runCooperatively(parseLine(json));
        if (line.kind === "file") await runCooperatively(files.add(line, position));
        else if (line.kind === "answer") files.applyResponse(line);
        else if (line.kind === "block") files.applyBlock(line);
      }
    return files;
  }

  return async (institution, message) => {
    if (index.find(message).length === 0) return undefined;
    return withLock(institution, async () => {
      const files = await read([message]);
      const messages = files.part(message)?.file.record?.messages ?? [];
      return messages.length > 1 ? read(messages.map(({ key }) => keyOf(institution, key))) : files;
    });
  };
}
