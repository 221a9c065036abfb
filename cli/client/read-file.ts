/** File reads that return undefined when they fail. */
import { readFileSync } from "node:fs";

export function tryReadFile(file: string | number): Buffer | undefined {
  try {
    return readFileSync(file);
  } catch {
    return undefined;
  }
}

/** Reads a file, or standard input for `-`. */
export const readInput = (file: string): Buffer | undefined => tryReadFile(file === "-" ? 0 : file);
