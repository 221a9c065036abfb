/** Returns the end of a process's log, to show why it ended. */
import { closeSync, fstatSync, openSync, readSync } from "node:fs";

const maxBytes = 4_096;

/** Returns at most the last `lines` lines, or a placeholder when there are none. */
export function readLogTail(file: string, lines = 8): string {
  let descriptor: number;
  try {
    descriptor = openSync(file, "r");
  } catch {
    return `(nothing in ${file})`;
  }
  try {
    const { size } = fstatSync(descriptor);
    const length = Math.min(size, maxBytes);
    const buffer = Buffer.alloc(length);
    readSync(descriptor, buffer, 0, length, size - length);
    const text = buffer.toString("utf8").trim();
    return text === "" ? `(nothing in ${file})` : text.split("\n").slice(-lines).join("\n");
  } finally {
    closeSync(descriptor);
  }
}
