import { readFileSync } from "node:fs";
import { join } from "node:path";

/** Returns a key of a mounted Secret without a final line break; undefined if the Secret lacks it. */
export function readSecretKey(folder: string, key: string): string | undefined {
  try {
    return readFileSync(join(folder, key), "utf8").replace(/\r?\n$/, "");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}
