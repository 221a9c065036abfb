/** Replaces a file that may be the user's only copy. */
import { renameSync, writeFileSync } from "node:fs";

/** Leaves the old content or the new one, also after a crash. Returns why it failed, as a sentence, or "". */
export function tryReplaceFile(file: string, content: Uint8Array | string): string {
  const temporary = `${file}.${process.pid}.tmp`;
  try {
    writeFileSync(temporary, content, { flush: true });
    renameSync(temporary, file);
    return "";
  } catch (error) {
    return `${file} cannot be written: ${error instanceof Error ? error.message : error}.`;
  }
}
